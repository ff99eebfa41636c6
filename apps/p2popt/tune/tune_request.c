#include "tune/tune_request.h"

#include "common/swarm_arguments.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

p2p_status
tune_request_open(tune_request *self, const command *cmd)
{
    p2p_status st;

    *self = (tune_request){ .command = cmd, .optimum = "auto", .seconds = 45, .trials = 1000 };
    st = p2p_swarm_new(&self->swarm);
    return st == P2P_OK ? p2p_swarm_set(self->swarm, "rounds", "50000") : st;
}

void
tune_request_links(tune_request *self, double bandwidth, double latency)
{
    snprintf(self->transport, sizeof self->transport, "sim:latency=%g,line=%g,cpu=1", latency, bandwidth);
}

/* key: "method" or "compressor". */
static void
add_spec(tune_request *self, const char *key, const char *spec)
{
    named_specs *list = strcmp(key, "method") == 0 ? &self->methods : &self->compressors;
    p2p_swarm *check;
    p2p_status st;

    if (strcmp(spec, "auto") == 0)
        return;
    if (list->count == NAMED_MAX)
        exit(command_usage_error(self->command, "--%s %s: expected at most %d %ss", key, spec, NAMED_MAX, key));
    if ((st = p2p_swarm_new(&check)) == P2P_OK)
        st = p2p_swarm_set(check, key, spec);
    p2p_swarm_destroy(&check);
    if (st != P2P_OK)
        exit(command_usage_error(self->command, "--%s %s: %s", key, spec, p2p_last_error()));
    list->spec[list->count++] = spec;
}

static void
set_goal(tune_request *self, goal_kind goal, double target)
{
    if (self->goal != GOAL_NONE && self->goal != goal)
        exit(command_usage_error(self->command,
                                 "two goals: expected one of --gap, --tolerance, --loss and --accuracy"));
    self->goal = goal;
    self->target = target;
}

static void
take_key(tune_request *self, int opt, const char *argument)
{
    const char *key = swarm_arguments_key(opt);

    if (strcmp(key, "tolerance") == 0)
        set_goal(self, GOAL_TOLERANCE, command_number(self->command, key, argument, 1e-300, 1e300));
    if (strcmp(key, "method") == 0 || strcmp(key, "compressor") == 0)
        add_spec(self, key, argument);
    else
        swarm_arguments_take(self->command, self->swarm, opt, argument);
}

void
tune_request_take(tune_request *self, int opt, const char *argument)
{
    const command *cmd = self->command;

    if (opt == OPTION_GAP)
        set_goal(self, GOAL_GAP, command_number(cmd, "gap", argument, 1e-300, 1e300));
    else if (opt == OPTION_LOSS)
        set_goal(self, GOAL_LOSS, command_number(cmd, "loss", argument, -1e300, 1e300));
    else if (opt == OPTION_ACCURACY)
        set_goal(self, GOAL_ACCURACY, command_number(cmd, "accuracy", argument, 0, 1));
    else if (opt == OPTION_SECONDS)
        self->seconds = command_quantity(cmd, "seconds", P2P_TIME, argument, 0.01, 14 * 86400);
    else if (opt == OPTION_TRIALS)
        self->trials = (size_t)command_integer(cmd, "trials", argument, 1, 10000);
    else if (opt == OPTION_OPTIMUM)
        self->optimum = argument;
    else if (opt == OPTION_BYZANTINE)
        self->byzantine = argument;
    else if (opt == OPTION_MINIMISE)
        self->by_bits = command_choice(cmd, opt, argument) == 1;
    else
        take_key(self, opt, argument);
}
