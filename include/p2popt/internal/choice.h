/* Automatic selection of a method and related settings, following the rules in p2popt-methods(7). */
#ifndef P2POPT_CHOICE_H
#define P2POPT_CHOICE_H

#include <p2popt/unstable/simulator.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The inputs and results of p2p_swarm_choose. All pointers are borrowed, and may be NULL. */
typedef struct {
    size_t size;              /* sizeof(p2p_choice) */
    size_t nodes;             /* at least 1 */
    p2p_problem *problem;     /* the problem of any one node; NULL opens it from the `problem` and `data` settings */
    const char *const *given; /* NULL-terminated list of settings that must keep their values */
    /*
     * Link latency in seconds, and bandwidth per node in bytes per second. If both are 0, `transport` supplies them.
     */
    double latency, bandwidth;
    const char *transport; /* simulator spec that describes links and faults; default: 10 Mbit/s and 30 ms */
    int one_vector;        /* 1 if each node must send one vector per round, as when profiling a round */
    int is_attacked;       /* 1 if some nodes simulate an attack, which requires plain vectors */
    char reason[640];      /* output: the chosen settings, and the reason if the method is not the usual one */
} p2p_choice;

/**
 * Choose the method, topology, compressor, batch size, timeouts and stopping criterion as `--method auto` does, and
 * store them in the swarm. Settings that the user has given are kept.
 *
 * Because the choice depends on the problem, make it once and distribute the resulting configuration to all nodes. If
 * the data cannot be read, 1000 parameters and 1000 rows are assumed.
 *
 * @return P2P_OK; P2P_EINVAL if an argument is NULL, nodes is 0 or the configuration is already in use; P2P_ENOTSUP
 *     if no method supports the problem with the given aggregator, compressor and topology; an error of
 *     p2p_topology_new.
 */
P2P_API p2p_status p2p_swarm_choose(p2p_swarm *swarm, p2p_choice *choice);

/**
 * Return 1 if the setting was assigned explicitly, by p2p_swarm_set or in a file, even if to its default value.
 * Return 0 if it was not, or if there is no such setting.
 */
P2P_API int p2p_swarm_is_given(const p2p_swarm *swarm, const char *setting);

/**
 * Callback that receives the specs of one candidate. The strings are valid only during the call.
 *
 * @param compressor "" stands for the method's default compressor.
 * @param topology "" stands for the swarm's topology, if the user has given the topology or the mixing weights.
 */
typedef void p2p_candidate_fn(void *user, const char *method, const char *compressor, const char *topology);

/**
 * Call `visit` for each alternative configuration that is worth trying, the most promising first. p2popt-tune(1)
 * starts its search from this list. The swarm is not modified, and a node may still reject a candidate.
 *
 * @param choice the inputs, as for p2p_swarm_choose.
 * @param method a method spec to list on each suitable topology, or NULL for all methods that suit the problem.
 * @return as p2p_swarm_choose, except that the configuration may be in use.
 */
P2P_API p2p_status p2p_swarm_candidates(const p2p_swarm *swarm, const p2p_choice *choice, const char *method,
                                        p2p_candidate_fn *visit, void *user);

/**
 * Parse a simulator transport spec such as "sim:latency=50ms". The caller must set out->size first.
 *
 * @return P2P_OK; P2P_EPARSE or P2P_EINVAL if the spec is invalid or names another transport.
 */
P2P_API p2p_status p2p_sim_links_parse(const char *spec, p2p_sim_links *out);

#ifdef __cplusplus
}
#endif
#endif
