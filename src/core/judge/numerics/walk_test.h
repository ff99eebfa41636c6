/*
 * The walk test, which every user-defined minimisation must pass before it succeeds. The other criteria judge a point
 * by the derivatives that have led to it, and so are deceived by a plateau, a saddle point, a valley that is flatter
 * than their precision, or a gradient that is not that of the objective. This test asks the objective instead.
 *
 * A *walk* leaves x in a straight line with growing steps, and ends where f first rises. If f has fallen before that,
 * the lowest point is a *witness* that x is no minimum. A walk never climbs, so a local minimum passes, unless a step
 * happens to clear its rim. Each site evaluates many walks at once, and the sums take one wave. Without an objective, a site
 * substitutes g(y)'(y - x) for the rise f(y) - f(x), which for a convex f is an upper bound.
 *
 * A site cannot tell alone whether the sum is still level, and its function may be slow far from x. Its walks therefore
 * end at 8 times the size of x, and the root orders more steps only where the sum asks for them.
 *
 * A gradient that is wrong in one of many entries gains little along a random direction, and nothing if the kinks or
 * bounds of the others resist. The sites therefore also compare their rises with their gradients. If the sums differ, a
 * *focus* confines further screens to the half of the entries that differs more, until one entry is left.
 *
 * Everything that defines a walk is the same at all sites. Steps are relative to the size of x, or of one entry.
 */
#ifndef P2PI_WALK_TEST_H
#define P2PI_WALK_TEST_H

#include "core/problem/problems.h"

#include <stdint.h>

/** The steps of a fan and of a section, and the points of the *cloud* near x that shows the noise of f. */
enum { P2PI_WALK_STEPS = 6, P2PI_SECTION_STEPS = 16, P2PI_CLOUD_POINTS = 3 };

typedef enum {
    P2PI_NO_WALK,
    P2PI_WALK_SCREEN, /* two random directions, which reveal a gradient that contradicts the objective */
    P2PI_WALK_FAN,    /* more of them, and the flattest axes */
    P2PI_WALK_LADDER, /* some of its directions again, with shorter or longer steps */
    P2PI_WALK_SECTION /* a part of one walk of the fan, in fine steps */
} p2pi_walk_stage;

enum { P2PI_WALK_STAGE_BITS = 3, P2PI_SCREENED = 2 };

typedef struct {
    uint32_t stage : P2PI_WALK_STAGE_BITS;      /* a p2pi_walk_stage */
    uint32_t focus : 32 - P2PI_WALK_STAGE_BITS; /* 0: none; 1: all entries; see p2pi_walk_half */
    uint32_t walk;                              /* of a section. A ladder has bit j for direction j */
    double from, to;                            /* its first and last step */
} p2pi_walk_order;

typedef struct {
    double size;                     /* the sum of |f_i(x)| */
    double start;                    /* the rise to x_0 */
    double cloud[P2PI_CLOUD_POINTS]; /* the rises near x */
    double slopes;                   /* the number of sites without an objective */
    /* The linear and quadratic part of the rises beyond the gradient's prediction, at the first step. */
    double error[P2PI_SCREENED], bend[P2PI_SCREENED];
} p2pi_walk_totals;

/** A walk has the steps that all sites have taken. Walk 2 j follows direction j, and walk 2 j + 1 its opposite. */
typedef struct {
    uint64_t length;
    double rise[P2PI_SECTION_STEPS];
} p2pi_walk_rises;

/** The sums over the sites. They contain no pointers. */
typedef struct {
    uint32_t count;        /* of the walks */
    uint32_t start_digest; /* 0: no site so far */
    uint32_t ground;       /* identifies the scales and the shape */
    uint32_t is_void;
    p2pi_walk_totals totals;
    p2pi_walk_rises of[];
} p2pi_walk_sums;

/** The directions of a fan are so many random ones and so many axes (walker.h). */
size_t p2pi_walk_random_directions(size_t dim);
size_t p2pi_walk_axes(size_t dim);
/** Returns the number of walks of an order. */
uint32_t p2pi_walk_count(p2pi_walk_stage stage, size_t dim);
/** Returns the number of steps of each walk, and the length of step j. */
size_t p2pi_walk_steps(p2pi_walk_stage stage);
double p2pi_walk_step(p2pi_walk_order order, size_t j);

/**
 * Returns the half of a focus that its direction j moves. The focus m + r, with a power of two m > r, has the entries k
 * for which 2 k + (1 if k is stuck) leaves the remainder r modulo m.
 */
uint32_t p2pi_walk_half(uint32_t focus, size_t j);
bool p2pi_walk_is_in_focus(uint32_t focus, size_t k, bool is_stuck);

/* ---- the sums */

