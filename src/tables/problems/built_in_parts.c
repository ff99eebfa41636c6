/* Helpers shared by the built-in problems: random data, initial points, classes, and row and column magnitudes. */
#include "tables/problems/built_in.h"

#include "core/base/fail.h"
#include "core/base/word_index.h"

#include <math.h>
#include <p2popt/random.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

p2p_status
p2pi_problem_draw(p2p_problem *self, uint32_t round, size_t n, double low, double high, double **out)
{
    p2p_random r = p2p_random_open(self->seed, (uint32_t)self->node, round, P2P_STREAM_DATA);

    if ((*out = p2pi_arena_array(self->arena, n, sizeof **out)) == NULL)
        return P2P_ENOMEM;
    p2p_random_uniform(&r, n, *out);
    for (size_t i = 0; i < n; i++)
        (*out)[i] = low + (high - low) * (*out)[i];
    return P2P_OK;
}

void
p2pi_problem_small_start(p2p_problem *self, double *x)
{
    const double standard_deviation = 0.1;
    p2p_random r = p2p_random_open(self->seed, 0, 0, P2P_STREAM_INIT);

    p2p_random_normal(&r, self->dim, x);
    for (size_t i = 0; i < self->dim; i++)
        x[i] *= standard_deviation;
}

p2p_status
p2pi_problem_set_notice(p2p_problem *self, const char *text)
{
    return (self->notice = p2pi_arena_text(self->arena, text)) != NULL ? P2P_OK : P2P_ENOMEM;
}

p2p_status
p2pi_problem_classes(p2p_problem *self, int64_t requested, size_t *count, const uint32_t **labels)
{
    char notice[P2PI_NOTICE_MAX];
    uint32_t *numbers;
    double scale, shift;

    *count = requested == P2P_AUTO_INT ? 0 : (size_t)requested;
    P2P_TRY(p2pi_classes_numbers(&self->data->classes, count, &scale, &shift));
    if (*count < 2)
        return p2p_fail(P2P_EINVAL, "one class: expected at least two");
    if ((numbers = p2pi_arena_array(self->arena, self->samples, sizeof *numbers)) == NULL)
        return P2P_ENOMEM;
    for (size_t j = 0; j < self->samples; j++)
        numbers[j] = (uint32_t)(self->data->labels[j] * scale + shift);
    *labels = numbers;
    if (shift != -1)
        return P2P_OK;
    snprintf(notice, sizeof notice, "labels 1 to %zu are taken as classes 0 to %zu", *count, *count - 1);
    return p2pi_problem_set_notice(self, notice);
}

/* A label as the file has it. */
static p2p_text
class_name(const p2p_column *label, double value)
{
    p2p_text name;

    if (value >= 0 && value < (double)label->level_count)
        snprintf(name.s, sizeof name.s, "%s", label->levels[(size_t)value]);
    else
        snprintf(name.s, sizeof name.s, "%d", (int)value);
    return name;
}

/*
 * Decide whether the first of the two classes is the positive one. The option `positive` names it. Otherwise it is
 * the second, unless the names make the choice evident. A model that reports the odds of an event refuses to guess
 * between two words in a user's table.
 */
static p2p_status
choose_positive_class(const p2p_problem *self, const p2p_text names[2], const char *positive, bool is_event,
                      bool *is_first)
{
    const p2p_column *label = &self->data->schema.label;

    if (positive[0] == '\0') {
        const bool must_be_evident = is_event && label->level_count > 0 && self->data->whole->is_user_table;

        *is_first = p2pi_event_is_evident(names[1].s, names[0].s);
        if (must_be_evident && p2pi_event_require_evident(names[0].s, names[1].s, self->vt->entry.name) != P2P_OK)
            return P2P_EINVAL;
        return P2P_OK;
    }
    const size_t found = p2pi_word_among(positive + (label->level_count == 0 && positive[0] == '+'),
                                         (const char *[]){ names[0].s, names[1].s }, 2);

    *is_first = found == 0;
    if (found == P2PI_NO_WORD)
        return p2p_fail(P2P_EINVAL, "positive=%.64s: expected the class \"%.64s\" or \"%.64s\"", positive, names[0].s,
                        names[1].s);
    return P2P_OK;
}

/* Store the event that the model predicts, as in "smoker=yes". */
static p2p_status
name_event(p2p_problem *self, const p2p_text *positive)
{
    const char *label = self->data->schema.label.name;
    char event[2 * P2P_TEXT_MAX];

    snprintf(event, sizeof event, "%s=%.*s", label != NULL ? label : "label", P2P_TEXT_MAX - 1, positive->s);
    self->event = p2pi_arena_text(self->arena, event);
    return self->event != NULL ? P2P_OK : P2P_ENOMEM;
}

