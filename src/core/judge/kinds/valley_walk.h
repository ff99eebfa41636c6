/*
 * The part of the walk test that follows a valley (walk_search.h). A column of data with a large offset makes a valley
 * so flat that a straight walk climbs its side long before the floor has fallen measurably. The root therefore
 * performs a line search along the floor: it returns there by Newton steps after each stride, and aims the next one
 * through that point. The strides grow until they bracket a minimum, which a parabola then locates.
 * Each point takes a wave, whose screen measures the noise of f there.
 */
#ifndef P2PI_VALLEY_WALK_H
#define P2PI_VALLEY_WALK_H

#include "core/judge/terms/evaluation_point.h"

/** A place on the floor, as a multiple of the first stride, and the fall of the sum of f from x. */
typedef struct {
    double place, gain;
} p2pi_valley_mark;

typedef struct {
    p2p_view x;           /* the tested point */
    p2p_vec point;        /* the lowest one so far, once best.gain is positive */
    double value, margin; /* the sum of f at x, and the least change that matters */
    double height;        /* of x above the floor, as a Newton step predicts it */
    double place;         /* of the evaluation point */
    p2pi_valley_mark best, behind;
    unsigned strides, corrections;
    bool is_last;
    double noise;                  /* of f at the lowest point, or else at the first stride */
    double length;                 /* of a Newton step, as a multiple of that which the matrix suggests */
    double last_value, last_slope; /* the sum of f before the latest one, and its slope along the suggested step */
} p2pi_valley_walk;

/** Begin at the evaluation point x, with its sums as below. The first stride ends at self->point. */
void p2pi_valley_walk_begin(p2pi_valley_walk *self, const p2pi_judge *judge, p2p_view x, double margin);
/**
 * Take the sums at the evaluation point, with the mean gradient in judge->sum. Returns true if that has become the next
 * point. The preconditioner must have a matrix.
 */
bool p2pi_valley_walk_take(p2pi_valley_walk *self, p2pi_judge *judge);
/** After the last point: returns true if the fall has ended, and not because rounding errors have hidden it. */
bool p2pi_valley_walk_has_minimum(const p2pi_valley_walk *self);
/** After the last point: returns true if the first stride has led clearly uphill, and no other has gained anything. */
bool p2pi_valley_walk_has_risen(const p2pi_valley_walk *self);

#endif