/** Returns the size of the sums of any order, or only of a screen, which also bounds their code. */
size_t p2pi_walk_sums_bytes(size_t dim, p2pi_walk_stage stage);
bool p2pi_walk_order_is_valid(p2pi_walk_order order, size_t dim);
/** Set them to the sums of no site. `ground` identifies the scales and the shape, if there is one. */
void p2pi_walk_sums_clear(p2pi_walk_sums *self, p2pi_walk_stage stage, size_t dim, uint32_t ground);
/** Note the digest of the x_0 of a site. One that has restarted may not know that of the others. */
void p2pi_walk_sums_join_start(p2pi_walk_sums *self, uint32_t digest);
/** Returns the length of their code. `out` may be NULL. */
size_t p2pi_walk_sums_write(const p2pi_walk_sums *self, uint8_t *out);
/** Add such a code. Returns false if it is malformed or has other walks, which voids the sums. */
bool p2pi_walk_sums_add(p2pi_walk_sums *self, const uint8_t *bytes, size_t len);

/* ---- the judgement of complete sums */

typedef struct {
    enum {
        P2PI_WALK_RISES, /* or stays level for so long that it has no effect */
        P2PI_WALK_LASTS, /* f is level up to the last step `from`, and the walk should continue */
        P2PI_WALK_FALLS, /* `to` is a witness */
        P2PI_WALK_BREAKS /* f is level up to `from` and then rises abruptly, so a dip may lie before `to` */
    } course;
    double from, to;
    double gain;   /* f(x) - f at the witness */
    bool descends; /* f is falling at the last step, although by less than the margin */
} p2pi_walk_course;

/** Returns a change of the sum of f that the precision alone cannot explain. */
double p2pi_walk_rounding(const p2pi_walk_sums *self, p2p_dtype type);
/** Returns a change of the sum of f that its noise and its rounding errors near x cannot explain. */
double p2pi_walk_noise(const p2pi_walk_sums *self, p2p_dtype type);
/**
 * If f is constant on the cloud, its values may be rounded. Returns a change that this cannot explain, or else 0. It is
 * for a screen that no survey follows, because it would take the edge of a plateau for rounding.
 */
double p2pi_walk_quantum(const p2pi_walk_sums *self, p2p_dtype type);
/** Returns the least change of the sum of f that counts. `size` is |x / t| in units of the root of that sum, or 0. */
double p2pi_walk_margin(const p2pi_walk_sums *self, const p2p_problem *problem, double tolerance, double size);
/** Returns the greatest rise of the sum of f that a walk takes for level ground. */
double p2pi_walk_level(const p2pi_walk_sums *self, p2p_dtype type);

typedef struct {
    double rounding, level, margin; /* from the functions above */
    double slope;                   /* of the sum of f along the walk, per unit step; 0: unknown */
} p2pi_walk_limits;

p2pi_walk_course p2pi_walk_course_of(const p2pi_walk_sums *self, p2pi_walk_order order, uint32_t walk,
                                     p2pi_walk_limits limits);
/** Returns the order that continues the walks of these directions from this step. */
p2pi_walk_order p2pi_walk_continuation(uint32_t directions, double step);
/** Returns the order that looks for a rim below the first step of a walk. Its sums and the walk's gain then tell. */
p2pi_walk_order p2pi_walk_approach(uint32_t walk);
bool p2pi_walk_has_rim(const p2pi_walk_sums *self, uint32_t walk, double level, double gain);
/**
 * Returns the focus of the next screen if the rises contradict the gradient by more than `noise`, so that a single
 * entry might gain the margin. Returns 0 if they do not, or if no narrower focus exists.
 */
uint32_t p2pi_walk_next_focus(const p2pi_walk_sums *self, uint32_t focus, size_t dim, double noise, double margin);
/** Returns the lower walk of the random direction with the least curvature. */
uint32_t p2pi_walk_flattest(const p2pi_walk_sums *self, size_t dim);
/** Returns the second derivative of the sum of f along the direction of a walk, or infinity. It needs an objective. */
double p2pi_walk_curvature(const p2pi_walk_sums *self, uint32_t walk);
/**
 * Returns a section of the first walk that shows coarser noise than the cloud, as of values that are rounded to a few
 * digits. From its sums, get the change of f that such noise cannot explain.
 */
p2pi_walk_order p2pi_walk_survey(const p2pi_walk_sums *self);
double p2pi_walk_roughness(const p2pi_walk_sums *self);
/** Returns the order that repeats a witness at nearby points, because rounding can fake a dip far from x. */
p2pi_walk_order p2pi_walk_confirmation(uint32_t walk, double step);
bool p2pi_walk_confirms(const p2pi_walk_sums *self, double margin);

#endif
