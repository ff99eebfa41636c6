/*
 * Sites with tables of unequal size are started one to three times, with the options of the systemd unit. Some get
 * SIGTERM or SIGKILL, edit their file, and return or stay away. The code of the tool writes their model.json.
 *
 * - Each node that has done a round and is not killed has a model, and model_check accepts it.
 * - No site stops the others.
 * - If nothing prevents it, the undisturbed sites reach the tolerance.
 */
#include "cluster.h"
#include "core/base/fail.h"
#include "core/sim/sim_run.h"
#include "model_check.h"
#include "operate/node_model.h"
#include "random_choice.h"
#include "scratch_folder.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

enum { RUNS_MAX = 3, VERSIONS_MAX = 1 + 2 * RUNS_MAX, PATH_BYTES = FOLDER_MAX + 64 };

typedef struct scenario scenario;

typedef struct {
    scenario *scenario;
    size_t rank;
    p2p_swarm *swarm;
    char folder[FOLDER_MAX], checkpoints[PATH_BYTES];
    double start_at, signal_at; /* INFINITY: nothing is due */
    int disturbed;              /* it gets a signal in this run */
    /* These members describe the running node. */
    size_t first_version; /* of the edited table, when the node started */
    int has_begun, has_rounds;
    p2p_stored_report last;
    last_model model;
    failed_sites failed;
} site;

struct scenario {
    cluster cluster;
    p2p_random random;
    const char *topology;
    site sites[CLUSTER_MAX];
    site_table tables[CLUSTER_MAX];
    size_t editor, versions; /* one site edits its table */
    site_table edited[VERSIONS_MAX];
    int must_reach; /* nothing has happened that may prevent the tolerance */
    int is_intact;  /* all checkpoints belong to one run of the present tables, or there are none */
};

static const char *
path_in(char path[PATH_BYTES], const site *s, const char *name)
{
    snprintf(path, PATH_BYTES, "%s/%s", s->folder, name);
    return path;
}

/* ---- the operator of a site */

static void
remove_checkpoints(site *s)
{
    cluster_log(&s->scenario->cluster, s->rank, "the operator removes the checkpoints");
    scratch_folder_remove(s->checkpoints);
    mkdir(s->checkpoints, 0700);
}

static p2p_status
edit_table(scenario *self)
{
    char path[PATH_BYTES];
    site_table *table = &self->tables[self->editor];

    table_edit(table, &self->random);
    cluster_log(&self->cluster, self->editor, "the operator edits the table, which then has %zu rows", table->rows);
    self->edited[self->versions++] = *table;
    return table_write(table, path_in(path, &self->sites[self->editor], "rows.csv"));
}

/* The site returns later, or never. */
static p2p_status
send_signal(scenario *self, site *s)
{
    cluster *c = &self->cluster;
    const int kills = below(&self->random, 1) < 0.4;

    s->signal_at = INFINITY;
    if (c->node[s->rank] == NULL)
        return P2P_OK;
    cluster_log(c, s->rank, kills ? "SIGKILL" : "SIGTERM");
    self->is_intact = 0;
    self->must_reach &=
        s->has_rounds && s->last.report.round > 10 && (s->rank > 0 || strcmp(self->topology, "star") != 0);
    if (kills)
        cluster_kill(c, s->rank);
    else
        p2p_node_leave(c->node[s->rank], P2P_LEAVE_TO_REJOIN);
    if (below(&self->random, 1) < 0.7)
        s->start_at = cluster_wake(c, s->rank, cluster_now(c) + between(&self->random, 2, 100));
    if (s->rank != self->editor || below(&self->random, 1) < 0.5)
        return P2P_OK;
    return edit_table(self);
}

/* ---- a node */

static void
on_report(void *user, const p2p_report *report)
{
    site *s = user;

    if (p2p_stored_report_set(&s->last, report) != P2P_OK)
        abort();
    failed_sites_take(&s->failed, report);
}

static void
on_round(void *user, uint32_t round)
{
    site *s = user;

    s->has_rounds = s->has_begun; /* the first call comes before the first round */
    s->has_begun = 1;
    last_model_take(&s->model, p2p_node_solution(s->scenario->cluster.node[s->rank]), P2P_F64, round);
}

static void
on_log(void *user, p2p_log_level level, size_t rank, const char *line)
{
    cluster_on_log(&((site *)user)->scenario->cluster, level, rank, line);
}

