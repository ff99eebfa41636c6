/*
 * Extracts a measurement from a trial's output, specified as "FIELD", "FIELD tail" or "FIELD when FIELD <= NUMBER".
 */
#ifndef TRIAL_MEASURE_H
#define TRIAL_MEASURE_H

#include "trial/trial_outcome.h"

typedef enum { MEASURE_FINAL, MEASURE_WHEN, MEASURE_TAIL } measure_reading;

typedef struct {
    const char *field;
    measure_reading reading;
    /* MEASURE_WHEN reads the first report in which the field trigger has fallen, or risen, to the limit. */
    const char *trigger;
    bool rising;
    double limit;
} trial_measure;

/** Parse words that single blanks separate. The measure points into them, and they are changed. P2P_EPARSE. */
p2p_status trial_measure_parse(trial_measure *out, char *words);

/**
 * Returns true if the field is an accuracy. Its worst value is 0, and the worst value of other fields is infinite.
 */
bool trial_measure_is_accuracy(const trial_measure *self);

/**
 * Get the value. It is the worst one after a divergence or a missed limit. A run that ends before it has spent a
 * budget, as in "gap when round >= 100", has its last value. NaN: the output has no such number.
 */
double trial_measure_value(const trial_measure *self, const trial_outcome *outcome);

/** Get the number that decides between equal values; see p2p_trial. */
double trial_measure_shortfall(const trial_measure *self, const trial_outcome *outcome);

/** Get the best value that more rounds might give; see p2p_trial. */
double trial_measure_bound(const trial_measure *self, const trial_outcome *outcome);

#endif
