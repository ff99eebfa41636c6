/* Atomic file output: the contents are written to NAME.part in the same folder, which is renamed when complete. */
#ifndef OUTPUT_FILE_H
#define OUTPUT_FILE_H

#include <p2popt/internal/all.h>
#include <stdio.h>

typedef struct {
    FILE *stream; /* NULL: not open */
    char path[4096], part[4120];
} output_file;

/** Make the folder, and those it is in, if they do not exist. P2P_EIO: files cannot be made there, either. */
p2p_status output_folder(const char *folder);
/** Remove the folders that output_folder has made, if they are empty. exit calls it, and a signal handler may. */
void output_remove_empty_folders(void);
/** Keep all folders: the command has succeeded, or another process uses them. */
void output_keep_folders(void);

/** Start the file at path. P2P_EIO. */
p2p_status output_begin_path(output_file *self, const char *path);
/** Start FOLDER/NAME. P2P_EIO. */
p2p_status output_begin(output_file *self, const char *folder, const char *name);
/** Flush, fsync, rename. On an error nothing is left behind. P2P_EIO. */
p2p_status output_commit(output_file *self);
/**
 * Commit self and write the array to path. Both are tried, and an error of either is P2P_EIO. The array is the
 * second: if self does not fit on the disk, its removal frees the space that the array needs.
 */
p2p_status output_commit_with(output_file *self, const p2p_array *array, const char *path);
/** Begin, write and commit a file. P2P_EIO. */
p2p_status output_write(const char *path, const void *bytes, size_t len);
/** Remove what was begun and not committed. */
void output_abandon(output_file *self);

#endif
