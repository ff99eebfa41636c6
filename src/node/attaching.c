/* The functions of a node in p2popt/average.h. */
#include "base/fail.h"
#include "base/host.h"
#include "node/stepping.h"

#include <p2popt/average.h>

p2p_status
p2p_node_attach(p2p_node *self, size_t rank, const void *bytes, size_t length)
{
    if (self == NULL || (bytes == NULL && length > 0))
        return p2pi_fail_null(__func__);
    P2PI_TURN(self->turns);
    if (self->own.problem == NULL || !self->own.awaited[0])
        return p2p_fail(P2P_EINVAL, "attachment: the node does not await layer 0 of a gradient of the program");
    return p2pi_machine_attach_bytes(self->driver.machine, rank, bytes, length);
}

size_t
p2p_node_attachment(p2p_node *self, size_t rank, uint32_t round, void *bytes, size_t capacity)
{
    if (self == NULL)
        return 0;
    P2PI_TURN(self->turns);
    return p2pi_machine_attachment(self->driver.machine, rank, round, bytes, bytes != NULL ? capacity : 0);
}
