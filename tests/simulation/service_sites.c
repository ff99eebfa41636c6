#include "service_sites.h"

#include "core/node/stepping.h"
#include "core/sim/sim_run.h"
#include "core/swarm/seats.h"

#include <p2popt/internal/all.h>
#include <p2popt/unstable/invitation.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static const double exact = 1e-9;

/* ---- the judge */

static bool
is_optimum(const site_table *const *tables, size_t count, const double *x)
{
    return tables_value(tables, count, x) - tables_minimum(tables, count) < exact;
}

static bool
lists_rows_of(const service_site *s, size_t rank, const site_table *table)
{
    const p2p_node *node = s->service->cluster.node[s - s->service->sites];

    return p2p_data_schema(p2p_node_data(node))->site_rows[rank] == table->rows;
}

/* Try the recent tables of the members from `rank` on. The site that publishes must have used its present one. */
static bool
fits_some_tables(const service_site *s, unsigned members, size_t rank, const site_table **tables, size_t count)
{
    if (rank == SEATS)
        return is_optimum(tables, count, s->x);
    if (!(members >> rank & 1))
        return fits_some_tables(s, members, rank + 1, tables, count);
    const service_site *other = &s->service->sites[rank];

    for (size_t k = 0; k < (other == s ? 1 : TABLES_KEPT) && other->read[k].rows > 0; k++) {
        tables[count] = &other->read[k];
        if (s->service->compares_rows && !lists_rows_of(s, rank, tables[count]))
            continue;
        if (fits_some_tables(s, members, rank + 1, tables, count + 1))
            return true;
    }
    return false;
}

static void
on_model(void *user, const p2p_report *report)
{
    service_site *s = user;
    service *self = s->service;
    const site_table *tables[SEATS];
    const unsigned listed = p2p_report_record(report).members[0];
    unsigned members = listed != 0 ? listed : (1u << self->founders) - 1;

    for (size_t k = 0; k < report->missing_count; k++)
        members &= ~(1u << report->missing[k]);
    s->models++;
    s->verdict = p2p_report_record(report);
    s->verdict.members[0] = (uint8_t)members;
    s->round = report->round;
    s->dim = report->x.dim;
    memcpy(s->x, report->x.data, (s->dim < PARAMETERS_MAX ? s->dim : PARAMETERS_MAX) * sizeof *s->x);
    const bool has_quorum = self->allows_missing || 2 * (unsigned)__builtin_popcount(members) > s->verdict.nodes;

    if (!has_quorum || !(self->skips_solver || fits_some_tables(s, members, 0, tables, 0)))
        snprintf(self->failure, sizeof self->failure, "site %zu has published a bad model: %.300s", report->rank,
                 report->verdict->message);
    if (report->rank == 0 && self->unwanted != 0 && service_remove(self, self->unwanted) == P2P_OK)
        self->unwanted = 0;
}

static void
on_round(void *user, uint32_t round)
{
    const service_site *s = user;
    service *self = s->service;

    if (p2pi_machine_look(self->cluster.node[s - self->sites]->driver.machine).is_between_sessions)
        snprintf(self->failure, sizeof self->failure, "round %u has ended after its session", round);
    self->has_stalled |= p2p_node_record(self->cluster.node[s - self->sites]).stall != P2P_NOT_STALLED;
}

static void
on_log(void *user, p2p_log_level level, size_t rank, const char *line)
{
    service *self = ((service_site *)user)->service;

    self->restarts += strstr(line, "is restarting from its saved state") != NULL;
    self->quarantines += strstr(line, "is quarantined: ") != NULL;
    cluster_on_log(&self->cluster, level, rank, line);
}

bool
service_has(const service *self, size_t rank)
{
    return self->cluster.node[rank] != NULL && !p2pi_seats_is_empty(self->signer, rank);
}

