/*
 * Measures how a loss changes along a path, from minibatch gradients alone. f(b) - f(a) is the mean slope between a and
 * b, which gradients at evenly spread points estimate without bias, whatever the shape of f.
 *
 * The path leads from the *base* towards an *end*, within the constraints. Its *knots* lie at 1/128, 1/64, ..., all of
 * the way, so that one sum over the sites serves both as a line search and as the test of its result.
 */
#ifndef P2PI_LOSS_PROFILE_H
#define P2PI_LOSS_PROFILE_H

#include "core/base/arena.h"
#include "core/problem/problems.h"

enum { P2PI_KNOTS = 8 };

/** They contain only doubles, which the sites add up. */
typedef struct {
    double sites, weight;
    double bases;                                  /* the digests of the sites' bases */
    double rise[P2PI_KNOTS], variance[P2PI_KNOTS]; /* from the previous knot to this one */
} p2pi_profile_sums;

typedef struct {
    p2p_problem *problem;
    double phase; /* places this site's points between those of the others */
    p2pi_profile_sums sums;
    p2p_vec base;
    uint32_t digest; /* of the base; 0: there is none */
    p2p_view end;
    unsigned draws;       /* that the whole path would get; a short piece has more than its share */
    unsigned knot, taken; /* the present piece ends at this knot, and has had so many draws */
    double last_slope;
    p2p_vec from, to, point; /* the ends of that piece, and the place of the next draw */
} p2pi_loss_profile;

typedef struct {
    double rise, error; /* of the mean objective, and its standard error. The rise is infinite if it is unknown */
} p2pi_measured_rise;

/** Allocates from the arena, or returns NULL. */
p2pi_loss_profile *p2pi_profile_new(p2pi_arena *arena, p2p_problem *problem, uint32_t rank);
void p2pi_profile_set_base(p2pi_loss_profile *self, p2p_view x);
/** Returns the number of gradients that each site computes for a profile with these `draws`. */
unsigned p2pi_profile_cost(unsigned draws);
/** Set the sums to those of no site. Borrows the end. Returns true if self->point is the place of the first draw. */
bool p2pi_profile_begin(p2pi_loss_profile *self, p2p_view end, unsigned draws);
/** Take the gradient at self->point, which need not be finite. Returns false for the last one. */
bool p2pi_profile_take(p2pi_loss_profile *self, p2p_view g);

/** Returns true if so many sites have contributed, all from this site's base. */
bool p2pi_profile_is_complete(const p2pi_loss_profile *self, double sites);
/** Get the rises from the base to the knots, including that of the regulariser. */
void p2pi_profile_rises(p2pi_loss_profile *self, p2pi_measured_rise out[P2PI_KNOTS]);
/** Returns the share of the way at which a knot lies. */
double p2pi_profile_share(unsigned knot);
void p2pi_profile_knot(const p2pi_loss_profile *self, unsigned knot, p2p_vec out);

#endif
