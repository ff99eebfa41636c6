/*
 * Compression granularity: whether the compressor is applied to the whole vector, to each layer, or to blocks of
 * layers.
 */
#ifndef P2PI_GRANULARITY_H
#define P2PI_GRANULARITY_H

#include "core/base/spec.h"
#include "core/swarm/configuration.h"

#include <p2popt/problem.h>

/** Check that the value is "model", "layer" or like "bucket:25MB". P2P_EINVAL. */
p2p_status p2pi_granularity_check(const char *value);

/** Check a list such as "W1=topk:k=1%;b*=identity". P2P_EINVAL, or the error of a spec. */
p2p_status p2pi_layer_overrides_check(const char *value);

/** Check that each pattern of such a list matches a layer. P2P_EINVAL. */
p2p_status p2pi_layer_patterns_check(const char *overrides, const p2p_layer *layers, size_t count);

/**
 * Write the spec of the compressor with its granularity, such as "layers(C)".
 *
 * @return P2P_OK; P2P_EINVAL if a pattern matches no layer of the problem.
 */
p2p_status p2pi_granular_compressor(const p2pi_configuration *v, const p2p_problem *problem,
                                    char text[P2PI_SPEC_MAX]);

/** Returns the reason why the granularity has no effect, or NULL. A default may be the cause, so this is no error. */
const char *p2pi_granularity_idle(const p2pi_configuration *v, const p2p_problem *problem);

#endif