/* A site that is dead makes the result partial. An empty seat does not. */
bool
service_has_optimum(const service *self)
{
    const site_table *tables[SEATS];
    size_t count = 0;
    unsigned members = 0;

    for (size_t rank = 0; rank < SEATS; rank++)
        if (service_has(self, rank)) {
            tables[count++] = &self->sites[rank].table;
            members |= 1u << rank;
        }
    for (size_t rank = 0; rank < SEATS; rank++) {
        const service_site *s = &self->sites[rank];
        const p2p_outcome outcome = count == p2pi_seats_members(self->signer) ? P2P_CONVERGED : P2P_PARTIAL;

        if (service_has(self, rank) &&
            (s->verdict.outcome != outcome || s->verdict.members[0] != members || !is_optimum(tables, count, s->x)))
            return false;
    }
    return true;
}

static p2p_status
watch_site(void *user, size_t rank)
{
    const service *self = user;

    if (self->failure[0] != '\0')
        return p2p_fail(P2P_EPROTO, "%s", self->failure);
    if (service_has(self, rank) && p2p_node_end(self->cluster.node[rank]) != P2P_END_NONE)
        return p2p_fail(P2P_EPROTO, "site %zu has ended: %s", rank,
                        p2pi_machine_look(self->cluster.node[rank]->driver.machine).message);
    return P2P_OK;
}

p2p_status
service_run(service *self, double seconds)
{
    return cluster_run_for(&self->cluster, watch_site, self, seconds);
}

p2p_status
service_reach_optimum(service *self, double seconds)
{
    const double began = cluster_now(&self->cluster);

    for (size_t rank = 0; rank < SEATS; rank++)
        self->sites[rank].verdict = (p2p_verdict_record){ 0 };
    while (!service_has_optimum(self)) {
        if (cluster_now(&self->cluster) >= began + seconds)
            return p2p_fail(P2P_ETIMEDOUT, "no optimum after %g s", seconds);
        P2P_TRY(service_run(self, 1));
    }
    cluster_log(&self->cluster, 0, "the optimum has taken %.0f s", cluster_now(&self->cluster) - began);
    return P2P_OK;
}

/* ---- the sites */

const char *
service_table_path(const service *self, size_t rank, char path[SERVICE_PATH])
{
    snprintf(path, SERVICE_PATH, "%s/%u.csv", self->folder, (unsigned)rank);
    return path;
}

const char *
service_state_path(const service *self, size_t rank, char path[SERVICE_PATH])
{
    snprintf(path, SERVICE_PATH, "%s/node-%u.state", self->folder, (unsigned)rank);
    return path;
}

static p2p_status
describe(const service *self, p2p_swarm **out, const char *data)
{
    const char *const keys[] = { "problem",   TABLE_PROBLEM,     "data", data, "shard", "own", "rounds",
                                 "unlimited", "connect-timeout", "1d",   NULL };

    P2P_TRY(cluster_describe(out, self->founders, keys));
    for (const char *const *key = self->keys; *key != NULL; key += 2)
        P2P_TRY(p2p_swarm_set(*out, key[0], key[1]));
    return P2P_OK;
}

p2p_status
service_configure(service *self, size_t rank, const char *options)
{
    service_site *s = &self->sites[rank];
    char path[SERVICE_PATH], data[SERVICE_PATH + 64];

    p2p_swarm_destroy(&s->swarm);
    snprintf(data, sizeof data, "csv:label=y%s:%s", options, service_table_path(self, rank, path));
    P2P_TRY(describe(self, &s->swarm, data));
    P2P_TRY(p2p_swarm_set(s->swarm, "admission-key", p2p_swarm_get(self->signer, "admission-key")));
    return p2pi_seats_copy(s->swarm, self->signer);
}

static p2p_status
make_site(service *self, size_t rank)
{
    service_site *s = &self->sites[rank];
    char path[SERVICE_PATH];

    unlink(service_state_path(self, rank, path));
    s->service = self;
    table_draw(&s->table, &self->random);
    return service_configure(self, rank, self->tests_reloads ? "" : ",differs=age/dose/weight/y");
}

