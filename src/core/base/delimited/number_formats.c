/*
 * Settles one number format for each column (number_formats.h). A cell such as 1,500 has two readings, so the other
 * cells of its column decide, and then the other columns. The head of the file usually suffices. Otherwise the first
 * cell that it cannot decide causes one extra pass, which a clean file never needs. A decision is final, because
 * earlier rows were read by it.
 */
#include "core/base/delimited/number_formats.h"

#include "core/base/delimited/sheet_head.h"
#include "core/base/delimited/sheet_records.h"
#include "core/base/delimited/totals.h"
#include "core/base/fail.h"
#include "core/base/token.h"

#include <stdlib.h>
#include <string.h>

enum { POINT = 1, COMMA = 2 };
enum { STATISTICS_MAX = 8 }; /* rows below a table */

/* What the cells of a column show. */
typedef struct {
    size_t numbers, words;
    char first_decimal;
    unsigned char decimals, doubtful; /* sets of POINT and COMMA */
    bool has_integers;                /* without any mark */
    bool has_bare;                    /* a number other than 0 has no unit */
    bool has_two_units, is_money;
    char unit[P2PI_UNIT];
} evidence;

typedef struct {
    p2pi_sheet *sheet;
    evidence *columns;
    size_t statistics; /* rows with such a label; above STATISTICS_MAX: it is a level */
} survey;

static unsigned char
bit_of(char mark)
{
    return (unsigned char)((mark == '.') * POINT + (mark == ',') * COMMA);
}

static void
add_number(evidence *e, const p2pi_spelled_number *n)
{
    e->numbers++;
    e->first_decimal = e->first_decimal != 0 ? e->first_decimal : n->decimal;
    e->decimals |= bit_of(n->decimal);
    e->doubtful |= bit_of(n->doubtful);
    e->has_integers |= n->decimal == 0 && n->doubtful == 0;
    e->has_bare |= n->unit[0] == '\0' && n->value != 0;
    if (e->unit[0] == '\0') {
        strcpy(e->unit, n->unit);
        e->is_money = n->is_money;
    }
    e->has_two_units |= n->unit[0] != '\0' && strcmp(e->unit, n->unit) != 0;
}

/* A label such as "Average" is an ordinary level if it also occurs among the other rows, or in many rows. */
static bool
may_follow_table(survey *self, const char *const *texts)
{
    const size_t width = self->sheet->width;
    const p2pi_row_label label = p2pi_totals_label(texts, width);

    if (label == P2PI_LABEL_OF_STATISTICS)
        return ++self->statistics <= STATISTICS_MAX;
    if (label == P2PI_LABEL_OF_SUMS || p2pi_texts_only(texts, width) < width)
        return true;
    self->statistics += self->statistics > 0 ? STATISTICS_MAX : 0;
    return false;
}

static p2p_status
add_record(void *user, const p2pi_sheet_record *r)
{
    survey *self = user;
    p2pi_sheet *sheet = self->sheet;
    const char *const *texts = r->texts + sheet->left;
    p2pi_spelled_number number;

    if (!p2pi_sheet_fits(sheet, r) || p2pi_sheet_repeats_header(sheet, r))
        return P2P_OK;
    const bool may_be_note = may_follow_table(self, texts);

    sheet->last_row = may_be_note ? sheet->last_row : r->line;
    for (size_t k = 0; k < sheet->width; k++) {
        if (p2pi_sheet_is_missing(sheet, texts[k]))
            continue;
        if (p2pi_spelled_number_read(texts[k], &number))
            add_number(&self->columns[k], &number);
        else
            self->columns[k].words += !may_be_note;
    }
    return P2P_OK;
}

/*
 * Returns the decimal mark of a column that has only doubtful marks, or 0. `others` are the marks of the file. Programs
 * write points, and people who group with points separate their fields by semicolons or tabs. In a file with tabs,
 * only whole numbers such as 850 beside 6.250 raise that suspicion.
 */
static char
decimal_by_custom(const p2pi_sheet *self, const evidence *e, unsigned others)
{
    if (others == POINT || others == COMMA)
        return others == POINT ? '.' : ',';
    if (e->doubtful == COMMA)
        return strcmp(e->unit, "$") == 0 || strcmp(e->unit, "\u00a3") == 0 ? '.' : 0;
    if (e->doubtful != POINT || others != 0 || self->delimiter == ';')
        return 0;
    return self->delimiter != '\t' || !e->has_integers ? '.' : 0;
}

/* A unit must fit every cell, because 2WD, 5more and 3rd are words. A currency or a percent sign leaves less doubt. */
static bool
has_unit(const evidence *e)
{
    const bool is_evident = e->is_money || strcmp(e->unit, "%") == 0;
    const size_t words_max = is_evident ? e->numbers - 1 : 0;

    return e->words <= words_max && !e->has_two_units && (e->is_money || !e->has_bare);
}

