/* The class of a problem and the layout of its variables, which all ways of defining a problem share. */
#ifndef P2POPT_LAYER_H
#define P2POPT_LAYER_H

#include <stddef.h>

/** The class of a problem. */
typedef enum {
    P2P_MINIMISATION, /* minimise the mean of the nodes' objectives f_i */
    /**
     * Find x in the feasible set with F(x)'(y - x) >= 0 for all feasible y, where F is the mean of the nodes'
     * monotone operators F_i. This covers saddle points, equilibria and monotone equations; see p2popt-vi(7).
     */
    P2P_VARIATIONAL_INEQUALITY
} p2p_problem_kind;

/**
 * A named block of the parameter vector, such as a weight matrix or one player's strategy. It holds rows x cols
 * entries in row-major order, starting at index `offset`. Use cols = 1 for a vector. A problem's layers must be
 * non-empty and follow each other without gaps from offset 0. This struct never changes.
 */
typedef struct {
    const char *name; /* required */
    size_t rows, cols, offset;
    unsigned flags; /* P2P_LAYER_* flags */
} p2p_layer;
/** Flags for the `flags` member of p2p_layer. */
enum {
    P2P_LAYER_DECAY = 1,    /* weight decay and regularisation apply */
    P2P_LAYER_MAXIMISE = 2, /* belongs to the maximising player, so its operator is the negative gradient */
    P2P_LAYER_F16 = 4,      /* the application stores it as float16, so compressors send its entries in that format */
    P2P_LAYER_BF16 = 8      /* the same for bfloat16 */
};

#endif
