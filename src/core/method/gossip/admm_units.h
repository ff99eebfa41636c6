/*
 * Gives each budget of ADMM a unit of its own, in which its cost has the curvature 1. One penalty and one negligible
 * price cannot serve budgets such as processor cores and bytes of memory.
 *
 * Most problems need no units, and pay nothing for them. A node that finds a budget far from the agreed weight
 * *claims* its measurements, and its offers (admm_edge.h) spread them. A node that hears of a claim adds its own. The
 * claims are maxima, so all nodes have the same ones after crossing the graph twice. A node begins its prices anew
 * whenever its claims change, and an edge joins only if both ends have the same ones.
 */
#ifndef P2PI_ADMM_UNITS_H
#define P2PI_ADMM_UNITS_H

#include "core/method/gossip/admm_penalty.h"

/** Doubles only, because they are part of the state and of the offers. All are 0 without a claim. */
typedef struct {
    double length; /* p2pi_admm_find_length, in the units */
    p2pi_admm_weight weights[];
} p2pi_admm_claims;

typedef struct {
    size_t budgets;
    p2pi_admm_claims *claims, *own;
    double *of; /* the unit of each budget: x = unit y */
} p2pi_admm_units;

/** Returns the number of doubles of the claims, which is 0 for a single budget. */
size_t p2pi_admm_claims_size(size_t budgets);
/** Returns true if there is a claim. Otherwise all units are 1. */
bool p2pi_admm_units_apply(const p2pi_admm_units *self);

/** Measure the node's own weights and length. `w` is its weight for all budgets together. */
void p2pi_admm_units_measure(p2pi_admm_units *self, p2p_problem *problem, double w, double *work);
/** Set the units, after claiming the own weights if one of them is far from the agreed weight `w`. Returns true after such a claim. */
bool p2pi_admm_units_begin(p2pi_admm_units *self, double w);
/** Merge a neighbour's claims, unless they are invalid. Returns true if the own ones have changed. */
bool p2pi_admm_units_merge(p2pi_admm_units *self, const double *theirs, double w);
/** Returns true if the neighbour has the same claims. */
bool p2pi_admm_units_match(const p2pi_admm_units *self, const double *theirs);

#endif
