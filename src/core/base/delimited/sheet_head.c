/* Keeps the first lines of a sheet, and tries each delimiter on them (sheet_head.h). */
#include "core/base/delimited/sheet_head.h"

#include "core/base/delimited/fields.h"
#include "core/base/fail.h"

#include <string.h>
#include <strings.h>

/* The head ends after LINES lines with text other than comments, or earlier if the lines are long. */
enum { LINES = 128, LINES_MIN = 12, LINES_MAX = 1024, BYTES = 1 << 18, BYTES_MAX = 1 << 25 };
enum { SCORED_FIELDS = 32 };

/* Blanks also stand inside fields and around other delimiters, so they must be clearly better. */
static const double BLANK_HANDICAP = 0.25;
/* Cells rarely contain tabs and semicolons. This decides only between otherwise equal scores, as for "oak;2,5". */
static const double STRAY_PENALTY = 0.1;

static const char delimiters[] = ",;\t| ";

typedef struct {
    p2pi_sheet *sheet;
    size_t number, count, with_text, bytes;
    struct {
        const char *text;
        size_t number;
    } lines[LINES_MAX];
} first_lines;

typedef struct {
    p2pi_sheet_record *records;
    size_t count;
    size_t usual, regular; /* the most frequent number of fields, and the records that have it */
    double score;
} attempt;

/* Returns the delimiter in Excel's line "sep=;", or 0. A spreadsheet may have quoted or padded that line. */
static char
declared_delimiter(const char *line)
{
    line += line[0] == '"';
    if (strncasecmp(line, "sep=", 4) != 0 || line[4] == '\0' || line[4] == '"' || (unsigned char)line[4] > '~')
        return 0;
    return line[5 + strspn(line + 5, "\",;\t ")] == '\0' ? line[4] : 0;
}

static p2p_status
keep_line(void *user, char *line)
{
    first_lines *self = user;
    p2pi_sheet *sheet = self->sheet;

    self->number++;
    if (self->count == 0 && declared_delimiter(line) != 0) {
        sheet->delimiter = sheet->delimiter != 0 ? sheet->delimiter : declared_delimiter(line);
        return P2P_OK;
    }
    if (line[strspn(line, " \t")] == '\0' || (self->count == 0 && line[strspn(line, ",;")] == '\0'))
        return P2P_OK;
    self->lines[self->count].number = self->number;
    if ((self->lines[self->count++].text = p2pi_arena_text(sheet->arena, line)) == NULL)
        return P2P_ENOMEM;
    self->with_text += line[0] != '#';
    self->bytes += strlen(line);
    if (self->with_text == LINES || self->count == LINES_MAX)
        return P2PI_ENOUGH;
    const size_t limit = self->with_text >= LINES_MIN ? BYTES : BYTES_MAX;

    return self->bytes > limit && self->count > 1 ? P2PI_ENOUGH : P2P_OK;
}

/* A record of several lines is in the memory of the splitter. */
static p2p_status
keep_fields(p2pi_sheet_record *record, const p2pi_splitter *splitter, bool are_borrowed, p2pi_arena *arena)
{
    record->count = splitter->count;
    if ((record->texts = p2pi_arena_array(arena, record->count, sizeof *record->texts)) == NULL)
        return P2P_ENOMEM;
    for (size_t k = 0; k < record->count; k++)
        record->texts[k] = are_borrowed ? p2pi_arena_text(arena, splitter->fields[k]) : splitter->fields[k];
    return p2pi_arena_status(arena);
}

/*
 * Splits the record that begins in line *i, and moves to its last line. One that does not parse becomes a single field,
 * because it may be a title. If it is a row, the error occurs again when the rows are read.
 */
static p2p_status
split_record(const first_lines *lines, size_t *i, p2pi_splitter *splitter, p2pi_sheet_record *out, p2pi_arena *arena)
{
    const char *text = lines->lines[*i].text;
    size_t last = *i;
    p2p_status st = P2P_OK;

    *out = (p2pi_sheet_record){ .line = lines->lines[*i].number, .is_comment = p2pi_line_is_comment(text) };
    for (splitter->count = 0; st == P2P_OK && splitter->count == 0 && last < lines->count; last++) {
        char *line = p2pi_arena_text(arena, lines->lines[last].text + (last == *i && out->is_comment));

        st = line != NULL ? p2pi_splitter_add(splitter, line) : P2P_ENOMEM;
    }
    if (st == P2P_ENOMEM)
        return st;
    if (st != P2P_OK && splitter->is_too_wide)
        return p2pi_fail_context(st, "%s:%zu", lines->sheet->path, out->line);
    if (splitter->count == 0 || (out->is_comment && last > *i + 1)) {
        p2pi_splitter_clear(splitter);
        return keep_fields(out, &(p2pi_splitter){ .count = 1, .fields = &text }, false, arena);
    }
    st = keep_fields(out, splitter, last > *i + 1, arena);
    *i = last - 1;
    return st;
}

