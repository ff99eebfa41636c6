/*
 * Runs p2popt node under a launcher such as srun or mpirun: settings given as options, per-rank paths, and start-up.
 */
#ifndef NODE_LAUNCH_H
#define NODE_LAUNCH_H

#include "common/method_choice.h"
#include "common/short_form.h"

/** Zero it first. */
typedef struct {
    command command;    /* p2popt node with the options of this module */
    p2p_swarm *swarm;   /* holds the settings given as options; NULL after start-up */
    const char *option; /* the name of the first of these options; NULL: none is given */
    p2p_launcher launcher;
    p2p_launch place; /* filled in during start-up */

    /* private */
    short_form table;
    method_choice choice;
    p2p_text data, own_data; /* FILE or --data: as given, and with the rank */
    int argc;
    char **argv;
    char paths[5][4096];
    size_t path_count;
} node_launch;

/** Make the command with all options. An error ends the process. */
void node_launch_open(node_launch *self, const command *node);
void node_launch_close(node_launch *self);

/** Returns true if the option belongs to this module. A wrong argument is a usage error, and exits. */
bool node_launch_take(node_launch *self, int opt, const char *argument);

/**
 * Call this after the options, for a node without a key and a rank. It finds the launcher. An error ends the process.
 *
 * @param swarm_file the argument of --swarm, or NULL.
 */
void node_launch_find(node_launch *self, const char *swarm_file, int argc, char **argv);

/** Returns the path with the rank in place of {rank}. The path may be NULL. */
const char *node_launch_path(node_launch *self, const char *path);

/**
 * Meet the other ranks. The caller gets the configuration with all nodes, also after a failure.
 *
 * @param output is set to the folder of the short form if it is NULL.
 * @return as p2p_swarm_bootstrap.
 */
p2p_status node_launch_start(node_launch *self, p2p_swarm **swarm, const char **output);

/** After node_launch_start, give the socket and the key pair to a config that has its swarm. */
void node_launch_place(const node_launch *self, p2p_node_config *config);

#endif
