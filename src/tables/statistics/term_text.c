/* Formats a coefficient table as CSV or human-readable text. */
#include "core/base/decimal.h"
#include "core/base/file.h"
#include "core/base/host.h"
#include "core/base/text.h"
#include "tables/statistics/distributions.h"
#include "tables/statistics/term_numbers.h"

#include <math.h>
#include <p2popt/internal/statistics.h>
#include <string.h>

enum { NAME_WIDTH_MAX = 40, NUMBER_WIDTH = 11, INTERVAL_WIDTH = 23 };

const p2pi_named_number p2pi_term_numbers[] = {
    { P2PI_NUMBER(p2p_term, estimate) },   { P2PI_NUMBER(p2p_term, standard_error) },
    { P2PI_NUMBER(p2p_term, low) },        { P2PI_NUMBER(p2p_term, high) },
    { P2PI_NUMBER(p2p_term, statistic) },  { P2PI_NUMBER(p2p_term, p_value) },
    { P2PI_NUMBER(p2p_term, ratio) },      { P2PI_NUMBER(p2p_term, ratio_low) },
    { P2PI_NUMBER(p2p_term, ratio_high) }, { NULL, 0 },
};

p2p_term
p2pi_term_make(const char *name, double estimate, double error, double degrees, bool has_ratio)
{
    const double significance = 0.05, margin = p2pi_critical_value(significance, degrees) * error;
    const double unit = has_ratio ? 1 : NAN;

    return (p2p_term){ .name = name,
                       .estimate = estimate,
                       .standard_error = error,
                       .low = estimate - margin,
                       .high = estimate + margin,
                       .statistic = estimate / error,
                       .p_value = p2pi_two_sided_p(estimate / error, degrees),
                       .ratio = unit * exp(estimate),
                       .ratio_low = unit * exp(estimate - margin),
                       .ratio_high = unit * exp(estimate + margin) };
}

/* ---- CSV */

void
p2pi_csv_put_text(FILE *stream, const char *text)
{
    const char *quote = strpbrk(text, ",\"\r\n") != NULL ? "\"" : "";

    fputs(quote, stream);
    for (; *text != '\0'; text++)
        fputs(*text == '"' ? "\"\"" : (char[]){ *text, '\0' }, stream);
    fputs(quote, stream);
}

static void
put_term(FILE *stream, const p2p_term *term)
{
    p2pi_csv_put_text(stream, term->name);
    for (const p2pi_named_number *n = p2pi_term_numbers; n->name != NULL; n++) {
        char number[32] = "";

        if (isfinite(p2pi_named_number_get(n, term)))
            p2pi_text_real(number, sizeof number, p2pi_named_number_get(n, term));
        fprintf(stream, ",%s", number);
    }
    fprintf(stream, ",%d\n", term->is_reference);
}

p2p_status
p2p_statistics_write(const p2p_statistics *self, const char *path)
{
    p2pi_new_file file;

    if (self == NULL || path == NULL)
        return p2pi_fail_null(__func__);
    P2P_TRY(p2pi_file_begin(&file, path, P2PI_FILE_UMASK));
    fputs("term", file.stream);
    for (const p2pi_named_number *n = p2pi_term_numbers; n->name != NULL; n++)
        fprintf(file.stream, ",%s", n->name);
    fputs(",reference\n", file.stream);
    for (size_t k = 0; k < self->term_count; k++)
        put_term(file.stream, &self->terms[k]);
    return p2pi_file_commit(&file);
}

/* ---- text */

typedef struct {
    const p2p_statistics *table;
    char *text;
    size_t cap;
    int name_width;
} page;

#define ADD(self, ...) p2pi_text_append((self)->text, (self)->cap, __VA_ARGS__)

/* Returns the characters of a name that fit, and sets their bytes. Levels come from other sites. */
static int
measure(const char *name, int *bytes)
{
    int characters = 0;

    for (*bytes = 0; (unsigned char)name[*bytes] >= ' '; ++*bytes)
        if (((unsigned char)name[*bytes] & 0xc0) != 0x80 && ++characters > NAME_WIDTH_MAX)
            return NAME_WIDTH_MAX;
    return characters;
}

static void
add_name(const page *self, const char *name)
{
    int bytes;
    const int characters = measure(name, &bytes);

    ADD(self, "%.*s%*s", bytes, name, self->name_width - characters, "");
}