static p2p_status
split_lines(const first_lines *lines, char delimiter, attempt *out, p2pi_arena *arena)
{
    p2pi_splitter splitter = { .delimiter = delimiter };
    size_t previous = 0;
    p2p_status st = P2P_OK;

    *out = (attempt){ .records = p2pi_arena_array(arena, lines->count, sizeof *out->records) };
    if (out->records == NULL)
        return P2P_ENOMEM;
    for (size_t i = 0; i < lines->count && st == P2P_OK; i++) {
        p2pi_sheet_record *record = &out->records[out->count];

        st = split_record(lines, &i, &splitter, record, arena);
        if (st != P2P_OK)
            break;
        if (p2pi_texts_extent(record->texts, record->count) > 0 || (lines->sheet->keeps_all_rows && out->count > 0)) {
            record->follows_gap = record->line > previous + 1;
            previous = lines->lines[i].number;
            out->count++;
        }
    }
    p2pi_splitter_clear(&splitter);
    return st;
}

/* Finds the usual width. Titles have a single field and may outnumber the rows, so they count only below a row. */
static void
find_usual(attempt *self)
{
    size_t singles = 0;

    self->usual = 1;
    for (const p2pi_sheet_record *r = self->records, *end = r + self->count; r < end; r++) {
        size_t same = 0;

        singles += !r->is_comment && r->count == 1 && self->regular > 0;
        for (const p2pi_sheet_record *other = r; other < end && r->count > 1 && !r->is_comment; other++)
            same += other->count == r->count && !other->is_comment;
        if (same > 0 && same >= self->regular) {
            self->usual = r->count;
            self->regular = same;
        }
    }
    if (singles > 2 * self->regular)
        self->usual = 1;
}

/* The right delimiter gives records of equal width, and leaves the numbers whole. */
static void
score(attempt *self)
{
    double records = 0, regular = 0, fields = 0, worth = 0;
    p2pi_spelled_number number;

    for (const p2pi_sheet_record *r = self->records; r < self->records + self->count; r++) {
        if (r->is_comment && r->count != self->usual)
            continue;
        regular += r->count == self->usual || (records == 0 && r->count > 1 && r->count + 1 == self->usual);
        records++;
        for (size_t k = 0; k < r->count && k < SCORED_FIELDS; k++) {
            fields += r->texts[k][0] != '\0';
            worth += p2pi_spelled_number_read(r->texts[k], &number);
            worth -= strpbrk(r->texts[k], ";\t") != NULL ? STRAY_PENALTY : 0;
        }
    }
    self->score = self->usual < 2 || fields == 0 ? 0 : 2 * regular / records + worth / fields;
}

static p2p_status
try_delimiter(const first_lines *lines, char delimiter, attempt *out, p2pi_arena *arena)
{
    P2P_TRY(split_lines(lines, delimiter, out, arena));
    find_usual(out);
    score(out);
    return P2P_OK;
}

static bool
occurs(const first_lines *lines, char delimiter)
{
    for (size_t i = 0; i < lines->count; i++)
        if (strchr(lines->lines[i].text, delimiter) != NULL)
            return true;
    return false;
}

static p2p_status
choose_delimiter(const first_lines *lines, attempt *best)
{
    p2pi_sheet *sheet = lines->sheet;
    attempt tried[sizeof delimiters] = { { 0 } };
    size_t chosen = 0;

    for (size_t i = 0; delimiters[i] != '\0'; i++) {
        if (i == 0 || occurs(lines, delimiters[i]))
            P2P_TRY(try_delimiter(lines, delimiters[i], &tried[i], sheet->arena));
        if (tried[i].score > tried[chosen].score + (delimiters[i] == ' ' ? BLANK_HANDICAP : 0))
            chosen = i;
    }
    for (size_t i = 0; delimiters[i] != ' '; i++)
        if (i != chosen && tried[i].usual > 1 && tried[i].regular == tried[i].count)
            sheet->other_delimiter = delimiters[i];
    sheet->delimiter = delimiters[chosen];
    *best = tried[chosen];
    return P2P_OK;
}

p2p_status
p2pi_sheet_read_head(p2pi_sheet *self, size_t *usual)
{
    first_lines lines = { .sheet = self };
    attempt best;
    const p2p_status st = self->read_lines(self->file, keep_line, &lines);

    if (st != P2P_OK && st != P2PI_ENOUGH)
        return st;
    if (self->delimiter != 0)
        P2P_TRY(try_delimiter(&lines, self->delimiter, &best, self->arena));
    else
        P2P_TRY(choose_delimiter(&lines, &best));
    self->head = best.records;
    self->head_count = best.count;
    *usual = best.usual;
    return P2P_OK;
}
