/*
 * Sites with tables make a study twice: first undisturbed, then over a faulty network. In the second run some sites get
 * SIGTERM or SIGKILL. They return with their tables, or with an edited table, or never.
 *
 * - Each sum that a site learns is a sum of the first run, so none lacks a site, or has an edited table or new noise.
 * - If all sites return with their tables, they end with the results of the first run, bit for bit.
 * - Otherwise all sites end.
 */
#include "core/base/fail.h"
#include "random_choice.h"
#include "study_cluster.h"
#include "tables/study/study_run.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

enum { SUMS_MAX = 64, ROWS = 150 };

typedef struct {
    double start_at, signal_at; /* INFINITY: nothing is due */
    bool is_edited;
    bool has_summed; /* in this run, so its table is pinned */
} site_plan;

typedef struct {
    study_cluster sites;
    site_plan plans[CLUSTER_MAX];
    p2p_random random;
    size_t attended;   /* the site that works */
    bool is_first;     /* the run is the undisturbed one */
    bool must_reach;   /* all sites return with their tables */
    bool has_results;  /* at some site, in this run */
    double calm_from;  /* time at which the network has no more faults */
    double fault_rate; /* until then */
    unsigned cut;      /* until then, the messages from site i to site j are lost if bit CLUSTER_MAX i + j is set */
    uint8_t sums[SUMS_MAX][crypto_generichash_BYTES];
    size_t sum_count;
    bool has_new_sum;
    char *results; /* of the first run */
} study;

/* ---- the sums. The linker redirects the calls of the library (local.mk) */

static study *current;

p2p_status __wrap_p2pi_study_use(p2p_study *run, const double *sums);
p2p_status __real_p2pi_study_use(p2p_study *run, const double *sums);

p2p_status
__wrap_p2pi_study_use(p2p_study *run, const double *sums)
{
    uint8_t hash[crypto_generichash_BYTES];
    bool is_known = false;

    crypto_generichash(hash, sizeof hash, (const uint8_t *)sums, p2pi_study_count(run) * sizeof *sums, NULL, 0);
    for (size_t k = 0; k < current->sum_count; k++)
        is_known |= memcmp(current->sums[k], hash, sizeof hash) == 0;
    if (!is_known && current->is_first && current->sum_count < SUMS_MAX)
        memcpy(current->sums[current->sum_count++], hash, sizeof hash);
    else if (!is_known)
        current->has_new_sum = true;
    current->plans[current->attended].has_summed = true;
    return __real_p2pi_study_use(run, sums);
}

static int
fate(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    study *self = user;

    (void)packet;
    if (cluster_now(&self->sites.cluster) >= self->calm_from)
        return 1;
    if (self->cut >> (CLUSTER_MAX * from + to) & 1)
        return 0;
    if (below(&self->random, 1) < self->fault_rate)
        *delay = below(&self->random, 1);
    return below(&self->random, 1) < self->fault_rate ? 0 : 1 + (below(&self->random, 1) < self->fault_rate);
}

/* ---- a site */

/* A site with the results has no pin, and may begin another study with a new table. */
static p2p_status
start(study *self, size_t rank)
{
    site_plan *o = &self->plans[rank];
    p2p_status st;

    o->start_at = INFINITY;
    if (self->sites.of[rank].results != NULL)
        return P2P_OK;
    cluster_log(&self->sites.cluster, rank, "start");
    st = study_cluster_start(&self->sites, rank);
    if (!o->is_edited)
        return st;
    return st == P2P_EREFUSED ? P2P_OK : p2p_fail(P2P_EPROTO, "it starts with an edited table");
}

/* A table that is edited before the first sum belongs to another study. */
static p2p_status
send_signal(study *self, size_t rank)
{
    cluster *c = &self->sites.cluster;
    study_site *s = &self->sites.of[rank];
    site_plan *o = &self->plans[rank];
    const double future = below(&self->random, 1);

    o->signal_at = INFINITY;
    if (s->node == NULL)
        return P2P_OK;
    if (below(&self->random, 1) < 0.6) {
        cluster_log(c, rank, "SIGKILL");
        study_cluster_kill(&self->sites, rank);
    } else {
        cluster_log(c, rank, "SIGTERM");
        p2p_node_leave(c->node[rank], P2P_LEAVE_TO_REJOIN);
    }
    if (future < 0.9)
        o->start_at = cluster_wake(c, rank, cluster_now(c) + between(&self->random, 0.01, 20));
    o->is_edited = future < 0.1 && o->has_summed;
    self->must_reach &= future < 0.9 && !o->is_edited;
    if (!o->is_edited)
        return P2P_OK;
    cluster_log(c, rank, "the operator edits the table");
    table_edit(&s->table, &self->random);
    return table_write(&s->table, s->path);
}

