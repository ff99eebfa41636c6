/* Keeps running sums of the columns, and compares rows with them (totals.h). */
#include "core/base/delimited/totals.h"

#include "core/base/fail.h"
#include "core/base/words.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

/* A spreadsheet adds the exact values, but saves rounded ones. The relative tolerance allows for three digits. */
static const double TOLERANCE = 0.005;
/* A sum that is this multiple of the largest value is outside the range of its column. The factor is a choice. */
static const double OUTSIDE = 1.5;
/* In fewer rows, small integers add up to the next row by chance. */
enum { ROWS_MIN = 5 };

static const char sum_labels[] =
    "total|totals|subtotal|sum|summe|gesamt|insgesamt|gesamtergebnis|ergebnis|totale|totaal|"
    "somme|suma|summa|razem|\u0438\u0442\u043e\u0433\u043e|\u5408\u8a08|\u5408\u8ba1";
static const char statistic_labels[] =
    "average|avg|mean|median|min|max|minimum|maximum|count|std|stdev|mittelwert|moyenne";

typedef struct p2pi_column_total {
    double sum, count;
    double largest;                    /* magnitude, without the first row */
    double first;                      /* value in the first row */
    double earlier_sum, earlier_count; /* before the current group */
} column_total;

p2p_status
p2pi_totals_begin(p2pi_running_sums *out, size_t width)
{
    *out = (p2pi_running_sums){ .width = width, .columns = calloc(width, sizeof *out->columns) };
    return out->columns != NULL ? P2P_OK : p2pi_fail_memory("column sums", width * sizeof *out->columns);
}

void
p2pi_totals_clear(p2pi_running_sums *self)
{
    free(self->columns);
    self->columns = NULL;
}

void
p2pi_totals_add(p2pi_running_sums *self, const double *row)
{
    for (size_t k = 0; k < self->width; k++) {
        column_total *c = &self->columns[k];

        if (isnan(row[k]))
            continue;
        c->sum += row[k];
        c->count++;
        c->largest = fabs(row[k]) > c->largest ? fabs(row[k]) : c->largest;
    }
    for (size_t k = 0; self->rows == 0 && k < self->width; k++) {
        self->columns[k].first = row[k];
        self->columns[k].largest = 0;
    }
    self->rows++;
}

void
p2pi_totals_end_group(p2pi_running_sums *self)
{
    for (column_total *c = self->columns; c < self->columns + self->width; c++) {
        c->earlier_sum = c->sum;
        c->earlier_count = c->count;
    }
}

bool
p2pi_totals_is_numeric(const p2pi_running_sums *self, size_t k)
{
    return self->columns[k].count > 0;
}

/* The label may be the first or the last word, as in "Total 2024" and "Grand total". */
static bool
has_label(const char *key, const char *labels)
{
    const char *last = strrchr(key, ' ');

    return p2pi_is_among((p2pi_span){ key, strcspn(key, " :") }, labels) ||
           (last != NULL && p2pi_is_among((p2pi_span){ last + 1, strcspn(last + 1, ":") }, labels));
}

p2pi_row_label
p2pi_totals_label(const char *const *texts, size_t width)
{
    char key[P2PI_WORD_KEY];
    size_t k = 0;

    while (k < width && (unsigned char)texts[k][0] < 'A')
        k++;
    if (k == width)
        return P2PI_NO_LABEL;
    p2pi_word_key(key, texts[k]);
    if (has_label(key, sum_labels))
        return P2PI_LABEL_OF_SUMS;
    return has_label(key, statistic_labels) ? P2PI_LABEL_OF_STATISTICS : P2PI_NO_LABEL;
}

static bool
is_close(double value, double wanted)
{
    return wanted != 0 && fabs(value - wanted) <= TOLERANCE * fabs(wanted);
}

bool
p2pi_totals_is_ordinary(const p2pi_running_sums *self, const double *row)
{
    for (size_t k = 0; k < self->width; k++)
        if (!(fabs(row[k]) <= self->columns[k].largest))
            return false;
    return true;
}

/* Each row with a word passes the following tests, so the label, which takes longest, comes last. */
bool
p2pi_totals_are_labelled(const p2pi_running_sums *self, const char *const *texts, const double *row)
{
    size_t numbers = 0, matches = 0;

    for (size_t k = 0; k < self->width; k++) {
        const column_total *c = &self->columns[k];
        const bool is_subtotal = c->count > c->earlier_count + 1 && is_close(row[k], c->sum - c->earlier_sum);

        numbers += fabs(row[k]) > 0;
        matches += is_subtotal || (c->count > 1 && is_close(row[k], c->sum));
    }
    return matches > 0 && 2 * matches >= numbers && p2pi_totals_label(texts, self->width) == P2PI_LABEL_OF_SUMS;
}

/* A column of years is always close to its mean, so only one of three numbers may differ, through its rounding. */
bool
p2pi_totals_are_means(const p2pi_running_sums *self, const char *const *texts, const double *row)
{
    size_t matches = 0, misses = 0;

    if (self->rows < ROWS_MIN)
        return false;
    for (size_t k = 0; k < self->width && 3 * misses <= self->width; k++) {
        const bool is_mean = is_close(row[k] * self->columns[k].count, self->columns[k].sum);

        matches += is_mean;
        misses += !is_mean && !isnan(row[k]);
    }
    return matches > 0 && matches >= 2 * misses && p2pi_totals_label(texts, self->width) == P2PI_LABEL_OF_STATISTICS;
}

/*
 * Most numbers must be sums, and one of them must lie beyond the range of its column. A single sum suffices only if
 * the other columns of numbers are empty. `row` is NULL for the first row.
 */
static bool
has_sums(const p2pi_running_sums *self, const double *row)
{
    size_t numbers = 0, matches = 0, gaps = 0;
    bool stands_out = false;

    for (size_t k = 0; k < self->width; k++) {
        const column_total *c = &self->columns[k];
        const double value = row != NULL ? row[k] : c->first;

        numbers += !isnan(value);
        gaps += isnan(value) && c->count > 0;
        if (is_close(value, row != NULL ? c->sum : c->sum - value)) {
            matches++;
            stands_out |= fabs(value) > OUTSIDE * fmax(c->largest, row != NULL ? fabs(c->first) : 0);
        }
    }
    const bool is_single_sum = numbers == 1 && gaps > 0;

    return stands_out && 2 * matches >= numbers && (matches > 1 || is_single_sum);
}

bool
p2pi_totals_are_evident(const p2pi_running_sums *self, const double *row)
{
    size_t k = 0;

    while (k < self->width && !(fabs(row[k]) > self->columns[k].largest))
        k++;
    return k < self->width && self->rows >= ROWS_MIN && has_sums(self, row);
}

bool
p2pi_totals_come_first(const p2pi_running_sums *self)
{
    return self->rows > ROWS_MIN && has_sums(self, NULL);
}
