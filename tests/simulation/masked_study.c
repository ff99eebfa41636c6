/*
 * Sites with tables make a masked run twice: first undisturbed, then over a faulty network. In the second run some sites
 * get SIGTERM or SIGKILL. They return with or without their checkpoints, or with an edited table, or never.
 *
 * - Each sum that a node sends is a sum of the first run, so none lacks a site or has an edited table.
 * - If all sites return with their tables, they end with the model of the first run, bit for bit.
 * - Otherwise all nodes end, and keep their last model.
 */
#include "base/fail.h"
#include "cluster.h"
#include "node/stepping.h"
#include "random_choice.h"
#include "scratch_folder.h"
#include "site_tables.h"
#include "wire/header.h"
#include "wire/sum_message.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

enum { SUMS_MAX = 64, PATH_BYTES = FOLDER_MAX + 64 };

typedef struct {
    p2p_swarm *swarm;
    p2p_identity identity;
    site_table table;
    char folder[FOLDER_MAX], path[PATH_BYTES], checkpoints[PATH_BYTES];
    double start_at, signal_at; /* INFINITY: nothing is due */
    int is_disturbed, is_edited;
} site;

typedef struct {
    cluster cluster;
    p2p_random random;
    site sites[CLUSTER_MAX];
    const char *method;
    int is_first;      /* the run is the undisturbed one */
    int must_reach;    /* all sites return with their tables */
    int has_ended;     /* a node has reached the tolerance in this run */
    double calm_from;  /* time at which the network has no more faults */
    double fault_rate; /* until then */
    unsigned cut;      /* until then, the messages from site i to site j are lost if bit CLUSTER_MAX i + j is set */
    uint8_t sums[SUMS_MAX][crypto_generichash_BYTES];
    double x[FEATURES];
    char violation[256];
} study;

/* ---- the network */

/* The first sum is the roll call, which has random numbers. */
static void
check_sum(study *self, uint32_t from, const p2pi_sum_message *m)
{
    uint8_t hash[crypto_generichash_BYTES];

    crypto_generichash(hash, sizeof hash, m->entries, m->len, NULL, 0);
    if (self->is_first && m->result < SUMS_MAX)
        memcpy(self->sums[m->result], hash, sizeof hash);
    else if (m->result >= SUMS_MAX || (m->result > 0 && memcmp(self->sums[m->result], hash, sizeof hash) != 0))
        snprintf(self->violation, sizeof self->violation, "site %u sends sum %u, which the first run has not", from,
                 m->result);
}

static int
fate(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    study *self = user;
    const double rate = cluster_now(&self->cluster) < self->calm_from ? self->fault_rate : 0;
    p2pi_sum_message m;
    p2pi_header h;

    if (p2pi_header_read(&h, packet->bytes, packet->len) != P2P_OK)
        snprintf(self->violation, sizeof self->violation, "site %u sends a vector", from);
    else if (h.kind == P2PI_SUM &&
             p2pi_sum_message_read(packet->bytes + P2PI_HEADER_BYTES, h.payload, &m) == P2P_OK &&
             m.form == P2PI_SUM_RESULT)
        check_sum(self, from, &m);
    if (cluster_now(&self->cluster) < self->calm_from && (self->cut >> (CLUSTER_MAX * from + to) & 1))
        return 0;
    if (below(&self->random, 1) < rate)
        *delay = below(&self->random, 1);
    return below(&self->random, 1) < rate ? 0 : 1 + (below(&self->random, 1) < rate);
}

/* ---- a site */

static void
remove_checkpoints(site *s)
{
    scratch_folder_remove(s->checkpoints);
    mkdir(s->checkpoints, 0700);
}

static void
on_log(void *user, int level, size_t rank, const char *line)
{
    study *self = user;

    if (level == 0)
        snprintf(self->violation, sizeof self->violation, "site %zu logs: %s", rank, line);
    cluster_on_log(&self->cluster, level, rank, line);
}