static p2p_status
start(service *self, size_t rank)
{
    service_site *s = &self->sites[rank];
    const p2p_node_config config = { .size = sizeof config,
                                     .swarm = s->swarm,
                                     .rank = rank,
                                     .on_log = on_log,
                                     .on_model = on_model,
                                     .user = s,
                                     .state_folder = self->folder,
                                     .allow_missing = self->allows_missing };
    const p2p_node_details details = { .shards = s->shards, .on_round = on_round };
    char path[SERVICE_PATH];

    s->shards[rank] = NULL;
    if (memcmp((const void *)&s->table, s->read, sizeof s->table) != 0) {
        memmove(s->read + 1, s->read, sizeof s->read - sizeof *s->read);
        s->read[0] = s->table;
        if (!s->keeps_file)
            P2P_TRY(table_write(&s->table, service_table_path(self, rank, path)));
    }
    s->shards[rank] = s->tested;
    cluster_log(&self->cluster, rank, "starts");
    P2P_TRY(p2pi_simulator_node(self->cluster.simulator, &self->cluster.node[rank], &config, &details));
    self->network = self->cluster.node[rank]->driver.simulated.network;
    p2pi_sim_side(self->network, (uint32_t)rank, s->side);
    p2pi_stepping_settle(self->cluster.node[rank]);
    return P2P_OK;
}

p2p_status
service_start(service *self, unsigned ranks)
{
    for (size_t rank = 0; rank < self->cluster.count; rank++)
        if ((ranks >> rank & 1) && self->cluster.node[rank] == NULL && !p2pi_seats_is_empty(self->signer, rank))
            P2P_TRY(start(self, rank));
    return P2P_OK;
}

p2p_status
service_kill(service *self, unsigned ranks, unsigned forgetful)
{
    for (size_t rank = 0; rank < SEATS; rank++) {
        const p2p_node *node = self->cluster.node[rank];

        if (!(ranks >> rank & 1) || node == NULL)
            continue;
        if (!(forgetful >> rank & 1))
            P2P_TRY(p2pi_seats_copy(self->sites[rank].swarm, p2pi_machine_swarm(node->driver.machine)));
        cluster_log(&self->cluster, rank, "is killed");
        cluster_kill(&self->cluster, rank);
    }
    return P2P_OK;
}

/* cluster_kill uses side 1. */
void
service_split(service *self, unsigned ranks)
{
    cluster_log(&self->cluster, 0, "the network separates the set %#x", ranks);
    for (uint32_t rank = 0; rank < self->cluster.count; rank++) {
        self->sites[rank].side = ranks >> rank & 1 ? 2 : 0;
        p2pi_sim_side(self->network, rank, self->sites[rank].side);
    }
}

p2p_status
service_add(service *self, size_t *seat)
{
    p2p_identity identity;
    p2p_peer card;

    P2P_TRY(p2p_identity_new(&identity));
    P2P_TRY(p2pi_peer_record_make(&card, NULL, "nat", &identity));
    P2P_TRY(p2p_swarm_fill_seat(self->signer, &self->admitter, &card, seat));
    P2P_TRY(p2p_node_update_members(self->cluster.node[0], self->signer));
    P2P_TRY(service_kill(self, 1u << *seat, 0));
    return make_site(self, *seat);
}

p2p_status
service_remove(service *self, size_t seat)
{
    P2P_TRY(p2p_swarm_remove_member(self->signer, &self->admitter, seat));
    return p2p_node_update_members(self->cluster.node[0], self->signer);
}

p2p_status
service_open(service *self, int verbose)
{
    char key[41];

    P2P_TRY(describe(self, &self->signer, ""));
    P2P_TRY(cluster_open(&self->cluster, p2p_swarm_size(self->signer), verbose));
    P2P_TRY(scratch_folder_make(self->folder));
    P2P_TRY(p2p_identity_new(&self->admitter));
    P2P_TRY(p2p_identity_signing_key(&self->admitter, key));
    if (self->signer->values.seats > 0)
        P2P_TRY(p2p_swarm_set_admitter(self->signer, key));
    for (size_t rank = 0; rank < self->founders; rank++)
        P2P_TRY(make_site(self, rank));
    return P2P_OK;
}

void
service_close(service *self)
{
    cluster_close(&self->cluster);
    for (size_t rank = 0; rank < SEATS; rank++) {
        p2p_swarm_destroy(&self->sites[rank].swarm);
        p2p_data_destroy(&self->sites[rank].tested);
    }
    p2p_swarm_destroy(&self->signer);
    scratch_folder_remove(self->folder);
}
