/* Sites that run a study on the virtual clock. Their tables and records are in a temporary folder. */
#ifndef STUDY_CLUSTER_H
#define STUDY_CLUSTER_H

#include "cluster.h"
#include "core/transport/sim/sim_network.h"
#include "scratch_folder.h"
#include "site_tables.h"

#include <p2popt/unstable/study.h>
#include <stdbool.h>

#define NOISY_STUDY                                                                                                  \
    "columns: {age: {}, dose: {}, weight: {}, y: {}}\n"                                                              \
    "table1: all\n"                                                                                                  \
    "models: {main: {formula: 'linear(y) ~ age + dose + weight', errors: robust}}\n"
#define EXACT_STUDY NOISY_STUDY "sums: exact\n"

enum { SITE_LOG_BYTES = 1 << 13 };

typedef struct {
    site_table table;
    char path[FOLDER_MAX + 32];
    p2p_swarm *swarm;
    p2p_study_node *node; /* NULL: the site does not run */

    /* of its last start */
    char *results;               /* study.json; NULL: none */
    double results_at, ended_at; /* NaN: not yet */
    p2p_error error;
    char log[SITE_LOG_BYTES];
} study_site;

typedef struct {
    cluster cluster;
    char folder[FOLDER_MAX];
    study_site of[CLUSTER_MAX];
    p2pi_sim_fate *fate; /* of each packet; NULL: it arrives */
    void *user;
} study_cluster;

/** Draw and write a table of `rows` rows for each site. Close the cluster also after a failure. */
p2p_status study_cluster_open(study_cluster *self, size_t count, size_t rows, p2p_random *random, int verbose);
void study_cluster_close(study_cluster *self);
/** Give one site, or all with SIZE_MAX, a study. `keys` is as for cluster_describe. */
p2p_status study_cluster_describe(study_cluster *self, size_t rank, const char *text, const char *const *keys);
/** Begin a new network at time 0, and keep the tables and the records. */
p2p_status study_cluster_reset(study_cluster *self);

/** Start a site, whose operator agrees to everything. A failure is also stored as its error. */
p2p_status study_cluster_start(study_cluster *self, size_t rank);
/** Let a site do all work that is due. */
void study_cluster_attend(study_cluster *self, size_t rank);
/** End a site as SIGKILL would. */
void study_cluster_kill(study_cluster *self, size_t rank);

#endif
