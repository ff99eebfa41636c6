/* Formats the results of a comparison as a text, Markdown or LaTeX table. */
#ifndef P2PI_COMPARISON_TABLE_H
#define P2PI_COMPARISON_TABLE_H

#include <p2popt/internal/comparison.h>

/** The tuned values of a contestant with their names. */
typedef struct {
    char s[256];
} p2pi_tuned_text;

/** Returns the table, which the caller frees. NULL: no memory. */
char *p2pi_comparison_table(const p2p_standing *standings, const p2pi_tuned_text *tuned, size_t count,
                            p2p_comparison_format format, const char *measure);

#endif
