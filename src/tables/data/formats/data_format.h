/* The interface to file formats. A tabular format only extracts cells, which the code in data/table interprets. */
#ifndef P2PI_DATA_FORMAT_H
#define P2PI_DATA_FORMAT_H

#include "core/base/arena.h"
#include "core/base/delimited/sheet.h"
#include "core/base/spec.h"
#include "tables/data/guesses.h"
#include "tables/data/records.h"

enum { P2PI_PATH_MAX = 4096 };
enum { P2PI_GUESSED, P2PI_YES, P2PI_NO }; /* options header and index */

/** The options that describe the file of one site, and not the meaning of its columns. */
#define P2PI_READING_OPTIONS "na|delimiter|rows|decimal|encoding|arrays"

/** Options common to all tabular formats. List items are separated by '/'. */
typedef struct {
    p2p_text label, use, skip, text, differs, na, arrays, encoding;
    p2p_text weight, offset, exposure, trials, reference, site;
    int64_t scale, missing, index, delimiter, decimal, header, rows;
} p2pi_table_param;

#define P2PI_TABLE_OPTION(key, type, value, choices, help)                                                           \
    {                                                                                                                \
#key, type, value, choices, NULL, help, offsetof(p2pi_table_param, key)                                      \
    }
#define P2PI_TABLE_OPTIONS                                                                                           \
    P2PI_TABLE_OPTION(label, P2P_OPT_TEXT, "auto", NULL, "label column"),                                            \
        P2PI_TABLE_OPTION(use, P2P_OPT_TEXT, "", NULL, "feature columns; empty: all others"),                        \
        P2PI_TABLE_OPTION(skip, P2P_OPT_TEXT, "", NULL, "columns to leave out"),                                     \
        P2PI_TABLE_OPTION(text, P2P_OPT_TEXT, "", NULL, "categorical columns"),                                      \
        P2PI_TABLE_OPTION(differs, P2P_OPT_TEXT, "", NULL,                                                           \
                          "columns that really differ between sites, in the same units"),                            \
        P2PI_TABLE_OPTION(scale, P2P_OPT_CHOICE, "none", "none|standard|range|minmax",                               \
                          "scaling of numeric columns"),                                                             \
        P2PI_TABLE_OPTION(missing, P2P_OPT_CHOICE, "error", "error|mean|drop", "treatment of missing values"),       \
        P2PI_TABLE_OPTION(index, P2P_OPT_CHOICE, "auto", "auto|yes|no", "whether the first column has row numbers"), \
        P2PI_TABLE_OPTION(weight, P2P_OPT_TEXT, "", NULL, "column with the weight of each row"),                     \
        P2PI_TABLE_OPTION(offset, P2P_OPT_TEXT, "", NULL, "column that is added to the score"),                      \
        P2PI_TABLE_OPTION(exposure, P2P_OPT_TEXT, "", NULL, "column whose logarithm is added to the score"),         \
        P2PI_TABLE_OPTION(trials, P2P_OPT_TEXT, "", NULL,                                                            \
                          "column with the number of trials; the label counts the successes"),                       \
        P2PI_TABLE_OPTION(reference, P2P_OPT_TEXT, "", NULL, "reference levels, as COLUMN=LEVEL; empty: the first"), \
        P2PI_TABLE_OPTION(site, P2P_OPT_TEXT, "", NULL,                                                              \
                          "value of an added column named site; auto: one effect per site")

/** A file that can be read more than once. */
typedef struct {
    char path[P2PI_PATH_MAX]; /* for messages */
    char file[P2PI_PATH_MAX]; /* for open: the path, or the copy of a pipe */
    p2pi_table_param param;
    const char *columns; /* the `columns` setting (see p2popt-swarm(5)), or NULL */
    bool may_grow;       /* a logger may be writing the file, so a last line without a line end is ignored */
    bool *is_unfinished; /* set to whether such a line was ignored; may be NULL */
    const struct p2p_frame *frame; /* columns in memory that take the place of the file, or NULL */
} p2pi_input;

/** An open tabular file. */
typedef struct {
    const p2pi_input *input;
    p2pi_arena *arena;
    p2pi_guesses *guesses;
    p2pi_word_index expected; /* names that the options, the configuration or the model ask for */

    /* set by the format */
    size_t width;         /* cells of each row */
    const char **names;   /* of the columns; NULL: there is no header */
    bool names_are_cells; /* the names look like a data row, so they must not leave the site */
    size_t label;         /* column that the structure of the file suggests as label, from 1; 0: none */
    p2pi_sheet *sheet;    /* NULL: the file is binary */
    const char *dialect;  /* for the summary, such as "comma" */
    void *state;

    p2pi_word_index by_name; /* of `names`; set by the caller of the format */
} p2pi_grid;

/** The number format of column k, or NULL if it has none. */
static inline const p2pi_number_format *
p2pi_grid_format(const p2pi_grid *grid, size_t k)
{
    return grid->sheet != NULL && k < grid->sheet->width ? &grid->sheet->formats[k] : NULL;
}

/** Errors: P2P_EIO, P2P_EPARSE (with the file and the line or row), P2P_EINVAL, P2P_ENOMEM, those of the visitor. */
typedef struct {
    p2p_component_info entry;    /* name and options */
    const char *const *suffixes; /* of file names, with the dot; ends with NULL */
    /** Visit all rows. NULL for tabular formats, which implement the functions below instead. */
    p2p_status (*read_rows)(const p2pi_input *input, p2pi_visit_row *visit, void *user);
    p2p_status (*open)(p2pi_grid *grid);
    /** Visit all rows except the header. */
    p2p_status (*read_cells)(const p2pi_grid *grid, p2pi_visit_cells *visit, void *user);
    /** Release resources outside the arena, also after open has failed. May be NULL. */
    void (*close)(p2pi_grid *grid);
} p2pi_format;

extern const p2pi_format p2pi_format_libsvm, p2pi_format_csv, p2pi_format_npy, p2pi_format_npz;
/** Reads input->frame. It has the options of the format csv, and no spec can name it. */
extern const p2pi_format p2pi_format_frame;

#endif
