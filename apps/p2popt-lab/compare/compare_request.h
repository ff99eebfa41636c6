/* Parses the command line of p2popt-lab compare. */
#ifndef COMPARE_REQUEST_H
#define COMPARE_REQUEST_H

#include "common/command.h"
#include "trial/contest.h"

enum { COMPARE_METHODS_MAX = CONTESTANTS_MAX - 1, COMPARE_OPTIONS_MAX = 100 };

/** A method with the options that follow it. NULL: not given. */
typedef struct {
    const char *spec, *compressor, *aggregator, *label;
} compare_method;

/** An option that all runs get. */
typedef struct {
    const char *name; /* without the dashes. NULL: the value is the operand FILE */
    const char *value;
} compare_option;

/** The texts belong to argv. */
typedef struct {
    compare_method methods[COMPARE_METHODS_MAX];
    compare_option options[COMPARE_OPTIONS_MAX];
    size_t method_count, option_count;
    unsigned long rounds;
    const char *measure, *output; /* may be NULL */
    p2p_comparison_config config;
    size_t jobs;
    bool json;
} compare_request;

extern const command_option compare_options[];

/** Parse the arguments, using the swarm to validate the settings. Exits on a usage error. */
void compare_request_read(compare_request *self, const command *cmd, p2p_swarm *swarm, int argc, char **argv);

/** Returns the value of an option, or NULL. */
const char *compare_request_get(const compare_request *self, const char *name);

#endif
