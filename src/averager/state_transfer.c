/* Transfers the application's state from one node to others, one portion per hop. */
#include "averager/state_transfer.h"

#include "core/base/fail.h"

#include <stdlib.h>
#include <sys/param.h>

p2pi_averager_message
p2pi_giving_next(p2pi_giving *self, p2pi_state_version version, size_t portion)
{
    const p2pi_averager_message message = { .kind = P2PI_MESSAGE_STATE,
                                            .version = version,
                                            .offset = self->sent,
                                            .total = self->len,
                                            .bytes = self->len > 0 ? self->bytes + self->sent : NULL,
                                            .len = MIN(portion, self->len - self->sent) };

    self->sent += message.len;
    return message;
}

static bool
is_next_portion(const p2pi_taking *self, size_t sender, const p2pi_averager_message *message)
{
    if (self->bytes == NULL || sender != self->giver)
        return false;
    return message->version.history == self->version.history && message->total == self->len &&
           message->offset == self->received;
}

/*
 * Append a received portion, ignoring one that is out of sequence. The buffer grows only as data arrives, so a false
 * total cannot cause a large allocation.
 */
p2p_status
p2pi_taking_add(p2pi_taking *self, size_t sender, const p2pi_averager_message *message)
{
    uint8_t *grown;

    if (message->offset == 0) {
        p2pi_taking_clear(self);
        *self = (p2pi_taking){
            .bytes = NULL, .len = (size_t)message->total, .received = 0, .giver = sender, .version = message->version
        };
    } else if (!is_next_portion(self, sender, message))
        return P2P_OK;
    if ((grown = realloc(self->bytes, self->received + message->len + 1)) == NULL)
        return p2pi_fail_memory("the state of the leader", self->len);
    self->bytes = grown;
    memcpy(self->bytes + self->received, message->bytes, message->len);
    self->received += message->len;
    return P2P_OK;
}

bool
p2pi_taking_is_complete(const p2pi_taking *self)
{
    return self->bytes != NULL && self->received == self->len;
}

void
p2pi_taking_clear(p2pi_taking *self)
{
    free(self->bytes);
    *self = (p2pi_taking){ 0 };
}