static void
settle(const survey *self)
{
    p2pi_sheet *sheet = self->sheet;
    unsigned others = 0;

    for (const evidence *e = self->columns; e < self->columns + sheet->width; e++)
        others |= e->numbers > e->words ? e->decimals : 0;
    for (size_t k = 0; k < sheet->width; k++) {
        const evidence *e = &self->columns[k];
        p2pi_number_format *f = &sheet->formats[k];

        if (f->decimal == 0)
            f->decimal = sheet->decimal != 0 ? sheet->decimal : e->first_decimal;
        if (f->decimal == 0 && e->doubtful != 0)
            f->decimal = decimal_by_custom(sheet, e, others);
        f->is_plain = f->decimal == '.';
        if (sheet->is_surveyed && has_unit(e))
            strcpy(f->unit, e->unit);
    }
}

static p2p_status
settle_by(p2pi_sheet *sheet, p2p_status (*read)(const p2pi_sheet *, p2pi_visit_record *, void *))
{
    survey self = { .sheet = sheet, .columns = calloc(sheet->width, sizeof *self.columns) };
    p2p_status st;

    if (self.columns == NULL)
        return p2pi_fail_memory(sheet->path, sheet->width * sizeof *self.columns);
    st = read(sheet, add_record, &self);
    settle(&self);
    free(self.columns);
    return st == P2P_EPARSE ? P2P_OK : st; /* reading the rows reports it */
}

p2p_status
p2pi_formats_begin(p2pi_sheet *self)
{
    if ((self->formats = p2pi_arena_array(self->arena, self->width, sizeof *self->formats)) == NULL)
        return P2P_ENOMEM;
    return settle_by(self, p2pi_sheet_head_records);
}

p2p_status
p2pi_formats_survey(p2pi_sheet *self)
{
    if (self->is_surveyed)
        return P2P_OK;
    self->is_surveyed = true;
    return settle_by(self, p2pi_sheet_records);
}

static p2p_status
note_problem(p2pi_sheet *self, size_t k, const char *text, const p2pi_spelled_number *n)
{
    p2pi_number_format *f = &self->formats[k];
    char problem[1024];

    if (f->problem != NULL || p2pi_sheet_is_missing(self, text))
        return P2P_OK;
    if (n->doubtful != 0)
        p2pi_print(problem, sizeof problem,
                   "%.600s:%zu: \"%.40s\" in column %zu is %.15g if the %s separates thousands, and otherwise %.15g",
                   self->path, self->line, text, k + 1, n->grouped, n->doubtful == '.' ? "point" : "comma", n->value);
    else
        p2pi_print(problem, sizeof problem, "%.600s:%zu: \"%.40s\" in column %zu contradicts the decimal %s of %s",
                   self->path, self->line, text, k + 1, f->decimal == '.' ? "point" : "comma",
                   self->decimal != 0 ? "the decimal option" : "the other numbers");
    f->problem = p2pi_arena_text(self->arena, problem);
    return p2pi_arena_status(self->arena);
}

static p2p_status
read_spelled(p2pi_sheet *self, size_t k, const char *text, double *value)
{
    const p2pi_number_format *f = &self->formats[k];
    p2pi_spelled_number n;

    if (!p2pi_spelled_number_read(text, &n)) {
        if (!p2pi_token_real(text, value)) /* it may have very many digits */
            *value = NAN;
        return P2P_OK;
    }
    if (n.unit[0] != '\0' || (f->decimal == 0 && (n.decimal | n.doubtful) != 0))
        P2P_TRY(p2pi_formats_survey(self));
    *value = f->decimal != 0 && n.doubtful != f->decimal ? n.grouped : n.value;
    if (n.unit[0] != '\0' && strcmp(n.unit, f->unit) != 0)
        *value = NAN;
    const bool contradicts = n.decimal != 0 && f->decimal != 0 && n.decimal != f->decimal;

    return contradicts || (n.doubtful != 0 && f->decimal == 0) ? note_problem(self, k, text, &n) : P2P_OK;
}

/* For the short cells of a column of integers, this is faster than strchr. */
static bool
has_point(const char *text)
{
    while (*text != '\0' && *text != '.')
        text++;
    return *text == '.';
}

p2p_status
p2pi_formats_apply(p2pi_sheet *self, const char *const *texts, double *numbers)
{
    for (size_t k = 0; k < self->width; k++)
        if (!p2pi_token_real(texts[k], &numbers[k]) || (!self->formats[k].is_plain && has_point(texts[k])))
            P2P_TRY(read_spelled(self, k, texts[k], &numbers[k]));
    return P2P_OK;
}
