/*
 * The convergence history of a run. It grows in NAME.part, where users can follow it, and gets its name in the save
 * of the other results.
 */
#ifndef HISTORY_FILE_H
#define HISTORY_FILE_H

#include <p2popt/internal/all.h>
#include <stdio.h>

typedef struct {
    FILE *stream; /* NULL: not open */
    char path[4096], part[4120];
} history_file;

/** Start FOLDER/NAME, with the mode of the file that it will replace. P2P_EIO. */
p2p_status history_file_open(history_file *self, const char *folder, const char *name);
/** Close the file. If it is incomplete, it is removed, which frees space for the other results. P2P_EIO. */
p2p_status history_file_close(history_file *self);
/** Add the renaming of the closed file to a save. If it was removed, any older file at `path` is removed too. */
p2p_status history_file_save(const history_file *self, p2p_save *save, const char *path);
/** Remove the file unless it has been saved. */
void history_file_discard(history_file *self);

#endif
