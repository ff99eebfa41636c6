/*
 * A service, usually with seats. Sites join and are removed. Any subset of them dies, restarts or changes its tables, also
 * during a partition, and before the swarm has followed the last change. At the end, the swarm must reach the optimum for
 * the rows of all members, and must then rest.
 *
 * A site that restarts may have lost its later cards. It knows node 0, and gets them again from there.
 */
#include "core/swarm/seats.h"
#include "random_choice.h"
#include "service_sites.h"

enum { ALL = (1 << SEATS) - 1, CHANGES_MAX = 12, MAX_WAIT = 3600 /* seconds */ };
enum { JOINS, IS_REMOVED, DIE, RETURN, RESTART, EDIT, SPLIT, HEAL, CHANGE_KINDS };

/* A round needs 0.05 s without a rest. */
static p2p_status
check_rest(service *self)
{
    const service_site *first = &self->sites[0];
    const uint32_t round = first->round;

    P2P_TRY(service_run(self, 100));
    if (service_has_optimum(self) && first->round > round && first->round < round + 400)
        return P2P_OK;
    return p2p_fail(P2P_EPROTO, "the swarm at its optimum has made %u rounds in 100 s; site 0 has: %s",
                    first->round - round, p2p_verdict_describe(&first->verdict).s);
}

/* Only repeated faults can keep the optimality measure from decreasing. */
static p2p_status
check_calm_change(service *self)
{
    size_t rank = self->cluster.count - 1;

    while (!service_has(self, rank))
        rank--;
    self->has_stalled = false;
    table_draw(&self->sites[rank].table, &self->random);
    P2P_TRY(service_kill(self, 1u << rank, 0));
    P2P_TRY(service_start(self, ALL));
    P2P_TRY(service_reach_optimum(self, MAX_WAIT));
    return self->has_stalled ? p2p_fail(P2P_EPROTO, "a verdict says that the run has stalled") : P2P_OK;
}

static p2p_status
change_members(service *self, bool removes)
{
    const size_t members = p2pi_seats_members(self->signer);
    size_t seat = 1 + (size_t)below(&self->random, SEATS - 1);

    if (self->signer->values.seats == 0 || !service_has(self, 0))
        return P2P_OK;
    if (removes && !p2pi_seats_is_empty(self->signer, seat))
        return service_remove(self, seat);
    if (members == SEATS)
        return P2P_OK;
    P2P_TRY(service_add(self, &seat));
    P2P_TRY(service_run(self, between(&self->random, 0.2, 100)));
    return service_start(self, 1u << seat);
}

static p2p_status
change(service *self)
{
    const int kind = (int)below(&self->random, CHANGE_KINDS);
    const unsigned some = below(&self->random, 1) < 0.2 ? ALL : (unsigned)below(&self->random, ALL);
    const unsigned forgetful = (unsigned)below(&self->random, ALL) & ~1u;

    if (kind == JOINS || kind == IS_REMOVED)
        return change_members(self, kind == IS_REMOVED);
    if (kind == SPLIT || kind == HEAL) {
        service_split(self, kind == SPLIT ? some : 0);
        return P2P_OK;
    }
    if (kind != RETURN)
        P2P_TRY(service_kill(self, some, forgetful));
    for (size_t rank = 0; rank < SEATS && kind == EDIT; rank++)
        if (some >> rank & 1)
            table_edit(&self->sites[rank].table, &self->random);
    P2P_TRY(service_run(self, between(&self->random, 0.01, 20)));
    return kind == DIE ? P2P_OK : service_start(self, some);
}

static p2p_status
run_scenario(service *self, int verbose)
{
    static const char *const descriptions[][7] = {
        { "max-nodes", "5" },
        { "max-nodes", "5", "return-timeout", "5" },
        { "max-nodes", "5", "method", "cold" },
        { "topology", "ring", "return-timeout", "20" },
    };

    self->keys = PICK(&self->random, descriptions);
    self->founders = 2 + (size_t)below(&self->random, 4);
    P2P_TRY(service_open(self, verbose));
    P2P_TRY(service_start(self, ALL));
    P2P_TRY(service_run(self, between(&self->random, 2, 60)));
    for (int left = 1 + (int)below(&self->random, CHANGES_MAX); left > 0; left--) {
        P2P_TRY(change(self));
        P2P_TRY(service_run(self, between(&self->random, 0.1, 500)));
    }
    service_split(self, 0);
    P2P_TRY(service_start(self, ALL));
    P2P_TRY(service_reach_optimum(self, MAX_WAIT));
    P2P_TRY(service_run(self, 30)); /* edges that return after this check cause another one */
    P2P_TRY(service_reach_optimum(self, MAX_WAIT));
    if (self->quarantines > 0)
        return p2p_fail(P2P_EPROTO, "an honest site was quarantined");
    P2P_TRY(check_rest(self));
    return check_calm_change(self);
}

p2p_status
seat_scenario(uint64_t seed, int verbose)
{
    static service self;
    p2p_status st;

    self = (service){ .random = p2p_random_open(seed, 9, 0, P2P_STREAM_CHANNEL) };
    st = run_scenario(&self, verbose);
    service_close(&self);
    return st;
}
