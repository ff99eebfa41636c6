/* The input of p2popt tune: the goal, the problem and the network for which the fastest settings are sought. */
#ifndef TUNE_REQUEST_H
#define TUNE_REQUEST_H

#include "common/command.h"

typedef enum { GOAL_NONE, GOAL_GAP, GOAL_LOSS, GOAL_ACCURACY, GOAL_TOLERANCE } goal_kind;

enum { NAMED_MAX = 32 };

/** Borrowed specs from the command line. */
typedef struct {
    const char *spec[NAMED_MAX];
    size_t count;
} named_specs;

typedef struct {
    p2p_swarm *swarm; /* all settings except method and compressor. The caller destroys it */
    size_t nodes;     /* 0: the topology or the partitioning determines the number */
    named_specs methods, compressors;
    const char *optimum, *byzantine;
    goal_kind goal;
    double target;
    bool by_bits;
    double seconds; /* limits of one search */
    size_t trials;
    char transport[P2P_TEXT_MAX]; /* spec of the simulator */
    bool faults;                  /* nodes or messages fail in this network */
    p2p_text own_shard;           /* the shard spec if it is `own`, which the trials replace; otherwise "" */
} tune_request;

#endif