static p2p_status
announce_positive_class(p2p_problem *self, const p2p_text *positive, const p2p_text *negative)
{
    char notice[P2PI_NOTICE_MAX];

    snprintf(notice, sizeof notice,
             "the positive class is \"%.64s\"; the problem option positive=%.64s selects the other one", positive->s,
             negative->s);
    return p2pi_problem_set_notice(self, notice);
}

/* Find the map label * scale + shift that takes the positive class to +1, and the other one to -1. */
p2p_status
p2pi_problem_signs(p2p_problem *self, const char *positive, bool is_event, double *scale, double *shift)
{
    const p2p_column *label = &self->data->schema.label;
    bool swaps;

    P2P_TRY(p2pi_classes_signs(&self->data->classes, scale, shift));
    if (self->data->is_substitute)
        return P2P_OK;
    if (label->level_count == 1)
        return p2p_fail(P2P_EINVAL, "all labels are \"%.64s\": expected two classes", label->levels[0]);
    const p2p_text names[2] = { class_name(label, (-1 - *shift) / *scale), class_name(label, (1 - *shift) / *scale) };

    P2P_TRY(choose_positive_class(self, names, positive, is_event, &swaps));
    if (swaps) {
        *scale = -*scale;
        *shift = -*shift;
    }
    P2P_TRY(name_event(self, &names[!swaps]));
    if (*scale == 1 && !self->data->whole->is_user_table) /* the labels are the signs already */
        return P2P_OK;
    return announce_positive_class(self, &names[!swaps], &names[swaps]);
}

/* Sets diagonal_share to the largest diagonal entry of A'A / rows, divided by its largest eigenvalue `largest`. */
p2p_status
p2pi_problem_measure_diagonal(p2p_problem *self, const p2pi_rows *a, double largest)
{
    double *squares = calloc(a->cols + 1, sizeof *squares); /* of each column */

    if (squares == NULL)
        return p2pi_fail_memory("problem", (a->cols + 1) * sizeof *squares);
    p2pi_rows_column_squares(a, squares);
    squares[a->cols] = a->ones ? (double)a->rows : 0;
    if (largest > 0)
        self->diagonal_share =
            p2p_vec_norminf((p2p_view){ squares, a->cols + 1, P2P_F64 }) / (double)a->rows / largest;
    free(squares);
    return P2P_OK;
}

/* Returns the squared norm of a row after subtracting the column means. The row's entries and the means are both
 * sorted by feature, and are merged. */
static double
centred_square(const p2pi_rows *a, size_t row, const p2pi_scales *centres)
{
    const size_t begin = a->columns != NULL ? a->starts[row] : row * a->cols;
    const size_t end = a->columns != NULL ? a->starts[row + 1] : begin + a->cols;
    const p2pi_centre *next = centres->centres, *last = next + centres->centre_count;
    double square = a->ones;

    for (size_t i = begin; i < end; i++) {
        const size_t feature = a->columns != NULL ? a->columns[i] : i - begin;
        double value = a->values[i];

        for (; next < last && next->feature < feature; next++)
            square += next->mean * next->mean;
        if (next < last && next->feature == feature)
            value -= (next++)->mean;
        square += value * value;
    }
    for (; next < last; next++)
        square += next->mean * next->mean;
    return square;
}

double
p2pi_row_length(const p2pi_rows *a, size_t row, const p2pi_scales *centres)
{
    return sqrt(centres != NULL ? centred_square(a, row, centres) : p2pi_rows_square(a, row));
}

double
p2pi_longest_row(const p2pi_rows *a, const p2pi_scales *centres)
{
    double length = 0;

    for (size_t j = 0; j < a->rows; j++)
        length = fmax(length, p2pi_row_length(a, j, centres));
    return length;
}

/* The mean number of parameters that one row touches: the dimension, times the density for a sparse linear model. */
double
p2pi_problem_row_entries(const p2p_problem *self)
{
    const p2pi_rows *a = self->data != NULL ? &self->data->rows : NULL;

    if (a == NULL || a->columns == NULL || !(self->vt->traits & P2PI_PROBLEM_LINEAR))
        return (double)self->dim;
    return (double)self->dim * (double)a->starts[a->rows] / ((double)a->rows * (double)a->cols);
}
