#include "study_cluster.h"

#include "core/base/text.h"
#include "core/node/stepping.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

p2p_status
study_cluster_open(study_cluster *self, size_t count, size_t rows, p2p_random *random, int verbose)
{
    p2p_status st;
    char *folder;

    *self = (study_cluster){ 0 };
    if ((st = cluster_open(&self->cluster, count, verbose)) != P2P_OK ||
        (st = scratch_folder_make(self->folder)) != P2P_OK)
        return st;
    if ((folder = realpath(self->folder, NULL)) == NULL || setenv("XDG_STATE_HOME", folder, 1) != 0)
        st = p2p_fail(P2P_EIO, "%s has no absolute path", self->folder);
    free(folder);
    for (size_t rank = 0; rank < count && st == P2P_OK; rank++) {
        study_site *s = &self->of[rank];

        do
            table_draw(&s->table, random);
        while (s->table.rows < rows);
        s->table.rows = rows;
        snprintf(s->path, sizeof s->path, "%s/%zu.csv", self->folder, rank);
        st = table_write(&s->table, s->path);
    }
    return st;
}

static void
forget_start(study_site *s)
{
    free(s->results);
    s->results = NULL;
    s->results_at = NAN;
    s->ended_at = NAN;
    s->error = (p2p_error){ P2P_OK, "" };
    s->log[0] = '\0';
}

/* The next node of the site does not know the earlier runs. */
static void
end_process(study_cluster *self, size_t rank)
{
    uint32_t *finished_runs = self->cluster.node[rank]->finished_runs;

    p2p_study_node_destroy(&self->of[rank].node);
    *finished_runs = 0;
    self->cluster.node[rank] = NULL;
    self->of[rank].ended_at = cluster_now(&self->cluster);
}

static void
close_network(study_cluster *self)
{
    self->fate = NULL;
    for (size_t rank = 0; rank < self->cluster.count; rank++) {
        if (self->of[rank].node != NULL)
            end_process(self, rank);
        forget_start(&self->of[rank]);
    }
    cluster_close(&self->cluster);
}

void
study_cluster_close(study_cluster *self)
{
    close_network(self);
    for (size_t rank = 0; rank < self->cluster.count; rank++)
        p2p_swarm_destroy(&self->of[rank].swarm);
    scratch_folder_remove(self->folder);
}

p2p_status
study_cluster_reset(study_cluster *self)
{
    close_network(self);
    return cluster_open(&self->cluster, self->cluster.count, self->cluster.verbose);
}

p2p_status
study_cluster_describe(study_cluster *self, size_t rank, const char *text, const char *const *keys)
{
    p2p_status st = P2P_OK;

    for (size_t k = 0; k < self->cluster.count && st == P2P_OK; k++) {
        study_site *s = &self->of[k];

        if (rank != SIZE_MAX && rank != k)
            continue;
        p2p_swarm_destroy(&s->swarm);
        if ((st = cluster_describe(&s->swarm, self->cluster.count, keys)) == P2P_OK &&
            (st = p2p_swarm_set(s->swarm, "data", s->path)) == P2P_OK)
            st = p2p_swarm_set_study(s->swarm, "study", text);
    }
    return st;
}

/* ---- a site */

static void
on_log(void *user, int level, size_t rank, const char *line)
{
    study_cluster *self = user;

    p2pi_text_append(self->of[rank].log, SITE_LOG_BYTES, "%.2f %s\n", cluster_now(&self->cluster), line);
    cluster_on_log(&self->cluster, level, rank, line);
}

static p2p_status
keep_error(study_cluster *self, size_t rank, p2p_status status)
{
    p2p_error *error = &self->of[rank].error;

    if (status == P2P_OK)
        return status;
    error->status = status;
    snprintf(error->text, sizeof error->text, "%s", p2p_last_error());
    on_log(self, 0, rank, error->text);
    return status;
}

static int
pass_fate(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    const study_cluster *self = user;

    return self->fate != NULL ? self->fate(self->user, from, to, packet, delay) : 1;
}

p2p_status
study_cluster_start(study_cluster *self, size_t rank)
{
    static const p2p_table_config table = {
        .size = sizeof table, .limits = "rows=1", .allow_unmasked = 1, .accept_findings = 1
    };
    study_site *s = &self->of[rank];
    const p2p_node_config config = {
        .size = sizeof config, .swarm = s->swarm, .rank = rank, .on_log = on_log, .user = self, .table = &table
    };
    const p2p_status st = p2p_study_node_new(&s->node, &config, self->cluster.simulator);

    forget_start(s);
    if (keep_error(self, rank, st) != P2P_OK)
        return st;
    self->cluster.node[rank] = p2p_study_node_base(s->node);
    p2pi_sim_set_fate(self->cluster.node[rank]->driver.simulated.network, pass_fate, self);
    return P2P_OK;
}

void
study_cluster_attend(study_cluster *self, size_t rank)
{
    study_site *s = &self->of[rank];
    p2p_study_event event = P2P_STUDY_RESULTS;

    while (s->node != NULL && event != P2P_STUDY_WAITS) {
        keep_error(self, rank, p2p_study_node_wait(s->node, &event));
        if (event == P2P_STUDY_RESULTS) {
            keep_error(self, rank, p2p_study_json(p2p_study_node_results(s->node), &s->results));
            s->results_at = cluster_now(&self->cluster);
        } else if (event == P2P_STUDY_END)
            end_process(self, rank);
    }
}

/* A partition swallows the last messages of the node. Then its neighbours lose their connections. */
void
study_cluster_kill(study_cluster *self, size_t rank)
{
    p2pi_sim *network = self->cluster.node[rank]->driver.simulated.network;

    p2pi_sim_side(network, (uint32_t)rank, 1);
    end_process(self, rank);
    p2pi_sim_leave(network, (uint32_t)rank);
    p2pi_sim_side(network, (uint32_t)rank, 0);
}