/* A ratio near 1 needs more digits, because its distance from 1 is of interest. The files have no infinity either. */
static p2p_text
number_text(double value, bool is_ratio)
{
    const double zeros = is_ratio && value != 1 ? floor(-log10(fabs(value - 1))) : 0;
    p2p_text out = { "-" };

    if (isfinite(value))
        p2pi_print(out.s, sizeof out.s, "%.*g", 4 + (int)fmin(fmax(zeros - 1, 0), 4), value);
    return out;
}

static void
add_statistic(const page *self, const char *before, double value, const char *after)
{
    if (!isnan(value))
        ADD(self, ", %s%.*g%s", before, value == round(value) ? 15 : 6, value, after);
}

static void
add_heading(const page *self)
{
    const p2p_statistics *t = self->table;

    ADD(self, "%.40s", t->model);
    add_statistic(self, "", t->fit.rows, " rows");
    add_statistic(self, "", t->fit.events, " events");
    add_statistic(self, "deviance ", t->fit.deviance, "");
    add_statistic(self, "AIC ", t->fit.aic, "");
    add_statistic(self, "residual standard error ", sqrt(t->fit.dispersion), "");
    ADD(self, "\n");
    if (t->event != NULL)
        ADD(self, "the event is %.200s\n", t->event);
    if (t->left_out > 0)
        ADD(self, "%zu more %s left out because of missing values\n", t->left_out,
            t->left_out == 1 ? "row is" : "rows are");
    add_name(self, "term");
    ADD(self, " %*s", NUMBER_WIDTH, "estimate");
    if (t->note == NULL)
        ADD(self, " %*s", NUMBER_WIDTH, "std. error");
    if (t->ratio != NULL)
        ADD(self, " %*.20s", NUMBER_WIDTH + 2, t->ratio);
    if (t->note == NULL)
        ADD(self, " %*s %8s", INTERVAL_WIDTH, "95 % interval", "p-value");
    ADD(self, "\n");
}

static void
add_test(const page *self, const p2p_term *term)
{
    const bool is_ratio = self->table->ratio != NULL;
    char interval[64];

    p2pi_print(interval, sizeof interval, "%.20s to %.20s",
               number_text(is_ratio ? term->ratio_low : term->low, is_ratio).s,
               number_text(is_ratio ? term->ratio_high : term->high, is_ratio).s);
    ADD(self, " %*s", INTERVAL_WIDTH, interval);
    if (term->p_value < 1e-99)
        ADD(self, " %8s", "<1e-99");
    else
        ADD(self, term->p_value >= 1e-3 ? " %8.4f" : " %8.1e", term->p_value);
}

static void
add_term(const page *self, const p2p_term *term)
{
    const bool has_errors = self->table->note == NULL && !term->is_reference;

    add_name(self, term->name);
    if (isnan(term->estimate)) {
        ADD(self, " %*s\n", NUMBER_WIDTH, "no estimate");
        return;
    }
    ADD(self, " %*s", NUMBER_WIDTH, term->is_reference ? "reference" : number_text(term->estimate, false).s);
    if (has_errors)
        ADD(self, " %*s", NUMBER_WIDTH, number_text(term->standard_error, false).s);
    if (self->table->ratio != NULL && !term->is_reference)
        ADD(self, " %*s", NUMBER_WIDTH + 2, number_text(term->ratio, true).s);
    if (has_errors)
        add_test(self, term);
    ADD(self, "\n");
}

void
p2p_statistics_format(const p2p_statistics *table, size_t most, char *text, size_t cap)
{
    page self = { .table = table, .text = text, .cap = cap, .name_width = (int)strlen("term") };
    const size_t terms = table != NULL ? table->term_count : 0, count = most < terms ? most : terms;

    if (text != NULL && cap > 0)
        text[0] = '\0';
    if (table == NULL || text == NULL || cap == 0)
        return;
    for (size_t k = 0; k < count; k++) {
        int bytes;
        const int width = measure(table->terms[k].name, &bytes);

        self.name_width = width > self.name_width ? width : self.name_width;
    }
    add_heading(&self);
    for (size_t k = 0; k < count; k++)
        add_term(&self, &table->terms[k]);
    if (count < table->term_count)
        ADD(&self, "and %zu more terms\n", table->term_count - count);
    if (table->note != NULL)
        ADD(&self, "no standard errors: %.200s\n", table->note);
    for (size_t i = 0; i < table->caveat_count; i++)
        ADD(&self, "caveat: %.200s\n", table->caveats[i]);
}
