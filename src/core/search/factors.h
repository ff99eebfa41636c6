/*
 * The variables of the parameter search: factors that multiply the values given by a method's formulas. Each option
 * of type P2P_OPT_STEP whose value is automatic has one. Factor 0 belongs to the first such option, usually the step
 * size.
 */
#ifndef P2PI_FACTORS_H
#define P2PI_FACTORS_H

#include "core/base/spec.h"
#include "core/engine/engine_config.h"

enum { P2PI_FACTORS_MAX = 4 };

typedef struct {
    double of[P2PI_FACTORS_MAX];
} p2pi_factors;

#define P2PI_FORMULAS ((p2pi_factors){ { 1, 1, 1, 1 } })

typedef struct {
    size_t count;   /* of the factors; 0: the surrogate says nothing about this swarm */
    bool for_speed; /* the surrogate predicts the speed, rather than only detecting an unstable step size */
    bool gossips;   /* a factor other than the first belongs to the consensus step size */
} p2pi_scope;

/** The scope is equal at all nodes. */
p2p_status p2pi_factors_scope(const p2pi_engine_config *config, p2pi_scope *out);
/** Copy the values of the options that have a factor. */
p2p_status p2pi_factors_values(const p2pi_engine_config *config, const p2p_method_options *options, double *values);

/** Write the spec of the method with these factors. They replace those of the user, as in step=auto*2. */
p2p_status p2pi_factors_replace(const p2pi_engine_config *config, const double *factors, char spec[P2PI_SPEC_MAX]);
/** Write the spec with the products of these factors and those of the user. P2P_EINVAL: a factor is not positive. */
p2p_status p2pi_factors_multiply(const p2pi_engine_config *config, const double *factors, char spec[P2PI_SPEC_MAX]);

#endif
