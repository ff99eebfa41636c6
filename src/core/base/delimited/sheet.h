/*
 * The reader of delimited text, for tables, graphs and positions. A "sheet" is such a file as a spreadsheet or a logger
 * saves it, in which the table may have titles above it, totals and notes below it, and empty columns beside it. The
 * reader finds the table's rectangle (rectangle.c), settles one number format for each column (number_formats.c), and
 * passes on the rows (sheet_rows.c).
 */
#ifndef P2PI_SHEET_H
#define P2PI_SHEET_H

#include "core/base/delimited/spelled_number.h"
#include "core/base/delimited/text_lines.h"
#include "core/base/word_index.h"

/** One row. Cell k is numbers[k], or texts[k] if that number is NaN. Only a binary file has texts that are NULL. */
typedef struct {
    size_t count;
    const char *const *texts;
    const double *numbers;
} p2pi_cells;

/** An error ends the reading. The reader puts the place in front of the message of P2P_EPARSE. */
typedef p2p_status p2pi_visit_cells(void *user, const p2pi_cells *row);

/** One of the first records of the file that are not empty. */
typedef struct {
    size_t line; /* in which it begins, from 1 */
    size_t count;
    const char **texts;
    bool is_comment;  /* it begins with "# ", which is not part of its first text */
    bool follows_gap; /* an empty line or row precedes it */
} p2pi_sheet_record;

typedef struct {
    char decimal;         /* '.' or ','; 0: no number has needed it yet */
    bool is_plain;        /* the decimal mark is a point */
    char unit[P2PI_UNIT]; /* of all numbers; "": none */
    const char *problem;  /* "FILE:LINE: ..." for a number that has two readings, or contradicts the others */
} p2pi_number_format;

/** Lines below the header that are not rows. */
typedef struct {
    size_t count, first; /* first: its line */
} p2pi_skipped_lines;

typedef struct {
    p2pi_skipped_lines totals, notes, headers;
} p2pi_skipped;

typedef struct {
    /* set by the caller */
    const char *path; /* for messages */
    p2p_status (*read_lines)(const void *file, p2pi_visit_line *visit, void *user);
    const void *file;
    bool (*is_missing)(const void *file, const char *text); /* NULL: only empty cells are */
    p2pi_word_index known;                                  /* names that the header should contain */
    char delimiter, decimal;                                /* 0: find it */
    bool keeps_all_rows;                                    /* each line below the header is a row */
    p2pi_arena *arena;

    /* set by p2pi_sheet_open */
    char other_delimiter;    /* also fits the first lines; 0: none */
    size_t titles;           /* records above the table */
    p2pi_sheet_record *head; /* the first records of the table, beginning with the header if there is one */
    size_t head_count;
    size_t header_count; /* records of the header, if there is one. Later ones often have the units */
    size_t left, width;  /* the number of empty columns before the table, and of its own columns */
    bool has_row_names;  /* the first record lacks its first field, as in R's write.table */

    /* set by p2pi_sheet_begin and p2pi_sheet_read */
    bool has_header;
    p2pi_number_format *formats;
    bool is_surveyed;     /* the formats and last_row are based on the whole file, and not only on the head */
    size_t last_row;      /* line of the last record that has the shape of a row */
    size_t line;          /* of the row that the visitor has */
    p2pi_skipped skipped; /* in the latest complete pass */
} p2pi_sheet;

/** Find the delimiter and the rectangle. head_count is 0 for an empty file. Errors: those of read_lines. */
p2p_status p2pi_sheet_open(p2pi_sheet *self);
/** Prepare to read the rows, once the caller has decided whether head[0] is a header. P2P_ENOMEM. */
p2p_status p2pi_sheet_begin(p2pi_sheet *self, bool has_header);
/**
 * Visit the rows, each with `width` cells. Afterwards, the caller must check the `problem` of each column whose numbers
 * it has used. P2P_EPARSE, P2P_ENOMEM, and the errors of read_lines and of the visitor.
 */
p2p_status p2pi_sheet_read(p2pi_sheet *self, p2pi_visit_cells *visit, void *user);

static inline bool
p2pi_sheet_is_missing(const p2pi_sheet *self, const char *text)
{
    return *p2pi_skip_spaces(text) == '\0' || (self->is_missing != NULL && self->is_missing(self->file, text));
}

#endif
