/*
 * Estimates the slope along a line at one place, from a cloud of points around it. Each point is rounded differently,
 * so their mean is more accurate than any one gradient.
 */
#ifndef P2PI_SLOPE_SAMPLES_H
#define P2PI_SLOPE_SAMPLES_H

/** Zero-initialised, except for the first two members. */
typedef struct {
    double centre, radius; /* of the cloud, as places on the line */
    unsigned count;
    double sum, squares;   /* of the slopes */
    double moment, spread; /* the sums of offset * slope and of offset^2 */
} p2pi_slope_samples;

/** Returns the place of the next sample. */
double p2pi_slope_samples_place(const p2pi_slope_samples *self);
/** Take the slope there. Returns true if it completes a batch, which the functions below require. */
bool p2pi_slope_samples_add(p2pi_slope_samples *self, double slope);
/** Returns true if there may be no further batch. */
bool p2pi_slope_samples_are_full(const p2pi_slope_samples *self);
double p2pi_slope_samples_mean(const p2pi_slope_samples *self);
/** Returns the standard deviation of one sample from the straight line through all. */
double p2pi_slope_samples_scatter(const p2pi_slope_samples *self);

#endif
