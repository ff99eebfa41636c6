/* Parsed specs. Many texts mean the same spec, so code must decide by its traits, and not by its text. */
#ifndef P2POPT_SPEC_TRAITS_H
#define P2POPT_SPEC_TRAITS_H

#include <p2popt/option.h>
#include <p2popt/swarm.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The traits of a spec. */
enum {
    P2P_SPEC_COMPRESSES = 1 << 0,    /* compressor: it is neither identity nor auto */
    P2P_SPEC_ROBUST = 1 << 1,        /* aggregator: it is more than the mean */
    P2P_SPEC_NOISY = 1 << 2,         /* channel: it adds noise */
    P2P_SPEC_COMPLETE = 1 << 3,      /* topology: the graph is complete for each number of nodes */
    P2P_SPEC_FILE = 1 << 4,          /* topology, mixing: it comes from a file of the user */
    P2P_SPEC_SETS_WEIGHTS = 1 << 5,  /* mixing: it is not auto */
    P2P_SPEC_NEEDS_DATA = 1 << 6,    /* shard: it is not the default */
    P2P_SPEC_OWN_TABLES = 1 << 7,    /* shard: each node has its own file */
    P2P_SPEC_BY_COLUMN = 1 << 8,     /* shard: a column decides the number of nodes */
    P2P_SPEC_DRAWS = 1 << 10,        /* shard: the option seed changes the shards */
    P2P_SPEC_HOLDS_OUT = 1 << 11,    /* shard: some rows are for validation */
    P2P_SPEC_SCALES = 1 << 12,       /* method: it measures its step size, and works with the scales of columns */
    P2P_SPEC_VALUES = 1 << 13,       /* problem: its rows are a matrix of values, and no samples with labels */
    P2P_SPEC_NO_INTERCEPT = 1 << 14, /* problem: an option switches the intercept off */
    P2P_SPEC_PROCESSES = 1 << 15,    /* transport: each node is a process */
    P2P_SPEC_PORTS = 1 << 16,        /* transport: each node listens on a port */
    P2P_SPEC_SIMULATED = 1 << 17,    /* transport: the clock is virtual */
    /* method: it converges to the optimum with full gradients and the mean. The second one: only without compression */
    P2P_SPEC_EXACT = 1 << 18,
    P2P_SPEC_EXACT_IF_LOSSLESS = 1 << 19
};

/** A parsed spec. */
typedef struct {
    char s[P2P_TEXT_MAX]; /* canonical text: own names, and only the options that differ from their defaults */
    const p2p_entry *row; /* of a chain or a nested compressor: the rule, or the outermost one. NULL for auto */
    unsigned traits;
} p2p_spec;

/**
 * Parse a spec. This opens no file. After an error, *out is undefined.
 *
 * @param family method, compressor, aggregator, topology, mixing, problem, channel, shard or transport.
 * @return P2P_OK; P2P_EPARSE or P2P_EINVAL (the message lists the allowed values); P2P_ENOMEM.
 */
P2P_API p2p_status p2p_spec_parse(const char *family, const char *text, p2p_spec *out);

/** Returns the traits of a text. NULL and a wrong spec have none. */
P2P_API unsigned p2p_spec_traits(const char *family, const char *text);

/** The parsed value of a key, owned by self. NULL if the key has no spec. p2p_swarm_get has the text as it was set. */
P2P_API const p2p_spec *p2p_swarm_spec(const p2p_swarm *self, const char *key);

#ifdef __cplusplus
}
#endif
#endif
