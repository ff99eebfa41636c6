/*
 * A filter sees and changes the vectors that a node sends. It runs after the method and before the compressor.
 * Examples are noise for privacy, attacks for tests, and a recorder.
 *
 * Filters do not see P2P_NUMBER, a basis, the first model, means, kept data, or the state for a node that rejoins.
 * The swarm key `straggler-timeout` refuses all filters. Methods with P2P_SUMMED accept only P2P_FILTER_SELF.
 * At the root of P2P_EACH, `change` needs this flag, too.
 */
#ifndef P2POPT_FILTER_H
#define P2POPT_FILTER_H

#include <p2popt/vector.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

enum {
    P2P_FILTER_EACH = 1,  /* `change` is called for each neighbour; not with P2P_FILTER_SELF */
    P2P_FILTER_HEARS = 2, /* `observe` also gets the vectors of the neighbours, at the end of each stage */
    /**
     * The node itself uses the changed vector too, so both ends of an edge compute with equal vectors. Noise needs
     * this. Without the flag, only the neighbours get the changed vector.
     */
    P2P_FILTER_SELF = 4
};

/** A vector on its way. It is valid during the call. */
typedef struct {
    size_t size;       /* sizeof(p2p_passing) */
    uint32_t node;     /* sender */
    uint32_t receiver; /* with P2P_FILTER_EACH; else P2P_NODE_SHARED */
    uint32_t round;
    uint32_t hop;  /* number of the transfer of messages in this round, from 0 */
    uint32_t kind; /* identifies the collective and the part of the vector; equal at all nodes and in all rounds */
    p2p_view x;
} p2p_passing;

/** Each function may be NULL. The thread that steps the node calls them, during rounds. */
typedef struct {
    size_t size;      /* sizeof(p2p_filter) */
    const char *name; /* for error messages; may be NULL */
    unsigned flags;
    void *user;
    /** Change `out`, a copy of what->x, and return 1. Return 0 to send what->x. All entries must stay finite. */
    int (*change)(void *user, const p2p_passing *what, p2p_vec out);
    /** Read a vector that this node encodes. With P2P_FILTER_SELF it is changed already, else not yet. */
    void (*observe)(void *user, const p2p_passing *what);
    /**
     * Called when `observe` has seen all vectors of this node in a hop. Return 0 to hold the messages back: the node
     * does other work and calls again. Without P2P_FILTER_SELF, `change` is called after this function has returned 1.
     */
    int (*ready)(void *user, uint32_t round, uint32_t hop);
} p2p_filter;

#ifdef __cplusplus
}
#endif
#endif
