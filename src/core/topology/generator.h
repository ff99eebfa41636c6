/*
 * The interface between the topology registry and the graph generators, whose vtables are listed in topologies.def.
 */
#ifndef P2PI_GENERATOR_H
#define P2PI_GENERATOR_H

#include "core/base/spec.h"
#include "core/topology/draws.h"
#include "core/topology/edges.h"

#include <p2popt/option.h>
#include <p2popt/unstable/spec_traits.h>

enum {
    P2PI_TRANSITIVE = 1, /* every node sees the same graph: one search finds the diameter */
    P2PI_RANDOM = 2,     /* draws: repeated with the next round of the stream until it is connected */
    P2PI_BARE = 4,       /* the first option needs no key: "file:a/b.edges,component=largest" */
    P2PI_OWN_SIZE = 8,   /* build sets the number of nodes, which may follow from the options */
    P2PI_ARCS = 16       /* an edge (u, v) leads from u to v only */
};

/** The input of a generator. */
typedef struct {
    const void *param;
    size_t nodes;      /* as requested; 0 only with P2PI_OWN_SIZE */
    p2pi_draws *draws; /* of this attempt */
} p2pi_graph_request;

/** A generator. `param` is the parsed parameter struct. */
typedef struct {
    p2p_component_info entry;
    unsigned traits, spec_traits; /* the second ones are those of a p2p_spec */
    /** Fill an empty list with the graph. Options that contradict the number of nodes are P2P_EINVAL. */
    p2p_status (*build)(const p2pi_graph_request *r, p2pi_edges *out);
    /** Smallest nonzero and largest eigenvalue of the Laplacian of at least two nodes; NULL: not known. */
    void (*laplacian)(size_t nodes, double *low, double *high);
    /** Give the topology that was built a schedule, if the parameters ask for one; NULL: never. */
    p2p_status (*schedule)(const void *param, uint64_t seed, p2p_topology *self);
} p2pi_generator;

/**
 * Options of a spec into the parameter struct. With `bare`, text without a known key is the value of the first
 * option: "file:a/b.edges" means "file:path=a/b.edges".
 */
p2p_status p2pi_topology_parse(const char *family, const p2p_component_info *entry, bool bare, p2pi_span options,
                               void *param);

/** Write the canonical text of parsed options. With `bare`, the first option has no key. */
void p2pi_topology_format(const p2p_component_info *entry, bool bare, const void *param, char *text, size_t cap);

/** As p2p_spec_parse. */
p2p_status p2pi_topology_spec(const char *text, p2p_spec *out);
p2p_status p2pi_mixing_spec(const char *text, p2p_spec *out);

/** Entry i of topologies.def, or NULL past the last. */
const p2p_component_info *p2pi_topology_entry(size_t i);

/** Returns the i-th kind of mixing weights, or NULL past the last. */
const p2p_component_info *p2pi_mixing_entry(size_t i);

#endif
