/* The output folders of a command, and short forms of the calls that save files in them. */
#ifndef OUTPUT_FILE_H
#define OUTPUT_FILE_H

#include <p2popt/internal/all.h>
#include <stdio.h>

/** Make the folder, and those it is in, if they do not exist. P2P_EIO: files cannot be made there, either. */
p2p_status output_folder(const char *folder);
/** Remove the folders that output_folder has made, if they are empty. exit calls it, and a signal handler may. */
void output_remove_empty_folders(void);
/** Keep all folders: the command has succeeded, or another process uses them. */
void output_keep_folders(void);

/** Add the plain file FOLDER/NAME to a save, as p2p_save_open does. */
p2p_status output_open(p2p_save *save, const char *folder, const char *name, FILE **stream);
/** Save one plain file. P2P_EIO. */
p2p_status output_write(const char *path, const void *bytes, size_t len);
/** Returns true if the name is taken, once any interrupted save has been completed. */
bool output_exists(const char *path);

#endif
