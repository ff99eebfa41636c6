/*
 * Filters observe or modify the vectors that a node sends, between the method and the compressor. Typical uses are
 * adding noise for privacy, simulating attacks and recording traffic.
 *
 * Filters do not see P2P_COLLECTIVE_NUMBER values, bases, the initial model, means, kept data, or the state sent to a
 * rejoining node. They cannot be combined with `straggler-timeout`. P2P_FILTER_SELF is required with methods that use
 * P2P_COLLECTIVE_SUMMED, and for a `change` callback at the root of a P2P_COLLECTIVE_EACH collective.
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
    P2P_FILTER_EACH = 1,  /* call `change` once per neighbour; incompatible with P2P_FILTER_SELF */
    P2P_FILTER_HEARS = 2, /* also pass the neighbours' vectors to `observe`, at the end of each stage */
    /**
     * The sender also uses the modified vector, so that both ends of an edge compute with the same values, as added
     * noise requires. Without this flag, only the neighbours see the modification.
     */
    P2P_FILTER_SELF = 4
};

/** A vector in transit. The struct and its data are valid only during the callback. */
typedef struct {
    size_t size;       /* sizeof(p2p_passing) */
    uint32_t node;     /* rank of the sender */
    uint32_t receiver; /* rank of the receiver with P2P_FILTER_EACH, otherwise P2P_NODE_SHARED */
    uint32_t round;
    uint32_t hop;  /* 0-based index of the message exchange within this round */
    uint32_t kind; /* identifies the collective and the chunk; the same on all nodes and in all rounds */
    p2p_view x;
} p2p_passing;

/**
 * The callbacks of a filter, each of which may be NULL. They run during rounds, on the thread that steps the node.
 */
typedef struct {
    size_t size;      /* sizeof(p2p_filter) */
    const char *name; /* for error messages; may be NULL */
    unsigned flags;
    void *user;
    /**
     * Modify `out`, a copy of what->x, and return 1, or return 0 to send what->x unchanged. All entries must stay
     * finite.
     */
    int (*change)(void *user, const p2p_passing *what, p2p_vec out);
    /** Inspect an outgoing vector: after `change` with P2P_FILTER_SELF, and before it otherwise. */
    void (*observe)(void *user, const p2p_passing *what);
    /**
     * Called once `observe` has seen all of this node's vectors for a hop. Return 1 to release the messages, or 0 to
     * hold them back, in which case the node does other work and asks again. Without P2P_FILTER_SELF, `change` is not
     * called until this function has returned 1.
     */
    int (*ready)(void *user, uint32_t round, uint32_t hop);
} p2p_filter;

#ifdef __cplusplus
}
#endif
#endif
