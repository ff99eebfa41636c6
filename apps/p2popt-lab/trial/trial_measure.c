/*
 * Extracts a measurement from a trial's output, specified as "FIELD", "FIELD tail" or "FIELD when FIELD <= NUMBER".
 */
#include "trial/trial_measure.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

/* Returns true if the text is a number. It may have a unit if the field is a time or a size. */
static bool
read_limit(const char *field, const char *text, double *limit)
{
    char *end;

    if (strstr(field, "seconds") != NULL)
        return p2p_quantity_parse(P2P_TIME, field, text, limit) == P2P_OK;
    if (strstr(field, "bits") != NULL)
        return p2p_quantity_parse(P2P_BITS, field, text, limit) == P2P_OK;
    if (strstr(field, "bytes") != NULL)
        return p2p_quantity_parse(P2P_SIZE, field, text, limit) == P2P_OK;
    *limit = strtod(text, &end);
    return end > text && *end == '\0' && isfinite(*limit);
}

/* Returns true if the words are "when FIELD <= NUMBER", or the same with ">=". */
static bool
read_trigger(trial_measure *m, char *words)
{
    const char *when = strsep(&words, " "), *relation;

    m->trigger = strsep(&words, " ");
    relation = strsep(&words, " ");
    if (words == NULL || strcmp(when, "when") != 0)
        return false;
    m->rising = strcmp(relation, ">=") == 0;
    return (m->rising || strcmp(relation, "<=") == 0) && read_limit(m->trigger, words, &m->limit);
}

p2p_status
trial_measure_parse(trial_measure *out, char *words)
{
    *out = (trial_measure){ .field = strsep(&words, " "), .reading = MEASURE_FINAL };
    if (words != NULL)
        out->reading = strcmp(words, "tail") == 0 ? MEASURE_TAIL : MEASURE_WHEN;
    if (out->field == NULL || (out->reading == MEASURE_WHEN && !read_trigger(out, words)))
        return p2p_fail(P2P_EPARSE, "expected FIELD, FIELD tail, or FIELD when FIELD <=|>= NUMBER");
    return P2P_OK;
}

bool
trial_measure_is_accuracy(const trial_measure *self)
{
    return strstr(self->field, "accuracy") != NULL;
}

static double
worst_value(const trial_measure *m)
{
    return trial_measure_is_accuracy(m) ? 0 : INFINITY;
}

/* A cost grows with the rounds. */
static bool
is_cost(const char *field)
{
    return strcmp(field, "round") == 0 || strcmp(field, "seconds") == 0 || strstr(field, "_per_node") != NULL;
}

static bool
has_budget(const trial_measure *m)
{
    return m->rising && is_cost(m->trigger) && !is_cost(m->field);
}

static bool
meets_limit(const trial_measure *m, double trigger)
{
    return m->rising ? trigger >= m->limit : trigger <= m->limit;
}

/* The limit counts as missed only if both fields exist, so that a wrong name cannot make a competitor lose. */
static double
value_when(const trial_measure *m, const trial_outcome *outcome)
{
    double never = NAN;

    for (size_t i = 0; i < outcome->reports.count; i++) {
        const double trigger = trial_reported(outcome, i, m->trigger), value = trial_reported(outcome, i, m->field);

        if (meets_limit(m, trigger))
            return value;
        if (!isnan(trigger) && !isnan(value))
            never = has_budget(m) ? value : worst_value(m);
    }
    return never;
}

static double
tail_mean(const char *field, const trial_outcome *outcome)
{
    const size_t count = outcome->reports.count, first = 3 * count / 4;
    double sum = 0;

    for (size_t i = first; i < count; i++)
        sum += trial_reported(outcome, i, field);
    return count > 0 ? sum / (double)(count - first) : NAN;
}

double
trial_measure_value(const trial_measure *self, const trial_outcome *outcome)
{
    if (outcome->diverged)
        return worst_value(self);
    if (self->reading == MEASURE_FINAL)
        return trial_final(outcome, self->field);
    return self->reading == MEASURE_WHEN ? value_when(self, outcome) : tail_mean(self->field, outcome);
}

/* The trigger shows how near a run has come to its limit. Other runs are judged by their loss. */
double
trial_measure_shortfall(const trial_measure *self, const trial_outcome *outcome)
{
    const double gap = trial_final(outcome, "gap"), value = trial_final(outcome, "objective");

    if (outcome->diverged)
        return INFINITY;
    if (self->reading == MEASURE_WHEN)
        return (self->rising ? -1 : 1) * trial_reported(outcome, outcome->reports.count - 1, self->trigger);
    if (!isnan(gap))
        return gap;
    return isnan(value) ? 0 : value;
}

double
trial_measure_bound(const trial_measure *self, const trial_outcome *outcome)
{
    if (self->reading != MEASURE_WHEN || outcome->diverged)
        return NAN;
    for (size_t i = 0; i < outcome->reports.count; i++)
        if (meets_limit(self, trial_reported(outcome, i, self->trigger)))
            return NAN;
    if (has_budget(self))
        return trial_measure_is_accuracy(self) ? INFINITY : -INFINITY;
    return is_cost(self->field) ? trial_reported(outcome, outcome->reports.count - 1, self->field) : NAN;
}
