/*
 * Automatic parameters that several methods share. A stable consensus step size depends on the compressor, and too
 * large a value diverges. This module sorts compressors into classes, and derives the parameters from the class. It
 * also refuses settings for which it knows no safe value.
 */
#ifndef P2PI_AUTOMATIC_H
#define P2PI_AUTOMATIC_H

#include "core/method/method_steps.h"
#include "core/method/method_tables.h"

/* Automatic parameters shared by cold and cold-vi, chosen empirically. */
#define P2PI_DUAL_RATIO_MIN 0.02     /* dual / gossip is delta for a contractive compressor, but at least this */
#define P2PI_ONE_BIT_DUAL_RATIO 0.04 /* the largest dual / gossip for one bit per entry */
#define P2PI_DYNA_GOSSIP 0.2         /* gossip of the methods with a shrinking range */
#define P2PI_DYNA_DUAL 0.1           /* their dual */
#define P2PI_USUAL_DECAY 0.99        /* factor of the range per round, if the nodes have no common rate */
#define P2PI_DECAY_RATE_SHARE 0.7    /* else the range shrinks at this share of the estimated rate of convergence */
#define P2PI_DECAY_RATE_MAX 0.1      /* limit of that estimate, per round */
#define P2PI_RANGE_MARGIN 2          /* the first range, in units of the largest entry of x_0 or of the first step */

/** Classes of compressors. The class limits the consensus step size. */
typedef enum {
    P2PI_EXACT,         /* lossless */
    P2PI_LOW_VARIANCE,  /* unbiased, with a small error */
    P2PI_HIGH_VARIANCE, /* unbiased, with a large error: diverges if it is not scaled */
    P2PI_CONTRACTIVE,   /* biased */
    P2PI_ONE_BIT        /* biased, one bit per entry: much better than its worst case */
} p2pi_compressor_class;

/** The swarm's compressor, as a method uses it. */
typedef struct {
    p2pi_compressor_class loss;
    double delta;   /* contraction; 1 for a lossless one, NaN if it is unknown */
    double error;   /* measured relative squared error before scaling; 0 for a deterministic one */
    unsigned flags; /* for p2p_collective_open: P2P_COLLECTIVE_SCALED or 0 */
} p2pi_compression;

/** Describe the compressor as it is. */
p2p_status p2pi_compressor_class_of(p2p_method_context *m, p2pi_compression *out);
/**
 * The same, but a P2PI_HIGH_VARIANCE compressor is described in its scaled form C / (1 + omega), which is
 * contractive. The method must then pass out->flags to p2p_collective_open. P2P_ENOTSUP: delta is unknown. Test:
 * high_variance_compressors_are_scaled.
 */
p2p_status p2pi_scaled_class_of(p2p_method_context *m, p2pi_compression *out);
/**
 * Returns true if the compressor is oblivious: it does not prefer large entries, as randk. The time between two
 * updates of an entry then has no bound.
 */
bool p2pi_is_oblivious(const p2pi_compression *c);
/**
 * If *gossip is auto, set it to min(0.4, 2 delta) / max(1, beta). Only P2PI_CONTRACTIVE has the term with delta.
 * The result is stable with an oblivious compressor and with fastsgd, also with a factor as in auto*2.
 */
void p2pi_biased_gossip(p2p_method_context *m, const p2pi_compression *c, double *gossip);
/**
 * Consensus step size of the methods without dual variables. If it is automatic, choose it for the scaled compressor;
 * else leave the compressor as it is. Then check it.
 */
p2p_status p2pi_auto_gossip(p2p_method_context *m, p2pi_compression *c, double *gossip);
/** P2P_EINVAL: spectral gap and beta of W are unknown, but an automatic parameter needs them. */
p2p_status p2pi_need_spectral_gap(const p2p_method_context *m, const char *parameter);
/** P2P_ENOTSUP: the swarm has minibatches. */
p2p_status p2pi_need_all_samples(const p2p_method_context *m);
/** P2P_EINVAL: gossip is above 1/beta. */
p2p_status p2pi_check_gossip(const p2p_method_context *m, double gossip);
/**
 * p2p_method_auto_step for a method that mixes plain iterates, with `steps` gradient steps per mix. P2P_ENOTSUP: the
 * step size is automatic, and the noise of the channel can cause divergence.
 */
p2p_status p2pi_mixing_step(p2p_method_context *m, double factor, double limit, double steps);

/** Returns true if the application supplies updates and L is unknown, so that it controls the learning rate. */
bool p2pi_has_updates(const p2p_method_context *m);
/**
 * p2p_method_auto_step for a factor that offsets a momentum. Unlike a factor from a theorem, it also applies to
 * updates.
 */
p2p_status p2pi_momentum_step(p2p_method_context *m, double factor, double limit);
/** Fails with P2P_ENOTSUP if the application supplies updates, which are noisy and cannot repeat a minibatch. */
p2p_status p2pi_need_gradients(const p2p_method_context *m);
/** Called by methods whose steps do not scale with the gradient. Warns if the application supplies updates. */
void p2pi_normalises(p2p_method_context *m);

/** Set *value to `chosen` if it is auto. A factor, as in auto*2, raises it to at most 1. */
void p2pi_if_auto(double *value, double chosen);
/** Remove parentheses that enclose the whole text. */
void p2pi_unwrap(p2p_text *text);
/**
 * Returns true if the aggregator is robust and the graph is not complete. Such an aggregator can discard the local
 * iterate, which on a bipartite graph acts like an eigenvalue -1 of W.
 */
bool p2pi_may_oscillate(const p2p_run_info *at);

/** Constants omega and delta. For a lossless compressor they are 0 and 1. */
double p2pi_omega(const p2p_compressor_constants *c);
double p2pi_delta(const p2p_compressor_constants *c);
/**
 * Returns true for a sparsifier with omega >= 1, whose measured variance may be misleading. In a feedback loop, an
 * adaptive sparsifier makes the entries of its input equal in size. It then has the variance omega.
 * Test: an_adaptive_sparsifier_is_scaled.
 */
bool p2pi_reaches_worst_case(const p2p_compressor_constants *c);
/**
 * The factor by which a mean reduces the variance: `senders`, or 1 if they all omit the same entries. A variance
 * omega < 1 is harmless, and counts as independent.
 */
double p2pi_independent_senders(const p2p_compressor_constants *c, double senders);

/** Probability that the nodes average their models in a round: sqrt(mu / L), or 1/5 if mu is unknown. */
double p2pi_averaging_probability(const p2p_run_info *at);
/** Size of a message as a fraction of the uncompressed vector. */
double p2pi_payload_share(const p2p_run_info *at, const p2p_compressor_constants *c);
/** Returns the end of an error message that recommends scaled(spec) if that has one of the traits, and otherwise "". */
const char *p2pi_scaling_advice(p2p_method_context *m, const char *spec, unsigned needs);

/**
 * Get the constants of the swarm's compressor. P2P_ENOTSUP: it is lossy and has none of the traits, `wanted` in
 * words.
 */
p2p_status p2pi_need_traits(p2p_method_context *m, unsigned needs, const char *wanted,
                            const p2p_compressor_constants **c);

/**
 * Before the step size is chosen: with noisy gradients, let an automatic one fall linearly to 0 at the end of the
 * run.
 */
void p2pi_auto_schedule(const p2p_method_context *m, p2p_method_options *options);

#endif
