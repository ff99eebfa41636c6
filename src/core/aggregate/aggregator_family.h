/* The list of rules, for the families of specs. */
#ifndef P2PI_AGGREGATOR_FAMILY_H
#define P2PI_AGGREGATOR_FAMILY_H

#include "core/aggregate/column_precond.h"

#include <p2popt/aggregator.h>
#include <p2popt/unstable/spec_traits.h>
#include <stddef.h>

/** Entry i of aggregators.def, then of the registered rules; NULL past the last. */
const p2p_entry *p2pi_aggregator_entry(size_t i);

/** As p2p_spec_parse. */
p2p_status p2pi_aggregator_parse(const char *text, p2p_spec *out);

/**
 * Number of Byzantine vectors that a spec tolerates: the largest f of its members. A rule without the option f
 * tolerates a third of the neighbours, which is the limit of any agreement, but at least 1. The mean tolerates none.
 * P2P_EPARSE, P2P_EINVAL, P2P_ENOMEM.
 */
p2p_status p2pi_aggregator_tolerance(const char *spec, size_t neighbours, size_t *count);

/** Number of vectors that a spec needs, the own one included. It is at least 2, and at most limit + 1. Errors as above. */
p2p_status p2pi_aggregator_minimum(const char *spec, size_t limit, size_t *count);

/** Returns true if the rule of a valid spec suits only gradients, and takes the weights of the sites. */
bool p2pi_aggregator_is_for_gradients(const char *spec);

/** Returns true if the result of a valid spec depends on the weights of the vectors. */
bool p2pi_aggregator_is_weighted(const char *spec);

/** Give a rule for gradients a second length. The metric is borrowed, and must fit the vectors. NULL: it has none. */
void p2pi_aggregator_use_precond(p2p_aggregator *self, const p2pi_column_precond *precond);

/** Let a rule for gradients measure the lengths from its own result. Sets and games need this. */
void p2pi_aggregator_centre(p2p_aggregator *self);

/** The state of the rule between calls, such as the last result of centered-clip. No data: it has none. */
p2p_vec p2pi_aggregator_memory(p2p_aggregator *self);

#endif
