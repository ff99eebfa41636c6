/* Resolves the `threads` setting to a thread count. */
#include "core/swarm/thread_count.h"

#include "core/base/os/os_process.h"
#include "core/swarm/configuration.h"
#include "core/transport/endpoint.h"

#include <p2popt/internal/swarm_details.h>
#include <string.h>
#include <sys/param.h>

enum { AUTO_MAX = 4 }; /* memory bandwidth limits the speed-up, and the application needs cores too */

/* Nodes without an endpoint run in one process. */
static bool
share_host(const char *a, const char *b)
{
    const char *port = a != NULL ? strrchr(a, ':') : NULL;

    if (a == NULL || b == NULL || p2p_endpoint_is_local(b))
        return true;
    return port != NULL && !p2pi_endpoint_is_relay(a) && strncmp(a, b, (size_t)(port - a) + 1) == 0;
}

/* Returns the thread count of one of `nodes` nodes on this machine. */
static size_t
threads_among(const p2p_swarm *swarm, size_t nodes, size_t wanted)
{
    if (wanted > 0 || swarm->values.threads != P2P_AUTO_INT)
        return wanted > 0 ? wanted : (size_t)swarm->values.threads;
    const size_t share = p2pi_os_processors() / MAX(nodes, 1);

    return share > 1 ? MIN(share, AUTO_MAX) : 1;
}

/*
 * Returns a node's thread count, allowing for the other nodes on its host. `wanted` is the application's choice, or
 * 0.
 */
size_t
p2pi_swarm_threads(const p2p_swarm *swarm, size_t rank, size_t wanted)
{
    const size_t cores = p2pi_os_processors();
    size_t nodes = 1;

    for (size_t i = 0; i < p2p_swarm_size(swarm) && nodes < cores; i++)
        nodes += i != rank && share_host(p2p_swarm_endpoint(swarm, rank), p2p_swarm_endpoint(swarm, i));
    return threads_among(swarm, nodes, wanted);
}

size_t
p2pi_swarm_threads_in_process(const p2p_swarm *swarm, size_t wanted)
{
    return threads_among(swarm, p2p_swarm_size(swarm), wanted);
}
