/* The temporary folders in which saves (p2popt/internal/save.h) collect their changes, and their recovery. */
#ifndef P2PI_STAGING_H
#define P2PI_STAGING_H

#include <p2popt/status.h>

enum { P2PI_PATH_SIZE = 4096 };

/** The changes of one save to one folder. */
typedef struct {
    char folder[P2PI_PATH_SIZE];
    char lock[P2PI_PATH_SIZE];    /* a file that is locked while the stage is in use */
    char changes[P2PI_PATH_SIZE]; /* a folder */
    char last[P2PI_PATH_SIZE];    /* the name of the last change */
    int fd;                       /* of the lock */
    unsigned count;               /* of the changes */
} p2pi_staging;

/* The functions that return bool set errno if they fail. */

/** Get the file to which a symbolic link leads. Any other path is copied. */
bool p2pi_path_follow(char out[P2PI_PATH_SIZE], const char *path);
/** Get the folder of a path. Returns the rest of the path. */
const char *p2pi_path_split(char folder[P2PI_PATH_SIZE], const char *path);

bool p2pi_staging_open(p2pi_staging *self, const char *folder);
/**
 * Get the path of the next change, which concerns the file `name`. The caller creates there either the new version of
 * that file or, to remove it, an empty folder.
 */
bool p2pi_staging_next(p2pi_staging *self, const char *name, char change[P2PI_PATH_SIZE]);
/** Apply the changes, whose files must have been flushed to the disk. See p2p_save for is_stepwise. P2P_EIO. */
p2p_status p2pi_staging_apply(const p2pi_staging *self, bool is_stepwise);
/** Discard the changes that were not applied. */
void p2pi_staging_close(const p2pi_staging *self);

#endif
