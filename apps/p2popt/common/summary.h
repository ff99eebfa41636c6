/* The labelled fields that `run` and `node` print when they finish. p2popt-run(1) describes each field. */
#ifndef SUMMARY_H
#define SUMMARY_H

#include "common/summary_field.h"

#include <p2popt/internal/verdict_record.h>
#include <p2popt/swarm.h>
#include <stdio.h>

/** What was run, and how it ended. */
typedef struct {
    const p2p_swarm *swarm;
    size_t dim;             /* 0: unknown */
    const char *parameters; /* the method spec in effect; NULL or "": the one in the configuration */
    const char *transport;  /* NULL: not shown */
    p2p_end end;
    p2p_outcome outcome;
    uint32_t rounds;
    double seconds;
    bool is_simulated; /* `seconds` is simulated time */
} summary_run;

typedef struct {
    double bytes;         /* on the network, to all neighbours */
    double bits, vectors; /* payload, and the number of whole vectors that it represents */
    const char *whose;    /* such as "per node" */
} summary_traffic;

/** The validation losses of the progress reports. Zero it first. */
typedef struct {
    double least, last;
    uint32_t round; /* of the least; 0: there is none */
} summary_validation;

void summary_note_validation(summary_validation *self, uint32_t round, double loss);
/** Print the field Overfitting if the last validation loss is well above the least. */
void summary_print_overfitting(const summary_validation *self);
/** Print the field Minibatches, unless both counts are 0. */
void summary_print_minibatches(uint64_t skipped, uint64_t clipped);
/** Print the field Status, which uses neither the swarm nor its settings. */
void summary_print_status(const summary_run *run);
/** Print the fields that begin every summary: Status, Problem, Network and Method. */
void summary_print_run(const summary_run *run);
/** Print the field Verdict, unless it would only repeat the outcome. */
void summary_print_verdict(const p2p_verdict_record *verdict);
/** Print the field Restart for each kind of restart point that one node computed. */
void summary_print_restart(const p2p_verdict_record *verdict);
/** Returns the label of an optimality measure in a progress line. */
const char *summary_measure_label(p2p_measure measure);
/** Print the field Error bound, if the verdict has a bound on f - f*. */
void summary_print_bound(const p2p_verdict_record *verdict, p2p_end end);
/** Print the fields Accuracy and Validation. Values that are NaN are omitted. */
void summary_print_scores(double accuracy, double validation_loss, double validation_accuracy);
/**
 * Print the fields Traffic and Compression: the bytes sent, and the size of a vector with and without compression.
 */
void summary_print_traffic(const p2p_swarm *swarm, size_t dim, summary_traffic sent);

/** Print the topology, method and compressor of a swarm that has not run yet. Each line begins with the prefix. */
void summary_print_settings(FILE *out, const char *prefix, const p2p_swarm *swarm);
/** Copy a spec, rounding each value with a decimal point to three digits. */
void summary_shorten_numbers(const char *spec, char *text, size_t size);
/** Returns the size of an uncompressed vector in bits. */
double summary_vector_bits(const p2p_swarm *swarm, size_t dim);

#endif
