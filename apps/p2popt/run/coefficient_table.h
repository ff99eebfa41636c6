/* Writes a model's coefficient table to a file or the terminal. */
#ifndef COEFFICIENT_TABLE_H
#define COEFFICIENT_TABLE_H

#include <p2popt/internal/all.h>
#include <stdio.h>

#define COEFFICIENT_FILE "coefficients.csv"

/** Add it to a save. If the model has none, the table of an earlier model is removed. P2P_EIO. */
p2p_status coefficient_table_save(const p2p_model *model, p2p_save *save, const char *folder);
void coefficient_table_print(const p2p_model *model, FILE *out);

#endif
