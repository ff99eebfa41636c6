/*
 * What a compressor of a class can hardly beat: one loop written for nothing but speed, with no message around it, on
 * the same vector in the same run.
 */
#ifndef BENCH_TECHNIQUES_H
#define BENCH_TECHNIQUES_H

#include <p2popt/vector.h>
#include <stddef.h>

typedef struct {
    double read;   /* the largest magnitude: encode, sparse */
    double pack;   /* the same, then codes of 4 bits in pairs: encode, dense */
    double dither; /* the same with a Philox word an entry: encode, dense and random */
    double zero;   /* a zero vector: decode, sparse */
    double unpack; /* codes of 4 bits times the scale: decode, dense */
} bench_techniques;

/** Seconds of each for x, standard normal; y is scratch of its shape. */
bench_techniques bench_measure_techniques(p2p_view x, p2p_vec y, double budget);

#endif
