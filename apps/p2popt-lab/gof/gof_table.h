/* Columns of text tables: fields between tabulators, commas, semicolons or blanks; "#" begins a comment line. */
#ifndef GOF_TABLE_H
#define GOF_TABLE_H

#include <p2popt.h>

typedef struct {
    double *value;
    size_t *line; /* of the file */
    size_t count;
} gof_column;

/**
 * Read the numbers of a column.
 *
 * @param column its number, from 1, or its name in the first line; NULL: the last one. A first line whose field is no
 *               number is a heading.
 * @return P2P_OK; P2P_EIO; P2P_EPARSE with file:line; P2P_ENOMEM. Free with gof_column_clear.
 */
p2p_status gof_column_read(gof_column *out, const char *path, const char *column);
void gof_column_clear(gof_column *self);

#endif
