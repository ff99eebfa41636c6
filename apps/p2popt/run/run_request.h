/* Parses the command line of p2popt run. */
#ifndef RUN_REQUEST_H
#define RUN_REQUEST_H

#include "common/method_choice.h"
#include "common/saving_arguments.h"
#include "common/short_form.h"
#include "run/planned_kill.h"
#include "web/web_page.h"

typedef struct {
    const command *command;
    size_t nodes; /* 0: the topology or the data decide */
    const char *transport, *output, *optimum, *log_level, *tuned, *profile;
    const char *byzantine; /* NULL: all nodes are honest */
    bool json, quiet, allow_missing;
    p2p_log_level level; /* number of log_level */
    bool spare;          /* the run may report less often than the default */
    saving_arguments saving;
    planned_kill kill;
    short_form table;
    method_choice choice;
} run_request;

/** The options without those that swarm_arguments_join adds. */
extern const command_option run_options[];

/**
 * Apply the settings to the swarm and --web to the page. Exits on a usage error, or if an earlier result would be
 * overwritten.
 */
void run_request_read(run_request *self, const command *cmd, p2p_swarm *swarm, web_page *page, int argc, char **argv);

/** Returns true if the transport runs each node in its own process. */
bool run_has_processes(const run_request *self);

#endif
