/*
 * A service with seats. Sites join, are removed, crash and change their tables, sometimes before the swarm has followed
 * the last change. The swarm must reach the optimum for the rows of the present members, and must then rest.
 *
 * A site that restarts may have lost its later cards. It knows node 0, and gets them again from there.
 */
#include "cluster.h"
#include "core/base/fail.h"
#include "core/node/stepping.h"
#include "core/swarm/seats.h"
#include "random_choice.h"
#include "scratch_folder.h"
#include "site_tables.h"

#include <stdio.h>
#include <string.h>

enum { SEATS = CLUSTER_MAX, CHANGES_MAX = 8, PATIENCE = 3600 /* seconds */ };
enum { JOINS, IS_REMOVED, RESTARTS, EDITS, DIES, CHANGE_KINDS };
static const double exact = 1e-9;

typedef struct study study;

typedef struct {
    study *study;
    site_table table;
    p2p_swarm *swarm;
    p2p_verdict verdict; /* of the last check, like the next two members */
    uint32_t round;
    double x[FEATURES];
} site;

struct study {
    cluster cluster;
    p2p_random random;
    p2p_identity admitter;
    p2p_swarm *signer; /* the description with all cards */
    const char *method;
    size_t founders;
    uint32_t stalled_in; /* round of a verdict that says so; 0: none. All these problems converge */
    char folder[FOLDER_MAX];
    site sites[SEATS];
};

static void
on_log(void *user, int level, size_t rank, const char *line)
{
    cluster_on_log(&((site *)user)->study->cluster, level, rank, line);
}

static void
on_check(void *user, const p2p_report *report)
{
    site *s = user;

    s->verdict = report->verdict;
    s->round = report->round;
    if (report->verdict.has_stalled)
        s->study->stalled_in = report->round;
    memcpy(s->x, report->x.data, sizeof s->x);
}

static p2p_status
describe(study *self, p2p_swarm **out, const char *data)
{
    const char *const keys[] = { "seats", "5",     "method", self->method, "problem", TABLE_PROBLEM,     "data",
                                 data,    "shard", "own",    "rounds",     "never",   "connect-timeout", "1d",
                                 NULL };

    return cluster_describe(out, self->founders, keys);
}

static const char *
table_path(char path[FOLDER_MAX + 16], const study *self, size_t rank)
{
    snprintf(path, FOLDER_MAX + 16, "%s/%zu.csv", self->folder, rank);
    return path;
}

static p2p_status
start(study *self, size_t rank)
{
    site *s = &self->sites[rank];
    const p2p_node_config config = {
        .size = sizeof config, .swarm = s->swarm, .rank = rank, .on_log = on_log, .on_check = on_check, .user = s
    };
    char path[FOLDER_MAX + 16];
    const p2p_status st = table_write(&s->table, table_path(path, self, rank));

    return st == P2P_OK ? p2p_simulator_node(self->cluster.simulator, &self->cluster.node[rank], &config) : st;
}

static p2p_status
start_new_site(study *self, size_t rank)
{
    site *s = &self->sites[rank];
    char path[FOLDER_MAX + 16], data[FOLDER_MAX + 32];
    p2p_status st;

    p2p_swarm_destroy(&s->swarm);
    s->study = self;
    table_draw(&s->table, &self->random);
    snprintf(data, sizeof data, "csv:label=y:%s", table_path(path, self, rank));
    if ((st = describe(self, &s->swarm, data)) != P2P_OK ||
        (st = p2p_swarm_set(s->swarm, "admitter", p2p_swarm_get(self->signer, "admitter"))) != P2P_OK ||
        (st = p2pi_seats_copy(s->swarm, self->signer)) != P2P_OK)
        return st;
    return start(self, rank);
}

/* ---- the judge */

static bool
is_present(const study *self, size_t rank)
{
    return self->cluster.node[rank] != NULL && !p2pi_seats_is_empty(self->signer, rank);
}

/* A site that is dead makes the result partial. An empty seat does not. */
static bool
has_optimum(const study *self)
{
    const site_table *tables[SEATS];
    size_t count = 0;
    uint8_t members = 0;

    for (size_t rank = 0; rank < SEATS; rank++)
        if (is_present(self, rank)) {
            tables[count++] = &self->sites[rank].table;
            members |= (uint8_t)(1 << rank);
        }
    for (size_t rank = 0; rank < SEATS; rank++) {
        const site *s = &self->sites[rank];
        const p2p_outcome outcome = count == p2pi_seats_members(self->signer) ? P2P_CONVERGED : P2P_PARTIAL;

        if (is_present(self, rank) && (s->verdict.outcome != outcome || s->verdict.members[0] != members ||
                                       !(tables_value(tables, count, s->x) - tables_minimum(tables, count) < exact)))
            return false;
    }
    return true;
}

static p2p_status
step(study *self)
{
    size_t rank;
    const p2p_status st = p2p_simulator_step(self->cluster.simulator, &rank);

    if (st != P2P_OK || !is_present(self, rank) || p2p_node_end(self->cluster.node[rank]) == P2P_END_NONE)
        return st;
    return p2p_fail(P2P_EPROTO, "site %zu has ended: %s", rank,
                    p2pi_machine_look(self->cluster.node[rank]->driver.machine).message);
}

static p2p_status
run_for(study *self, double seconds)
{
    const double until = cluster_now(&self->cluster) + seconds;
    p2p_status st = P2P_OK;

    while (st == P2P_OK && cluster_now(&self->cluster) < until)
        st = step(self);
    return st;
}