static p2p_status
start(scenario *self, site *s)
{
    const p2p_node_config config = { .size = sizeof config,
                                     .swarm = s->swarm,
                                     .rank = s->rank,
                                     .report_every = 10,
                                     .checkpoint = s->checkpoints,
                                     .checkpoint_every = 50,
                                     .resume = P2P_RESUME_IF_ANY,
                                     .on_report = on_report,
                                     .on_log = on_log,
                                     .user = s };
    p2p_status st;

    s->start_at = INFINITY;
    s->first_version = self->versions - 1 - (self->cluster.node[self->editor] != NULL && self->versions > 1);
    s->has_begun = s->has_rounds = 0;
    P2P_TRY(p2p_stored_report_set(&s->last, &(p2p_report){ .statistics = &(p2p_statistics){ 0 } }));
    if (s->disturbed && !isfinite(s->signal_at) && below(&self->random, 1) < 0.3)
        remove_checkpoints(s);
    cluster_log(&self->cluster, s->rank, "start");
    last_model_clear(&s->model);
    failed_sites_clear(&s->failed);
    if ((st = failed_sites_open(&s->failed, self->cluster.count)) != P2P_OK)
        return st;
    st = p2pi_simulator_node(self->cluster.simulator, &self->cluster.node[s->rank], &config,
                             &(p2p_node_details){ .on_round = on_round });
    return st != P2P_OK && !self->is_intact ? P2P_OK : st;
}

/* The model may refer to each version of the edited table that a node has used since this one started. */
static p2p_status
check_model(const scenario *self, const site *s)
{
    p2p_node *node = self->cluster.node[s->rank];
    node_outcome outcome = { .node = node,
                             .swarm = s->swarm,
                             .last = &s->last.report,
                             .failed = &s->failed,
                             .reached = p2p_node_end(node) == P2P_END_TOLERANCE,
                             .estimate = { NAN, 0 } };
    const site_table *tables[CLUSTER_MAX];
    char path[PATH_BYTES];
    p2p_status st;

    node_model_choose(&outcome, &s->model);
    if (outcome.x.data == NULL)
        return p2p_fail(P2P_EPROTO, "it has done a round, and has no model");
    p2p_save save = { 0 };

    if ((st = p2p_save_finish(&save, node_model_save(&outcome, &save, s->folder))) != P2P_OK)
        return st;
    for (size_t i = 0; i < self->cluster.count; i++)
        tables[i] = &self->tables[i];
    for (size_t version = s->first_version; version < self->versions; version++) {
        tables[self->editor] = &self->edited[version];
        if ((st = model_check(path_in(path, s, "model.json"), tables, self->cluster.count)) == P2P_OK)
            break;
    }
    return st;
}

/* After a check, the verdict counts the sites of that check. check_model confirms the model for the sites that it lists. */
static bool
lists_checked_sites(const scenario *self, const site *s)
{
    const p2p_report *r = &s->last.report;

    return r->included + r->missing_count == self->cluster.count && r->verdict->missing == r->missing_count &&
           r->verdict->outcome == (r->missing_count > 0 ? P2P_PARTIAL : P2P_CONVERGED);
}

static p2p_status
finish(scenario *self, site *s, const p2p_event *event)
{
    p2p_status st = P2P_OK;

    cluster_log(&self->cluster, s->rank, "end %d in round %u %s", (int)event->end, event->round, event->message);
    if (event->end == P2P_END_STOPPED && !s->disturbed) /* a site can return too late for the last check */
        st = p2p_fail(P2P_EPROTO, "another site has stopped it");
    else if (event->end != P2P_END_TOLERANCE && self->must_reach && !s->disturbed)
        st = p2p_fail(P2P_EPROTO, "it ends in round %u without the tolerance: %s", event->round, event->message);
    else if (event->end == P2P_END_TOLERANCE && !lists_checked_sites(self, s))
        st = p2p_fail(P2P_EPROTO, "its verdict does not list the %zu sites of its check", s->last.report.included);
    else if (s->has_rounds)
        st = check_model(self, s);
    self->is_intact &= event->end == P2P_END_TOLERANCE;
    cluster_exit(&self->cluster, s->rank);
    return st;
}

static p2p_status
attend(void *user, size_t rank)
{
    scenario *self = user;
    site *s = &self->sites[rank];
    p2p_node *const *node = &self->cluster.node[rank];
    p2p_event event = { .size = sizeof event, .kind = P2P_EVENT_MORE };
    p2p_status st = P2P_OK;

    if (cluster_now(&self->cluster) >= s->start_at && *node == NULL)
        st = start(self, s);
    if (st == P2P_OK && cluster_now(&self->cluster) >= s->signal_at)
        st = send_signal(self, s);
    while (st == P2P_OK && *node != NULL && event.kind != P2P_EVENT_WAIT)
        if ((st = p2p_node_step(*node, &event)) == P2P_OK && event.kind == P2P_EVENT_END)
            st = finish(self, s, &event);
    return st == P2P_OK ? st : p2pi_fail_context(st, "site %zu", rank);
}

/* ---- the runs */

/* A ring stays connected without one site. A star needs its root, which send_signal considers. */
static void
draw_signals(scenario *self)
{
    cluster *c = &self->cluster;

    for (size_t left = (size_t)below(&self->random, 3), given = 0; left > 0; left--, given++) {
        site *s = &self->sites[below(&self->random, 1) < 0.4 ? self->editor
                                                             : (size_t)below(&self->random, (double)c->count)];

        s->disturbed = 1;
        s->signal_at = cluster_wake(c, s->rank, s->start_at + between(&self->random, 0.1, 20));
        self->must_reach &= given == 0 || (c->count > 3 && strcmp(self->topology, "ring") != 0);
    }
}

