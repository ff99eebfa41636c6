/* Prints one row of a sweep's results as a human-readable line. */
#ifndef SWEEP_SUMMARY_H
#define SWEEP_SUMMARY_H

#include <stddef.h>
#include <stdio.h>

/**
 * Print the cells that have a value, with their names. Results get three digits and a unit.
 *
 * @param columns, row the names and the cells, with tabs between them.
 * @param settings     number of the first columns, which are options and stay as they are.
 */
void sweep_summary_print(FILE *out, const char *columns, const char *row, size_t settings);

#endif
