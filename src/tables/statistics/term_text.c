/* Formats a coefficient table as CSV or human-readable text. */
#include "core/base/decimal.h"
#include "core/base/host.h"
#include "core/base/text.h"

#include <math.h>
#include <p2popt/internal/statistics.h>
#include <p2popt/option.h>
#include <stdio.h>
#include <string.h>

enum { NAME_WIDTH_MAX = 40, NUMBER_WIDTH = 11 };

/* ---- CSV */

static void
put_number(FILE *stream, double value)
{
    char number[32] = "";

    if (isfinite(value))
        p2pi_text_real(number, sizeof number, value);
    fprintf(stream, ",%s", number);
}

static void
put_term(FILE *stream, const p2p_term *term)
{
    p2p_csv_put_text(stream, "", term->name);
    put_number(stream, term->estimate);
    put_number(stream, term->ratio);
    fprintf(stream, ",%d\n", term->is_reference);
}

p2p_status
p2p_coefficient_table_save(const p2p_coefficient_table *self, p2p_save *save, const char *path)
{
    FILE *stream;

    if (self == NULL || path == NULL)
        return p2pi_fail_null(__func__);
    P2P_TRY(p2p_save_open(save, path, P2P_FILE_PLAIN, &stream));
    fputs("term,estimate,ratio,reference\n", stream);
    for (size_t k = 0; k < self->term_count; k++)
        put_term(stream, &self->terms[k]);
    return P2P_OK;
}

/* ---- text */

typedef struct {
    const p2p_coefficient_table *table;
    char *text;
    size_t cap;
    int name_width;
} page;

#define ADD(self, ...) p2pi_text_append((self)->text, (self)->cap, __VA_ARGS__)

/* Returns the number of UTF-8 characters of a name to print, and their length in *bytes. It stops at a control
 * character, because level names come from other sites. */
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

/* Prints 4 significant digits, and up to 8 for a ratio near 1, whose distance from 1 is what matters. A non-finite
 * value is omitted, as in the result files. */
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
add_heading(const page *self)
{
    const p2p_coefficient_table *t = self->table;

    ADD(self, "%.40s\n", t->model);
    if (t->event != NULL)
        ADD(self, "the event is %.200s\n", t->event);
    if (t->left_out > 0)
        ADD(self, "%zu %s left out because of missing values\n", t->left_out,
            t->left_out == 1 ? "row is" : "rows are");
    add_name(self, "term");
    ADD(self, " %*s", NUMBER_WIDTH, "estimate");
    if (t->ratio != NULL)
        ADD(self, " %*.20s", NUMBER_WIDTH + 2, t->ratio);
    ADD(self, "\n");
}

static void
add_term(const page *self, const p2p_term *term)
{
    add_name(self, term->name);
    if (isnan(term->estimate)) {
        ADD(self, " %*s\n", NUMBER_WIDTH, "no estimate");
        return;
    }
    ADD(self, " %*s", NUMBER_WIDTH, term->is_reference ? "reference" : number_text(term->estimate, false).s);
    if (self->table->ratio != NULL && !term->is_reference)
        ADD(self, " %*s", NUMBER_WIDTH + 2, number_text(term->ratio, true).s);
    ADD(self, "\n");
}

void
p2p_coefficient_table_format(const p2p_coefficient_table *table, size_t most, char *text, size_t cap)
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
    for (size_t i = 0; i < table->caveat_count; i++)
        ADD(&self, "caveat: %.200s\n", table->caveats[i]);
}