static p2p_status
run_once(scenario *self, int is_first)
{
    cluster *c = &self->cluster;
    p2p_status st = P2P_OK;

    if (!is_first && below(&self->random, 1) < 0.5) {
        self->is_intact = 0;
        st = edit_table(self);
    }
    if (!self->is_intact && below(&self->random, 1) < 0.3) {
        for (size_t i = 0; i < c->count; i++)
            remove_checkpoints(&self->sites[i]);
        self->is_intact = 1;
    }
    self->must_reach = self->is_intact;
    for (site *s = self->sites; s < self->sites + c->count; s++) {
        s->start_at = cluster_wake(c, s->rank, cluster_now(c) + between(&self->random, 0.01, 30));
        s->signal_at = INFINITY;
        s->disturbed = 0;
    }
    draw_signals(self);
    return st == P2P_OK ? cluster_run(c, attend, self, 3600) : st;
}

static p2p_status
open_site(scenario *self, site *s, const char *const *method, const char *return_timeout)
{
    char path[PATH_BYTES], data[PATH_BYTES + 16];
    const char *const keys[] = { "method",
                                 method[0],
                                 "compressor",
                                 method[1],
                                 "topology",
                                 self->topology,
                                 "problem",
                                 TABLE_PROBLEM,
                                 "data",
                                 data,
                                 "shard",
                                 "own",
                                 "search",
                                 "no",
                                 "rounds",
                                 "20000",
                                 "tolerance",
                                 "1e-9",
                                 "round-timeout",
                                 "2",
                                 "connect-timeout",
                                 "200",
                                 "return-timeout",
                                 return_timeout,
                                 NULL };
    p2p_status st;

    *s = (site){ .scenario = self, .rank = (size_t)(s - self->sites) };
    if ((st = scratch_folder_make(s->folder)) != P2P_OK)
        return st;
    mkdir(path_in(s->checkpoints, s, "saved"), 0700);
    table_draw(&self->tables[s->rank], &self->random);
    /* Each site has unrelated slopes, which can look like other units by chance. */
    snprintf(data, sizeof data, "csv:label=y,differs=y/age/dose/weight:%s", path_in(path, s, "rows.csv"));
    st = table_write(&self->tables[s->rank], path);
    return st == P2P_OK ? cluster_describe(&s->swarm, self->cluster.count, keys) : st;
}

static p2p_status
open_scenario(scenario *self, int verbose)
{
    static const char *const methods[][3] = {
        { "cold", "qinf:bits=4", "ring" },  { "cold", "qinf:bits=2", "complete" },
        { "nids", "identity", "star" },     { "gt", "identity", "ring" },
        { "gd", "identity", "complete" },   { "gd", "identity", "star" },
        { "diana", "qinf:bits=4", "star" }, { "newton-tracking", "identity", "complete" },
    };
    static const char *const return_timeouts[] = { "0", "0", "30", "auto" };
    const char *const *method = PICK(&self->random, methods);
    const char *return_timeout = return_timeouts[(size_t)below(&self->random, 4)];
    p2p_status st = cluster_open(&self->cluster, 3 + (size_t)below(&self->random, CLUSTER_MAX - 2), verbose);

    self->topology = method[2];
    self->editor = (size_t)below(&self->random, (double)self->cluster.count);
    cluster_log(&self->cluster, self->editor, "is the editor of %zu sites with %s, %s, %s, return-timeout %s",
                self->cluster.count, method[0], method[1], method[2], return_timeout);
    for (size_t i = 0; st == P2P_OK && i < self->cluster.count; i++)
        st = open_site(self, &self->sites[i], method, return_timeout);
    self->edited[self->versions++] = self->tables[self->editor];
    self->is_intact = 1;
    return st;
}

p2p_status
table_scenario(uint64_t seed, int verbose)
{
    scenario *self = calloc(1, sizeof *self);
    p2p_status st;

    if (self == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for a scenario");
    self->random = p2p_random_open(seed, 3, 0, P2P_STREAM_CHANNEL);
    st = open_scenario(self, verbose);
    for (size_t run = 0, runs = 1 + (size_t)below(&self->random, RUNS_MAX); st == P2P_OK && run < runs; run++)
        st = run_once(self, run == 0);
    cluster_close(&self->cluster);
    for (site *s = self->sites; s < self->sites + CLUSTER_MAX; s++) {
        p2p_stored_report_clear(&s->last);
        last_model_clear(&s->model);
        failed_sites_clear(&s->failed);
        p2p_swarm_destroy(&s->swarm);
        scratch_folder_remove(s->folder);
    }
    free(self);
    return st;
}
