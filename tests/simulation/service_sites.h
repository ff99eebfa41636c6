/*
 * The sites of a service, each with a table and a state folder. The solver of site_tables.h confirms each model that a
 * site publishes. A wrong model, or a member that ends, fails the next function that runs the clock.
 */
#ifndef SERVICE_SITES_H
#define SERVICE_SITES_H

#include "cluster.h"
#include "core/transport/sim/sim_network.h"
#include "scratch_folder.h"
#include "site_tables.h"

#include <p2popt/internal/node_details.h>

enum { SEATS = CLUSTER_MAX, TABLES_KEPT = 4, PARAMETERS_MAX = 16, SERVICE_PATH = FOLDER_MAX + 32 };

typedef struct service service;

typedef struct {
    service *service;
    site_table table;             /* for its next start */
    site_table read[TABLES_KEPT]; /* at its last starts, the newest first. A check may outlast a restart */
    p2p_swarm *swarm;
    p2p_data *tested; /* from p2p_node_check_successor, or NULL */
    bool keeps_file;  /* the test writes the file itself */
    int side;         /* of a partition */
    size_t models;    /* that it has published */
    const p2p_data *shards[SEATS];
    p2p_verdict_record verdict; /* of the last one, like the next members */
    uint32_t round;
    size_t dim;
    double x[PARAMETERS_MAX];
} service_site;

struct service {
    cluster cluster;
    p2pi_sim *network;
    p2p_random random;
    const char *const *keys; /* additional settings, as alternating names and values */
    size_t founders;
    bool allows_missing;
    bool tests_reloads; /* false: the sites confirm all differences, because table_draw gives unrelated tables */
    bool skips_solver;  /* a site reads more than TABLES_KEPT tables during a check */
    bool compares_rows; /* with those that a model lists. A count does not pass a site that is absent */
    size_t restarts;    /* within a process */
    size_t quarantines;
    size_t unwanted;  /* a seat that node 0 empties in its next on_model; 0: none */
    bool has_stalled; /* according to a verdict */
    p2p_identity admitter;
    p2p_swarm *signer; /* the configuration with all peer records */
    char folder[FOLDER_MAX];
    char failure[400];
    service_site sites[SEATS];
};

/** Set `random`, `keys` and `founders` first. No site starts. Close the service also after a failure. */
p2p_status service_open(service *self, int verbose);
void service_close(service *self);
const char *service_table_path(const service *self, size_t rank, char path[SERVICE_PATH]);
const char *service_state_path(const service *self, size_t rank, char path[SERVICE_PATH]);

/** Give a site that does not run further data options, each after a comma. */
p2p_status service_configure(service *self, size_t rank, const char *options);
/** Returns true for a member whose node runs. */
bool service_has(const service *self, size_t rank);
/** Start the members of this set of bits that do not run. */
p2p_status service_start(service *self, unsigned ranks);
/** Kill the nodes of this set. A site keeps its cards unless it is in the set `forgetful`. */
p2p_status service_kill(service *self, unsigned ranks, unsigned forgetful);
/** Separate this set from the other sites. 0: heal the network. */
void service_split(service *self, unsigned ranks);
/** Node 0 must run for these two. The new member does not start. */
p2p_status service_add(service *self, size_t *seat);
p2p_status service_remove(service *self, size_t seat);

p2p_status service_run(service *self, double seconds);
/** Returns true if the last model of each running member is the optimum of these members. */
bool service_has_optimum(const service *self);
/** Run until they have published it again, for at most this time. */
p2p_status service_reach_optimum(service *self, double seconds);

#endif
