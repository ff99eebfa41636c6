/* Notices about guesses that the reader made. Each names the option that overrides the guess. */
#ifndef P2PI_GUESSES_H
#define P2PI_GUESSES_H

#include "core/base/span.h"

#include <p2popt/status.h>
#include <stddef.h>

enum { P2PI_GUESSES_MAX = 16, P2PI_NOTICE_MAX = 320 };

typedef struct {
    size_t count;
    size_t warnings; /* number of leading notices that report probable errors in the data */
    char text[P2PI_GUESSES_MAX][P2PI_NOTICE_MAX];
    char culprit[65]; /* the name of the column that has caused an error; "": none. It may leave the site */
} p2pi_guesses;

/** The report of a reader. */
typedef struct {
    char summary[P2PI_NOTICE_MAX];
    p2pi_guesses guesses;
    char identifier[72]; /* a feature that seems to identify the rows; "": none */
    int names_are_cells; /* as in p2pi_grid */
    size_t label_place;  /* columns of features before the label */
} p2pi_interpretation;

/** Add a notice. If the list is full, its last notice says so. */
void p2pi_guess(p2pi_guesses *self, const char *format, ...) P2P_PRINTF(2, 3);

/** Add a warning, ahead of all notices. */
void p2pi_guess_warn(p2pi_guesses *self, const char *text);
/** Set `culprit`. A long name is cut between two characters. */
void p2pi_guess_blame(p2pi_guesses *self, p2pi_span name);

/** The ending of a noun after this number. */
static inline const char *
p2pi_plural(size_t count)
{
    return count == 1 ? "" : "s";
}

#endif