/* The sites with the results wait only for a short time. Another site may miss them. */
static p2p_status
check_site(study *self, const study_site *s)
{
    if (self->has_new_sum)
        return p2p_fail(P2P_EPROTO, "it learns a sum that the first run has not");
    if (s->results != NULL && self->results == NULL && (self->results = strdup(s->results)) == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for the results");
    if (s->results != NULL && strcmp(s->results, self->results) != 0)
        return p2p_fail(P2P_EPROTO, "it has other results");
    self->has_results |= s->results != NULL;
    if (s->error.status != P2P_OK && self->must_reach && !self->has_results)
        return p2p_fail(P2P_EPROTO, "it ends without results: %s", s->error.text);
    return P2P_OK;
}

static p2p_status
attend(void *user, size_t rank)
{
    study *self = user;
    const site_plan *o = &self->plans[rank];
    const double now = cluster_now(&self->sites.cluster);
    p2p_status st = now >= o->signal_at ? send_signal(self, rank) : P2P_OK;

    self->attended = rank;
    study_cluster_attend(&self->sites, rank);
    if (st == P2P_OK && now >= o->start_at && self->sites.of[rank].node == NULL)
        st = start(self, rank);
    if (st == P2P_OK)
        st = check_site(self, &self->sites.of[rank]);
    return st == P2P_OK ? st : p2pi_fail_context(st, "site %zu", rank);
}

/* ---- the runs */

/* One edge, in one direction or in both. */
static unsigned
draw_cut(study *self)
{
    const size_t count = self->sites.cluster.count, from = (size_t)below(&self->random, (double)count);
    const size_t to = (from + 1 + (size_t)below(&self->random, (double)count - 1)) % count;

    return 1u << (CLUSTER_MAX * from + to) | (unsigned)below(&self->random, 2) << (CLUSTER_MAX * to + from);
}

static void
draw_faults(study *self)
{
    cluster *c = &self->sites.cluster;

    if (below(&self->random, 1) < 0.6)
        self->fault_rate = below(&self->random, 0.3);
    if (below(&self->random, 1) < 0.3)
        self->cut = draw_cut(self);
    self->calm_from = below(&self->random, 20);
    for (int signals = 1 + (below(&self->random, 1) < 0.5); signals > 0; signals--) {
        const size_t rank = (size_t)below(&self->random, (double)c->count);

        self->plans[rank].signal_at = cluster_wake(c, rank, 0.2 + below(&self->random, 1.5 + 40 * self->fault_rate));
    }
}

static p2p_status
run_once(study *self, bool is_first)
{
    cluster *c = &self->sites.cluster;
    p2p_status st = study_cluster_reset(&self->sites);

    if (st != P2P_OK)
        return st;
    self->sites.fate = fate;
    self->sites.user = self;
    self->is_first = is_first;
    self->must_reach = true;
    self->has_results = false;
    for (size_t rank = 0; rank < c->count; rank++)
        self->plans[rank] = (site_plan){ .start_at = cluster_wake(c, rank, between(&self->random, 0.01, 0.2)),
                                         .signal_at = INFINITY };
    if (!is_first)
        draw_faults(self);
    if ((st = cluster_run(c, attend, self, 3600)) == P2P_OK && self->must_reach && !self->has_results)
        return p2p_fail(P2P_EPROTO, "no site has results");
    return st;
}

p2p_status
masked_study(uint64_t seed, int verbose)
{
    static const char *const keys[] = { "connect-timeout", "100", "round-timeout", "2", NULL };
    study *self = calloc(1, sizeof *self);
    p2p_status st;

    if (self == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for a study");
    current = self;
    self->random = p2p_random_open(seed, 6, 0, P2P_STREAM_CHANNEL);
    st = study_cluster_open(&self->sites, 3 + (size_t)below(&self->random, CLUSTER_MAX - 2), ROWS, &self->random,
                            verbose);
    if (st == P2P_OK && (st = study_cluster_describe(&self->sites, SIZE_MAX, NOISY_STUDY, keys)) == P2P_OK &&
        (st = run_once(self, true)) == P2P_OK)
        st = run_once(self, false);
    study_cluster_close(&self->sites);
    free(self->results);
    free(self);
    return st;
}
