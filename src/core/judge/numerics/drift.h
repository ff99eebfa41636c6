/*
 * Detects an inexact run that ends before it has settled. Such a run has no convergence checks, so each node applies
 * one of two stationarity tests to its own iterate during the second half of the run, or its last rounds if it is
 * stopped.
 *
 * The *travel test* fires if the distance from the initial point grew in every round and more than doubled; noise
 * would sometimes reduce it. It is deliberately lenient, because a good model may drift indefinitely.
 *
 * The *noise test*, for noisy variational inequalities, uses the method of batch means. It fires if some entry's mean
 * move per block far exceeds its standard error, whereas at the noise floor the moves cancel. Unlike the travel test,
 * it catches a run that slows down before it arrives. It misses exponential growth, so such a run also takes the travel
 * test, with blocks in place of rounds.
 *
 * A variational inequality tracks every entry separately, because noise in the others would hide its drift. The
 * travel test sums over the entries anyway, so a minimisation tracks groups of entries in bounded memory.
 */
#ifndef P2PI_DRIFT_H
#define P2PI_DRIFT_H

#include "core/base/arena.h"

#include <p2popt/vector.h>
#include <stdint.h>

typedef struct p2pi_drift p2pi_drift;

/** Allocates from the arena. Returns NULL if out of memory. */
p2pi_drift *p2pi_drift_new(p2pi_arena *arena, size_t dim, bool is_vi);
/** Returns the state to checkpoint. Without it, a finished run would pass both tests when resumed. */
void *p2pi_drift_memory(p2pi_drift *self, size_t *bytes);
/** Record the iterate after `round` completed rounds out of `limit`. */
void p2pi_drift_note(p2pi_drift *self, p2p_view x, uint32_t round, uint32_t limit, bool is_noisy_vi);

/**
 * Return true if the iterate is still moving. A run too short to test counts as moving, unless its round limit
 * changed or, in the noise test, it ended early.
 */
bool p2pi_drift_travels(const p2pi_drift *self);
bool p2pi_drift_exceeds_noise(const p2pi_drift *self);

#endif
