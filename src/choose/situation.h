/* The situation of a swarm: the properties that decide its method. */
#ifndef P2PI_SITUATION_H
#define P2PI_SITUATION_H

#include <p2popt/choice.h>

enum {
    /* The problem. */
    P2PI_IF_AVERAGE = 1 << 0,
    P2PI_IF_GAME = 1 << 1,
    P2PI_IF_NETWORK = 1 << 2,   /* a neural network */
    P2PI_IF_CONVEX = 1 << 3,    /* and it has a Hessian */
    P2PI_IF_PIECEWISE = 1 << 4, /* its Hessian jumps, so full Newton updates can overshoot */
    P2PI_IF_PROX = 1 << 5,      /* it has a set or a 1-norm */
    P2PI_IF_SMALL = 1 << 6,     /* at most 200 parameters */
    P2PI_IF_EASY = 1 << 7,      /* mu is known, and L / mu is below 100 */
    P2PI_IF_HARD = 1 << 8,      /* mu is known, and L / mu is at least 100 */
    P2PI_IF_UNLIKE = 1 << 9,    /* the shards may have different distributions */
    P2PI_IF_PROGRAM = 1 << 10,  /* a program may replace it */

    /* The graph. If the topology is free, it is both complete and a star. */
    P2PI_IF_COMPLETE = 1 << 11,
    P2PI_IF_STAR = 1 << 12,
    P2PI_IF_ROOT = 1 << 13,     /* complete, or a star */
    P2PI_IF_CHANGING = 1 << 14, /* the edges change with the round, or are directed */
    P2PI_IF_PUSH = 1 << 15,     /* only the columns of W sum to 1 */
    P2PI_IF_MANY = 1 << 16,     /* more than 64 nodes */

    /* The links. */
    P2PI_IF_SLOW = 1 << 17, /* below 1 Mbit/s */
    P2PI_IF_FAST = 1 << 18, /* at least 100 Mbit/s, and at most 2 ms */
    P2PI_IF_FAULTS = 1 << 19,

    /* Other settings of the user. */
    P2PI_IF_BATCH = 1 << 20,
    P2PI_IF_ROBUST = 1 << 21,
    P2PI_IF_CHANNEL = 1 << 22,
    P2PI_IF_LOSSY = 1 << 23,    /* the compressor is given, and is not identity */
    P2PI_IF_IDENTITY = 1 << 24, /* the compressor is given, and is identity */
    P2PI_IF_UNBIASED = 1 << 25, /* the compressor is unbiased */
    P2PI_IF_RANGE = 1 << 26,    /* the compressor needs a range from the method */
    P2PI_IF_VECTORS = 1 << 27,  /* a setting suits only the gossip of vectors, such as parts or a coarse compressor */
    P2PI_IF_PROFILE = 1 << 28   /* the run must send one vector in each round, for a traffic profile */
};

typedef struct {
    p2p_choice choice; /* of the caller, with all members of this version */
    unsigned flags;
    size_t dim;           /* 0: the problem cannot be opened. The nodes report that error */
    int data_are_missing; /* a small model is assumed */
} p2pi_situation;

/** Check the inputs of a caller, and find the flags. Returns the errors of p2p_swarm_choose. */
p2p_status p2pi_situation_find(p2pi_situation *out, const p2p_swarm *swarm, const p2p_choice *choice);

/** Returns 1 if the situation has all flags of `all`, and no flag of `none`. */
int p2pi_situation_matches(const p2pi_situation *self, unsigned all, unsigned none);
/** Returns 1 if this key of the swarm must keep its value. */
int p2pi_situation_is_given(const p2pi_situation *self, const char *key);
int p2pi_situation_topology_is_free(const p2pi_situation *self);

#endif