static p2p_status
reach_optimum(study *self)
{
    const double began = cluster_now(&self->cluster);
    p2p_status st = P2P_OK;

    for (size_t rank = 0; rank < SEATS; rank++)
        self->sites[rank].verdict = (p2p_verdict){ 0 };
    while (st == P2P_OK && !has_optimum(self) && cluster_now(&self->cluster) < began + PATIENCE)
        st = run_for(self, 1);
    cluster_log(&self->cluster, 0, "the wait for the optimum ends in round %u", self->sites[0].round);
    if (st != P2P_OK || has_optimum(self))
        return st;
    return p2p_fail(P2P_ETIMEDOUT, "no optimum after %d s; site 0 has: %s", PATIENCE,
                    p2p_verdict_text(&self->sites[0].verdict).s);
}

/* A round needs 0.05 s without a rest. */
static p2p_status
check_rest(study *self)
{
    const uint32_t round = self->sites[0].round;
    const p2p_status st = run_for(self, 100);

    if (st != P2P_OK || (has_optimum(self) && self->sites[0].round > round && self->sites[0].round < round + 400))
        return st;
    return p2p_fail(P2P_EPROTO, "the swarm at its optimum has made %u rounds in 100 s; site 0 has: %s",
                    self->sites[0].round - round, p2p_verdict_text(&self->sites[0].verdict).s);
}

/* ---- the changes */

static p2p_status
join(study *self)
{
    p2p_identity identity;
    p2p_card card;
    size_t seat;
    p2p_status st;

    if (p2pi_seats_members(self->signer) == SEATS)
        return P2P_OK;
    if ((st = p2p_identity_new(&identity)) != P2P_OK ||
        (st = p2pi_card_make(&card, NULL, "nat", &identity)) != P2P_OK ||
        (st = p2p_swarm_fill_seat(self->signer, &self->admitter, &card, &seat)) != P2P_OK ||
        (st = p2p_node_admit(self->cluster.node[0], self->signer)) != P2P_OK)
        return st;
    cluster_log(&self->cluster, seat, "joins");
    if (self->cluster.node[seat] != NULL)
        cluster_kill(&self->cluster, seat);
    st = run_for(self, between(&self->random, 0.2, 100));
    return st == P2P_OK ? start_new_site(self, seat) : st;
}

static size_t
count_present(const study *self)
{
    size_t count = 0;

    for (size_t rank = 0; rank < SEATS; rank++)
        count += is_present(self, rank);
    return count;
}

/* Two sites stay in their rounds, so the run goes on. */
static p2p_status
change(study *self)
{
    const int kind = below(&self->random, 1) < 0.3 ? JOINS : (int)below(&self->random, CHANGE_KINDS);
    const size_t rank = (size_t)below(&self->random, SEATS);
    p2p_status st;

    if (kind == JOINS || !is_present(self, rank) || count_present(self) < 3)
        return join(self);
    if ((st = reach_optimum(self)) != P2P_OK)
        return st;
    cluster_log(&self->cluster, rank, "change of kind %d", kind);
    if (kind == IS_REMOVED && rank > 0) {
        st = p2p_swarm_empty_seat(self->signer, &self->admitter, rank);
        return st == P2P_OK ? p2p_node_admit(self->cluster.node[0], self->signer) : st;
    }
    if (rank == 0 || below(&self->random, 1) < 0.5)
        st = p2pi_seats_copy(self->sites[rank].swarm, p2pi_machine_swarm(self->cluster.node[rank]->driver.machine));
    cluster_kill(&self->cluster, rank);
    if (st != P2P_OK)
        return st;
    if (kind == DIES && rank > 0)
        return P2P_OK;
    if (kind == EDITS)
        table_edit(&self->sites[rank].table, &self->random);
    st = run_for(self, between(&self->random, 0.2, 200));
    return st == P2P_OK ? start(self, rank) : st;
}

static p2p_status
open_study(study *self, int verbose)
{
    static const char *const methods[] = { "acold", "acold", "cold" };
    char key[41];
    p2p_status st;

    self->method = PICK(&self->random, methods);
    self->founders = 2 + (size_t)below(&self->random, 3);
    if ((st = cluster_open(&self->cluster, SEATS, verbose)) != P2P_OK ||
        (st = scratch_folder_make(self->folder)) != P2P_OK || (st = p2p_identity_new(&self->admitter)) != P2P_OK ||
        (st = p2p_identity_signing_key(&self->admitter, key)) != P2P_OK ||
        (st = describe(self, &self->signer, "")) != P2P_OK)
        return st;
    st = p2p_swarm_set_admitter(self->signer, key);
    for (size_t rank = 0; rank < self->founders && st == P2P_OK; rank++)
        st = start_new_site(self, rank);
    return st;
}

p2p_status
seat_study(uint64_t seed, int verbose)
{
    static study self;
    p2p_status st;

    self = (study){ .random = p2p_random_open(seed, 9, 0, P2P_STREAM_CHANNEL) };
    if ((st = open_study(&self, verbose)) == P2P_OK)
        st = run_for(&self, between(&self.random, 2, 60));
    for (int left = 1 + (int)below(&self.random, CHANGES_MAX); left > 0 && st == P2P_OK; left--)
        if ((st = change(&self)) == P2P_OK)
            st = run_for(&self, between(&self.random, 0.2, 100));
    if (st == P2P_OK && (st = reach_optimum(&self)) == P2P_OK)
        st = check_rest(&self);
    if (st == P2P_OK && self.stalled_in > 0)
        st = p2p_fail(P2P_EPROTO, "the verdict of round %u says that the run has stalled", self.stalled_in);
    cluster_close(&self.cluster);
    for (size_t rank = 0; rank < SEATS; rank++)
        p2p_swarm_destroy(&self.sites[rank].swarm);
    p2p_swarm_destroy(&self.signer);
    scratch_folder_remove(self.folder);
    return st;
}
