/* The automatic choice of a method. p2popt-methods(7) describes its rules. */
#ifndef P2POPT_CHOICE_H
#define P2POPT_CHOICE_H

#include <p2popt/node.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The inputs and results of p2p_swarm_choose. All pointers are borrowed, and may be NULL. */
typedef struct {
    size_t size;               /* sizeof(p2p_choice) */
    size_t nodes;              /* at least 1 */
    p2p_problem *problem;      /* the function of one node. NULL: it is opened from the keys problem and data */
    const char *const *given;  /* keys of the swarm that must keep their values. NULL ends the list */
    double latency, bandwidth; /* of the links, in seconds and bytes per second. Both 0: as the transport has them */
    const char *transport;     /* a spec of the simulator gives links and faults. Default: 10 Mbit/s and 30 ms */
    int one_vector;            /* 1: a node must send one vector in each round, as for a profile of the round */
    int is_attacked;           /* 1: some nodes run an attack, which needs plain vectors */
    char reason[640];          /* result: the chosen keys with their values, and why it is not the usual method */
    char graph_advice[1024]; /* result: if the graph is directed or time-varying, a warning that names a better one */
    int loses_exactness;     /* result: 1 if that graph would give an exact result, and the given one cannot */
} p2p_choice;

/**
 * Set the method, topology, compressor, batch, timeouts and end of the run as `--method auto` does, unless they are given.
 *
 * The choice depends on the problem, so choose once and give the description to all nodes. If the data cannot be read,
 * 1000 parameters and 1000 rows are assumed. A directed or time-varying graph is not an error: show `graph_advice` to
 * the user unless it is empty.
 *
 * @return P2P_OK; P2P_EINVAL: an argument is NULL, nodes is 0, or the swarm is fixed; errors of p2p_topology_new.
 *         P2P_ENOTSUP: no method suits the problem with the given aggregator, compressor and topology.
 */
P2P_API p2p_status p2p_swarm_choose(p2p_swarm *swarm, p2p_choice *choice);

/** 1 if p2p_swarm_set or a file has set the key, even to its default. Otherwise 0: a program may choose the value. */
P2P_API int p2p_swarm_is_given(const p2p_swarm *swarm, const char *key);

/**
 * Receives the specs of one candidate. They are valid during the call.
 *
 * @param compressor "": the default of the method.
 * @param topology   "": the topology of the swarm, because it or its mixing rule is given.
 */
typedef void p2p_candidate_fn(void *user, const char *method, const char *compressor, const char *topology);

/**
 * List further settings that are worth a trial, the most promising first. p2popt-tune(1) begins its search with them.
 *
 * A node may still refuse a candidate. The swarm does not change.
 *
 * @param choice the inputs, as for p2p_swarm_choose.
 * @param method a spec: list only this method, on each suitable topology. NULL: list all methods that suit the problem.
 * @return as p2p_swarm_choose. The swarm may be fixed.
 */
P2P_API p2p_status p2p_swarm_candidates(const p2p_swarm *swarm, const p2p_choice *choice, const char *method,
                                        p2p_candidate_fn *visit, void *user);

/** Parse a transport such as "sim:latency=50ms" into out, whose size is set. P2P_EINVAL, P2P_EPARSE. */
P2P_API p2p_status p2p_sim_links_parse(const char *spec, p2p_sim_links *out);

#ifdef __cplusplus
}
#endif
#endif