/* A checkpoint of another table is refused at once. */
static p2p_status
start(study *self, size_t rank)
{
    site *s = &self->sites[rank];
    p2p_node **node = &self->cluster.node[rank];
    const p2p_node_config config = { .size = sizeof config,
                                     .swarm = s->swarm,
                                     .rank = rank,
                                     .identity = &s->identity,
                                     .checkpoint = s->checkpoints,
                                     .checkpoint_every = 1,
                                     .resume = P2P_RESUME_IF_ANY,
                                     .on_log = on_log,
                                     .user = self };
    const p2p_status st = p2p_simulator_node(self->cluster.simulator, node, &config);

    s->start_at = INFINITY;
    cluster_log(&self->cluster, rank, "start");
    if (st == P2P_OK)
        p2pi_sim_set_fate((*node)->driver.simulated.network, fate, self);
    return st == P2P_EREFUSED && s->is_edited ? P2P_OK : st;
}

/* A table that is edited before the first sum belongs to another run. */
static p2p_status
send_signal(study *self, size_t rank)
{
    cluster *c = &self->cluster;
    site *s = &self->sites[rank];
    const double future = below(&self->random, 1);
    int has_rounds;

    s->signal_at = INFINITY;
    if (c->node[rank] == NULL)
        return P2P_OK;
    has_rounds = p2p_node_solution(c->node[rank]).data != NULL;
    s->is_disturbed = 1;
    if (below(&self->random, 1) < 0.6) {
        cluster_log(c, rank, "SIGKILL");
        cluster_kill(c, rank);
    } else {
        cluster_log(c, rank, "SIGTERM");
        p2p_node_suspend(c->node[rank]);
    }
    if (future < 0.9)
        s->start_at = cluster_wake(c, rank, cluster_now(c) + between(&self->random, 0.01, 20));
    if (future < 0.1 && has_rounds) {
        cluster_log(c, rank, "the operator edits the table");
        table_edit(&s->table, &self->random);
        s->is_edited = 1;
    }
    self->must_reach &= future < 0.9 && !s->is_edited;
    if (below(&self->random, 1) < 0.5)
        remove_checkpoints(s);
    return s->is_edited ? table_write(&s->table, s->path) : P2P_OK;
}

static p2p_status
check_model(study *self, p2p_view x)
{
    const site_table *tables[CLUSTER_MAX];
    const size_t count = self->cluster.count;

    if (self->has_ended || !self->is_first)
        return memcmp(self->x, x.data, sizeof self->x) == 0 ? P2P_OK : p2p_fail(P2P_EPROTO, "it has another model");
    memcpy(self->x, x.data, sizeof self->x);
    for (size_t i = 0; i < count; i++)
        tables[i] = &self->sites[i].table;
    if (tables_value(tables, count, self->x) - tables_minimum(tables, count) > 1e-12)
        return p2p_fail(P2P_EPROTO, "its model is not that of the pooled rows");
    return P2P_OK;
}

/* A site can fail just after it has confirmed the last sum. The others have then ended when it returns. */
static p2p_status
finish(study *self, size_t rank, const p2p_event *event)
{
    const site *s = &self->sites[rank];
    const p2p_view x = p2p_node_solution(self->cluster.node[rank]);
    p2p_status st = P2P_OK;

    cluster_log(&self->cluster, rank, "end %d in round %u %s", (int)event->end, event->round, event->error.text);
    if (event->end == P2P_END_TOLERANCE)
        st = check_model(self, x);
    else if (self->must_reach && !(s->is_disturbed && (event->end == P2P_END_LEFT || self->has_ended)))
        st = p2p_fail(P2P_EPROTO, "it ends in round %u without the tolerance: %s", event->round, event->error.text);
    else if (event->round > 0 && x.data == NULL)
        st = p2p_fail(P2P_EPROTO, "it has done a round, and has no model");
    self->has_ended |= event->end == P2P_END_TOLERANCE;
    cluster_exit(&self->cluster, rank);
    return st;
}

static p2p_status
attend(void *user, size_t rank)
{
    study *self = user;
    const site *s = &self->sites[rank];
    p2p_node *const *node = &self->cluster.node[rank];
    p2p_event event = { .size = sizeof event, .kind = P2P_EVENT_MORE };
    p2p_status st = P2P_OK;

    if (cluster_now(&self->cluster) >= s->signal_at)
        st = send_signal(self, rank);
    while (st == P2P_OK && *node != NULL && event.kind != P2P_EVENT_WAIT)
        if ((st = p2p_node_step(*node, &event)) == P2P_OK && event.kind == P2P_EVENT_END)
            st = finish(self, rank, &event);
    if (st == P2P_OK && cluster_now(&self->cluster) >= s->start_at && *node == NULL &&
        (st = start(self, rank)) == P2P_OK)
        return attend(user, rank);
    if (st == P2P_OK && self->violation[0] != '\0')
        return p2p_fail(P2P_EPROTO, "%s", self->violation);
    return st == P2P_OK ? st : p2pi_fail_context(st, "site %zu", rank);
}

