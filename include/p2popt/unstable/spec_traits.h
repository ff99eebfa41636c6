/*
 * Parsed specs and their traits. A spec can be spelt in many ways, so test its traits instead of comparing strings.
 */
#ifndef P2POPT_SPEC_TRAITS_H
#define P2POPT_SPEC_TRAITS_H

#include <p2popt/compressor.h>
#include <p2popt/option.h>
#include <p2popt/swarm.h>
#include <p2popt/topology.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Bit flags for p2p_spec.traits. Each applies only to the families named in its comment. */
enum {
    P2P_SPEC_COMPRESSES = 1 << 0,    /* compressor: neither identity nor auto */
    P2P_SPEC_ROBUST = 1 << 1,        /* aggregator: anything but the plain mean */
    P2P_SPEC_NOISY = 1 << 2,         /* channel: adds noise */
    P2P_SPEC_COMPLETE = 1 << 3,      /* topology: a complete graph for any number of nodes */
    P2P_SPEC_FILE = 1 << 4,          /* topology, mixing: read from a user-supplied file */
    P2P_SPEC_SETS_WEIGHTS = 1 << 5,  /* mixing: anything but auto */
    P2P_SPEC_NEEDS_DATA = 1 << 6,    /* shard: not the default, so it requires a data set */
    P2P_SPEC_OWN_TABLES = 1 << 7,    /* shard: each node has its own file */
    P2P_SPEC_BY_COLUMN = 1 << 8,     /* shard: a column determines the number of nodes */
    P2P_SPEC_INDICES = 1 << 9,       /* problem: the features are indices, which must not be scaled */
    P2P_SPEC_DRAWS = 1 << 10,        /* shard: random, depending on the `seed` option */
    P2P_SPEC_HOLDS_OUT = 1 << 11,    /* shard: holds out rows for validation */
    P2P_SPEC_SCALES = 1 << 12,       /* method: adapts its step size and supports column scaling */
    P2P_SPEC_VALUES = 1 << 13,       /* problem: the data are a matrix rather than labelled samples */
    P2P_SPEC_NO_INTERCEPT = 1 << 14, /* problem: an option switches the intercept off */
    P2P_SPEC_PROCESSES = 1 << 15,    /* transport: each node is a process */
    P2P_SPEC_PORTS = 1 << 16,        /* transport: each node listens on a port */
    P2P_SPEC_SIMULATED = 1 << 17,    /* transport: the clock is virtual */
    /*
     * method: converges to the exact optimum with full gradients and the mean as aggregator. With the second flag,
     * this holds only without compression.
     */
    P2P_SPEC_EXACT = 1 << 18,
    P2P_SPEC_EXACT_IF_LOSSLESS = 1 << 19,
    P2P_SPEC_AVERAGES = 1 << 20 /* problem: the result is the mean of the initial points */
};

/** A parsed spec. */
typedef struct {
    char s[P2P_TEXT_MAX]; /* canonical text, with aliases resolved and default options omitted */
    const p2p_component_info
        *row; /* registry entry (a chain's aggregator, or the outermost compressor); NULL for auto */
    unsigned traits;
} p2p_spec;

/**
 * Parse a spec without opening any file that it names. *out needs no clean-up, and is undefined after an error.
 *
 * @param family "method", "compressor", "aggregator", "topology", "mixing", "problem", "channel", "shard" or
 *     "transport".
 * @return P2P_OK; P2P_EPARSE or P2P_EINVAL if the family or the spec is invalid; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_spec_parse(const char *family, const char *text, p2p_spec *out);

/** Return the traits of a spec, or 0 if it is NULL or invalid. p2p_last_error() is preserved. */
P2P_API unsigned p2p_spec_traits(const char *family, const char *text);

/** Return the canonical spec of a graph, such as "torus:rows=2", which is owned by self. */
P2P_API const char *p2p_topology_spec(const p2p_topology *self);

/**
 * Return whether a compressor carries its compression error over to later messages.
 *
 * @param traits those of p2p_compressor_constants_of, rather than those of its spec.
 */
static inline int
p2p_has_error_feedback(unsigned traits)
{
    return (traits & P2P_COMPRESSOR_STATEFUL) && !(traits & P2P_COMPRESSOR_ADAPTIVE);
}

#ifdef __cplusplus
}
#endif
#endif
