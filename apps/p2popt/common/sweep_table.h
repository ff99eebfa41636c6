/*
 * The results table of a sweep: a tab-separated file that is replaced atomically whenever a row is added.
 *
 * The first line is a comment with the settings common to all rows, and the second names the columns. The leading
 * columns identify each row.
 */
#ifndef SWEEP_TABLE_H
#define SWEEP_TABLE_H

#include <p2popt/internal/all.h>

typedef struct {
    const char *path;
    char *text;
    size_t length, rows; /* bytes; where the rows begin */
} sweep_table;

/**
 * Go on with the table at path, or begin one.
 *
 * @param settings, columns the first two lines, without their ends.
 * @return P2P_OK; P2P_EINVAL if there is a table with others; P2P_EIO; P2P_ENOMEM.
 */
p2p_status table_open(sweep_table *self, const char *path, const char *settings, const char *columns);

/** Append a text to a row as one cell, and then `behind`. An apostrophe keeps the text from becoming a formula. */
void table_append_cell(char *row, size_t cap, const char *text, const char *behind);
/** Skip that apostrophe. */
const char *table_cell_text(const char *cell);

/** Whether there is a row that begins with key, which ends in a tab, or is empty where no setting varies. */
bool table_has(const sweep_table *self, const char *key);

/** Add a row and write the table, so that an interruption loses nothing. P2P_EIO, P2P_ENOMEM. */
p2p_status table_add(sweep_table *self, const char *row);

typedef struct {
    char s[4300];
} sweep_folder;

/** The output folder of the run of a row, in PATH.runs. key: as for table_has. */
sweep_folder table_folder(const char *path, const char *key);

void table_close(sweep_table *self);

#endif