/* ---- the runs */

/* One edge, in one direction or in both. */
static unsigned
draw_cut(study *self)
{
    const size_t count = self->cluster.count, from = (size_t)below(&self->random, (double)count);
    const size_t to = (from + 1 + (size_t)below(&self->random, (double)count - 1)) % count;

    return 1u << (CLUSTER_MAX * from + to) | (unsigned)below(&self->random, 2) << (CLUSTER_MAX * to + from);
}

/* At most two sites get a signal, so one site always keeps the sums. */
static p2p_status
run_once(study *self, int is_first)
{
    cluster *c = &self->cluster;
    const double now = cluster_now(c);

    self->is_first = is_first;
    self->must_reach = 1;
    self->has_ended = 0;
    self->fault_rate = is_first || below(&self->random, 1) < 0.4 ? 0 : below(&self->random, 0.3);
    self->cut = is_first || below(&self->random, 1) < 0.7 ? 0 : draw_cut(self);
    self->calm_from = now + below(&self->random, 20);
    for (size_t rank = 0; rank < c->count; rank++) {
        remove_checkpoints(&self->sites[rank]);
        self->sites[rank].start_at = cluster_wake(c, rank, now + between(&self->random, 0.01, 0.2));
        self->sites[rank].signal_at = INFINITY;
    }
    for (int signals = is_first ? 0 : 1 + (below(&self->random, 1) < 0.5); signals > 0; signals--) {
        const size_t rank = (size_t)below(&self->random, (double)c->count);

        self->sites[rank].signal_at =
            cluster_wake(c, rank, now + 0.2 + below(&self->random, 1.5 + 40 * self->fault_rate));
    }
    return cluster_run(c, attend, self, 3600);
}

static p2p_status
open_site(study *self, site *s)
{
    char data[PATH_BYTES + 16];
    const char *const keys[] = {
        "method", self->method,      "topology", "complete",  "problem", TABLE_PROBLEM,   "data", data, "shard",
        "own",    "connect-timeout", "100",      "tolerance", "auto",    "round-timeout", "2",    NULL
    };
    p2p_status st;

    if ((st = scratch_folder_make(s->folder)) != P2P_OK || (st = p2p_identity_new(&s->identity)) != P2P_OK)
        return st;
    snprintf(s->path, sizeof s->path, "%s/rows.csv", s->folder);
    snprintf(s->checkpoints, sizeof s->checkpoints, "%s/saved", s->folder);
    snprintf(data, sizeof data, "csv:label=y:%s", s->path);
    table_draw(&s->table, &self->random);
    st = table_write(&s->table, s->path);
    return st == P2P_OK ? cluster_describe(&s->swarm, self->cluster.count, keys) : st;
}

p2p_status
masked_study(uint64_t seed, int verbose)
{
    study *self = calloc(1, sizeof *self);
    p2p_status st;

    if (self == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for a study");
    self->random = p2p_random_open(seed, 6, 0, P2P_STREAM_CHANNEL);
    self->method = seed % 4 == 0 ? "proximal-newton" : "newton";
    st = cluster_open(&self->cluster, 3 + (size_t)below(&self->random, CLUSTER_MAX - 2), verbose);
    for (size_t rank = 0; st == P2P_OK && rank < self->cluster.count; rank++)
        st = open_site(self, &self->sites[rank]);
    if (st == P2P_OK && (st = run_once(self, 1)) == P2P_OK)
        st = run_once(self, 0);
    cluster_close(&self->cluster);
    for (site *s = self->sites; s < self->sites + CLUSTER_MAX; s++) {
        p2p_swarm_destroy(&s->swarm);
        scratch_folder_remove(s->folder);
    }
    free(self);
    return st;
}
