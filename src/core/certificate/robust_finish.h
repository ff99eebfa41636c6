/*
 * The finish of SGD (sgd_finish.h) among sites of which f may be Byzantine. All nodes run it on the robust mean of the
 * same agreed inputs (site_samples.h), so they reach the same point without a root.
 *
 * A robust mean can hide the harm that a step does to f honest sites. That point is therefore only a proposal, and a last
 * profile, the *review*, measures each site's loss on the straight way to it. It replaces the model of the rounds only if
 * the loss falls on every set that lacks up to f sites. Forgers can thus veto the finish, but cannot use it to raise the
 * honest loss. A vetoed model counts as untrained if the loss of the typical site falls steeply on that way.
 *
 * The caller serves the requests for gradients, and exchanges the inputs. Tests: python/tests/test_robust_finish.py.
 */
#ifndef P2PI_ROBUST_FINISH_H
#define P2PI_ROBUST_FINISH_H

#include "core/base/arena.h"
#include "core/judge/numerics/sgd_finish.h"
#include "core/problem/gradient_guard.h"

/** The maximum number of exchanges, and the largest dimension at which the diagonal moments fit into a post. */
enum { P2PI_ROBUST_FINISH_PASSES = P2PI_FINISH_SUMS_MAX + 1, P2PI_ROBUST_FINISH_DIM_MAX = 8192 };

typedef struct p2pi_robust_finish p2pi_robust_finish;

typedef struct {
    p2p_problem *problem; /* borrowed; it has no user-defined prox */
    size_t sites, f;
    uint32_t rank;
    double weight;   /* of this site */
    bool has_matrix; /* the sites may publish a covariance matrix */
    size_t batch;    /* 0: unknown */
    uint64_t seed;
    double rounds; /* of the run, which set the budget */
} p2pi_robust_finish_setup;

/** Allocates from the arena, or returns NULL. */
p2pi_robust_finish *p2pi_robust_finish_new(p2pi_arena *arena, p2pi_robust_finish_setup setup);
/** Continue with a copy of the guard of the rounds, unless it is NULL. */
void p2pi_robust_finish_guard(p2pi_robust_finish *self, const p2pi_gradient_guard *guard);
/** Borrows the model, which changes only if the review accepts the result. */
void p2pi_robust_finish_begin(p2pi_robust_finish *self, p2p_vec model);

/** Returns the point at which a minibatch gradient is needed, and gets its number. The data are NULL if none is. */
p2p_view p2pi_robust_finish_question(const p2pi_robust_finish *self, uint32_t *draw);
void p2pi_robust_finish_answer(p2pi_robust_finish *self, p2p_view g);
/** Answer all requests by calling the problem, and pass on its errors. */
p2p_status p2pi_robust_finish_run(p2pi_robust_finish *self);

/** Returns the point that identifies the present exchange. */
p2p_view p2pi_robust_finish_subject(const p2pi_robust_finish *self);
/** Encode this site's input after the last answer, and return its length. */
size_t p2pi_robust_finish_write(const p2pi_robust_finish *self, uint8_t *bytes);
/** Take the agreed, untrusted input of one site. All nodes must do so in the same order. */
void p2pi_robust_finish_read(p2pi_robust_finish *self, const uint8_t *bytes, size_t len);

typedef enum {
    P2PI_FINISH_GOES_ON, /* there are new requests */
    P2PI_FINISH_KEEPS_MODEL,
    P2PI_FINISH_REPLACES_MODEL
} p2pi_finish_progress;

/** Call this after the inputs of an exchange. */
p2pi_finish_progress p2pi_robust_finish_continue(p2pi_robust_finish *self);
/** Returns what is known about the model so far, which is nothing if self is NULL. */
p2pi_finish_outcome p2pi_robust_finish_outcome(const p2pi_robust_finish *self);

#endif
