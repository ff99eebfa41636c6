/* Notices about guesses of a reader that can be wrong. Each notice names the option that replaces the guess. */
#ifndef P2PI_GUESSES_H
#define P2PI_GUESSES_H

#include <p2popt/status.h>
#include <stddef.h>

enum { P2PI_GUESSES_MAX = 16, P2PI_NOTICE_MAX = 320 };

typedef struct {
    size_t count;
    char text[P2PI_GUESSES_MAX][P2PI_NOTICE_MAX];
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

/** The ending of a noun after this number. */
static inline const char *
p2pi_plural(size_t count)
{
    return count == 1 ? "" : "s";
}

#endif
