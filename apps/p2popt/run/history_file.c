/* The convergence history of a run (history_file.h). */
#include "run/history_file.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* A save that was interrupted may still contain the last NAME.part, so it is completed first. */
p2p_status
history_file_open(history_file *self, const char *folder, const char *name)
{
    struct stat earlier;

    self->stream = NULL;
    if ((size_t)snprintf(self->path, sizeof self->path, "%s/%s", folder, name) >= sizeof self->path)
        return p2p_fail(P2P_EIO, "%.60s...: the name is too long", folder);
    snprintf(self->part, sizeof self->part, "%s.part", self->path);
    P2P_TRY(p2p_save_recover(self->part));
    if (lstat(self->part, &earlier) == 0 && S_ISREG(earlier.st_mode)) /* that of a killed run may be read-only */
        unlink(self->part);
    if ((self->stream = fopen(self->part, "we")) == NULL)
        return p2p_fail(P2P_EIO, "%s: %s", self->part, strerror(errno));
    if (stat(self->path, &earlier) == 0 && S_ISREG(earlier.st_mode)) {
        const bool has_group = fchown(fileno(self->stream), (uid_t)-1, earlier.st_gid) == 0;

        fchmod(fileno(self->stream), earlier.st_mode & (has_group ? 0777 : 0707));
    }
    return P2P_OK;
}

p2p_status
history_file_close(history_file *self)
{
    const char *why = NULL;

    if (self->stream == NULL)
        return P2P_OK;
    if (ferror(self->stream)) /* an earlier write failed, and errno may have changed since then */
        why = "the file is incomplete: is the disk full?";
    else if (fflush(self->stream) != 0 || fsync(fileno(self->stream)) != 0)
        why = strerror(errno);
    if (fclose(self->stream) != 0 && why == NULL)
        why = strerror(errno);
    self->stream = NULL;
    if (why == NULL)
        return P2P_OK;
    unlink(self->part);
    return p2p_fail(P2P_EIO, "%s: %s", self->path, why);
}

p2p_status
history_file_save(const history_file *self, p2p_save *save, const char *path)
{
    if (access(self->part, F_OK) != 0)
        return p2p_save_remove(save, path);
    P2P_TRY(p2p_save_remove(save, self->part));
    return p2p_save_copy(save, self->part, path);
}

void
history_file_discard(history_file *self)
{
    if (self->stream != NULL)
        fclose(self->stream);
    self->stream = NULL;
    if (self->part[0] != '\0')
        unlink(self->part);
    self->part[0] = '\0';
}
