/* Temporary files and locks (os_file.h). */
#include "config.h"

#include "core/base/os/os_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

/* ---- temporary files */

/* Only its owner can read the file. */
[[maybe_unused]] static int
open_temporary(const char *name, char *path, size_t cap)
{
    const char *folder = getenv("TMPDIR");
    int fd;

    if (folder == NULL || folder[0] != '/')
        folder = "/tmp";
    if ((size_t)snprintf(path, cap, "%s/p2popt-%s-XXXXXX", folder, name) >= cap) {
        errno = ENAMETOOLONG;
        return -1;
    }
    if ((fd = mkstemp(path)) >= 0)
        fcntl(fd, F_SETFD, FD_CLOEXEC);
    return fd;
}

int
p2pi_os_memory_file(const char *name)
{
#ifdef HAVE_MEMFD_CREATE
    return memfd_create(name, MFD_CLOEXEC);
#else
    char path[PATH_MAX];
    const int fd = open_temporary(name, path, sizeof path);

    if (fd >= 0)
        unlink(path);
    return fd;
#endif
}

#ifdef HAVE_PROC_SELF

int
p2pi_os_shared_file(char *path, size_t cap)
{
    const int fd = p2pi_os_memory_file("data");

    if (fd >= 0)
        snprintf(path, cap, "/proc/%ld/fd/%d", (long)getpid(), fd);
    return fd;
}

void
p2pi_os_shared_file_close(int fd, const char *path)
{
    (void)path;
    close(fd);
}

#else

typedef struct shared_file {
    struct shared_file *next;
    pid_t owner; /* a child of fork must not remove the file */
    char path[];
} shared_file;

static shared_file *shared_files;
static pthread_mutex_t shared_lock = PTHREAD_MUTEX_INITIALIZER;

/* path NULL: all files. */
static void
remove_shared(const char *path)
{
    pthread_mutex_lock(&shared_lock);
    for (shared_file **at = &shared_files, *file; (file = *at) != NULL;)
        if (file->owner == getpid() && (path == NULL || strcmp(file->path, path) == 0)) {
            unlink(file->path);
            *at = file->next;
            free(file);
        } else
            at = &file->next;
    pthread_mutex_unlock(&shared_lock);
}

__attribute__((destructor)) static void
remove_all_shared(void)
{
    remove_shared(NULL);
}

int
p2pi_os_shared_file(char *path, size_t cap)
{
    shared_file *file = malloc(sizeof *file + cap);
    const int fd = file != NULL ? open_temporary("data", file->path, cap) : -1;

    if (fd < 0) {
        free(file);
        return -1;
    }
    strcpy(path, file->path);
    file->owner = getpid();
    pthread_mutex_lock(&shared_lock);
    file->next = shared_files;
    shared_files = file;
    pthread_mutex_unlock(&shared_lock);
    return fd;
}

void
p2pi_os_shared_file_close(int fd, const char *path)
{
    remove_shared(path);
    close(fd);
}

#endif

/* ---- locks */

/* A POSIX record lock belongs to the process, so it would not keep out another thread. */
bool
p2pi_os_try_lock(int fd)
{
    return flock(fd, LOCK_EX | LOCK_NB) == 0;
}
