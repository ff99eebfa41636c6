/* No record can be opened, so each `self` is NULL. */
#include "privacy/site_record.h"

#include "base/left_out.h"

static p2p_status
left_out(const char *path)
{
    return p2p_fail(P2P_ENOTSUP, "record %s: " P2PI_LEFT_OUT("JSON", "--enable-formats"), path);
}

void
p2pi_run_facts_of(p2pi_run_facts *out, const p2p_swarm *swarm, const p2pi_scan *scan)
{
    (void)swarm, (void)scan;
    *out = (p2pi_run_facts){ 0 };
}

p2p_status
p2pi_site_record_last_run(const char *path, const p2p_swarm *swarm, size_t rank, p2pi_run_facts *out)
{
    (void)swarm, (void)rank, (void)out;
    return left_out(path);
}

p2p_status
p2pi_site_record_open(p2pi_site_record **out, const char *path, const p2p_swarm *swarm, size_t rank,
                      const p2pi_run_facts *facts, const char *disclosure)
{
    (void)swarm, (void)rank, (void)facts, (void)disclosure;
    *out = NULL;
    return left_out(path);
}

int
p2pi_site_record_announce(p2pi_site_record *self, size_t receiver, const uint8_t *message, size_t len)
{
    (void)self, (void)receiver, (void)message, (void)len;
    return 1;
}

void
p2pi_site_record_count(p2pi_site_record *self, size_t receiver, const uint8_t *message, size_t len, size_t sent)
{
    (void)self, (void)receiver, (void)message, (void)len, (void)sent;
}

void
p2pi_site_record_sum_up(p2pi_site_record *self)
{
    (void)self;
}

void
p2pi_site_record_close(p2pi_site_record **self)
{
    (void)self;
}
