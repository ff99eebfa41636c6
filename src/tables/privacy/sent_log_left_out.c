/* Stubs for builds without sent logs. Opening a log always fails, so `self` is always NULL. */
#include "tables/privacy/sent_log.h"

#include "core/base/left_out.h"

p2p_status
p2pi_sent_log_open(p2pi_sent_log **out, const char *path, const p2p_swarm *swarm, size_t rank, const char *disclosure)
{
    (void)swarm, (void)rank, (void)disclosure;
    *out = NULL;
    return p2p_fail(P2P_ENOTSUP, "sent log %s: " P2PI_LEFT_OUT("JSON", "--enable-formats"), path);
}

bool
p2pi_sent_log_note(void *log, size_t receiver, const uint8_t *message, size_t len, size_t sent)
{
    (void)log, (void)receiver, (void)message, (void)len, (void)sent;
    return true;
}

void
p2pi_sent_log_sum_up(p2pi_sent_log *self)
{
    (void)self;
}

void
p2pi_sent_log_close(p2pi_sent_log **self)
{
    (void)self;
}
