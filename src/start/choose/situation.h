/*
 * Summarises a swarm for method selection: flags that filter the candidates, and the numbers needed to estimate the
 * round duration.
 */
#ifndef P2PI_SITUATION_H
#define P2PI_SITUATION_H

#include <p2popt/internal/choice.h>
#include <p2popt/internal/topology_details.h>

enum {
    /* Requirements. A candidate must accept every one that is set. */
    P2PI_IF_AVERAGE = 1 << 0,
    P2PI_IF_VI = 1 << 1,
    P2PI_IF_NEURAL_NETWORK = 1 << 2, /* a neural network */
    P2PI_IF_PROX = 1 << 3,           /* the problem has a set or a 1-norm */
    P2PI_IF_NOISE = 1 << 4,          /* minibatches, or the application may replace the problem */
    P2PI_IF_CHANGING = 1 << 5,       /* the edges change with the round, or are directed */
    P2PI_IF_PUSH = 1 << 6,           /* only the columns of W sum to 1 */
    P2PI_IF_CHANNEL = 1 << 7,
    P2PI_IF_ROBUST = 1 << 8,
    P2PI_IF_SERVER = 1 << 9,    /* only the root of a given star has enough vectors for the robust aggregator */
    P2PI_IF_LOSSY = 1 << 10,    /* the compressor is given, and is not identity */
    P2PI_IF_COARSE = 1 << 11,   /* it does not suit acold */
    P2PI_IF_RANGE = 1 << 12,    /* it needs a range from the method */
    P2PI_IF_PROFILE = 1 << 13,  /* the run must send one vector in each round, for a traffic profile */
    P2PI_IF_PACED = 1 << 30,    /* `round-duration` is not 0 */
    P2PI_IF_SKIPPING = 1 << 29, /* `straggler-timeout` is not none */
    P2PI_REQUIREMENTS = ((1 << 14) - 1) | P2PI_IF_PACED | P2PI_IF_SKIPPING,

    /* Properties. A candidate may need them. */
    P2PI_IF_CONVEX = 1 << 14,
    P2PI_IF_STRONG = 1 << 15,       /* the nodes know mu */
    P2PI_IF_HESSIAN = 1 << 16,      /* the problem has small Hessians, and the compressor suits them */
    P2PI_IF_SMOOTH = 1 << 17,       /* they do not jump, so full Newton updates do not overshoot */
    P2PI_IF_TRAINS = 1 << 18,       /* the run has minibatches, and p2pi_plan_trains */
    P2PI_IF_ROOT = 1 << 19,         /* the graph is complete or a star, or it is not given */
    P2PI_IF_RELIABLE = 1 << 20,     /* no failures are announced */
    P2PI_IF_WHOLE = 1 << 21,        /* no setting divides the vectors */
    P2PI_IF_UNBIASED = 1 << 22,     /* the compressor is given, and is unbiased */
    P2PI_IF_USER_PROBLEM = 1 << 23, /* the configuration names no data set */
    P2PI_IF_TREE = 1 << 26,         /* a method on a spanning tree can run, so it is worth a trial */
    P2PI_IF_DOUBLE = 1 << 27,       /* `dtype` is f64 */
    P2PI_IF_FINITE = 1 << 28        /* not in continuous mode, so a method may end the run */
};

enum { P2PI_NETWORK_BATCH = 16 /* rows, unless the batch is given */ };

typedef struct {
    p2p_choice choice; /* of the caller, with all members of this version */
    unsigned flags;
    unsigned facts;      /* for core/swarm/run_plan.h */
    double dim, samples; /* samples: of one gradient */
    double row_entries;  /* of x that the gradient of one sample uses */
    double entry;        /* bytes of an uncompressed entry */
    bool is_encrypted;
    bool has_unrelated_operators;
    p2p_sim_links links; /* bandwidth and line are INFINITY if they have no limit */
    double known_line;   /* bandwidth that real nodes would assume, who know nothing of the simulated links */
    bool assumes_links;  /* the user has not described them */
} p2pi_situation;

/**
 * Check the inputs of a caller, and describe the situation. It borrows from the swarm. Errors of p2p_swarm_choose.
 */
p2p_status p2pi_situation_find(p2pi_situation *out, const p2p_swarm *swarm, const p2p_choice *choice);

/** Returns true if this setting must keep its value. */
bool p2pi_situation_is_given(const p2pi_situation *self, const char *setting);
bool p2pi_situation_topology_is_free(const p2pi_situation *self);
/** Returns the size of the graph, which includes the empty seats. */
size_t p2pi_situation_size(const p2pi_situation *self, const p2p_swarm *swarm);

#endif
