/*
 * System-specific access to the paths of the program and the library, the processor count, core dumps, and ending a
 * process with its parent (os_process.h).
 */
#include "config.h"

#include "core/base/os/os_process.h"

#include "core/base/host.h"
#include "core/base/os/os_quota.h"

#include <dlfcn.h>
#include <limits.h>
#include <poll.h>
#include <sched.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#ifdef HAVE_PRCTL
#include <sys/prctl.h>
#endif

/* ---- the program */

#ifdef HAVE_PROC_SELF

static const char own_program[] = "/proc/self/exe";

void
p2pi_os_find_own_program(const char *name)
{
    (void)name;
}

#else

static char own_program[PATH_MAX];

static bool
take_program(const char *path)
{
    struct stat about;

    return stat(path, &about) == 0 && S_ISREG(about.st_mode) && access(path, X_OK) == 0 &&
           realpath(path, own_program) != NULL;
}

/* The search of a shell. An empty entry of PATH is the current folder. */
void
p2pi_os_find_own_program(const char *name)
{
    if (strchr(name, '/') != NULL) {
        take_program(name);
        return;
    }
    for (const char *folder = getenv("PATH"); folder != NULL;) {
        const int len = (int)strcspn(folder, ":");
        char path[PATH_MAX];

        if (snprintf(path, sizeof path, "%.*s%s%s", len, folder, len > 0 ? "/" : "", name) < PATH_MAX &&
            take_program(path))
            return;
        folder = folder[len] != '\0' ? folder + len + 1 : NULL;
    }
}

#endif

const char *
p2pi_os_own_program(void)
{
    return own_program;
}

const char *
p2pi_os_own_library(void)
{
    static const char anchor = 0;
    Dl_info info;

    return dladdr(&anchor, &info) != 0 ? info.dli_fname : NULL;
}

static size_t
allowed_processors(void)
{
#ifdef HAVE_SCHED_GETAFFINITY
    cpu_set_t set;

    return sched_getaffinity(0, sizeof set, &set) == 0 ? (size_t)CPU_COUNT(&set) : 1;
#else
    const long online = sysconf(_SC_NPROCESSORS_ONLN);

    return online > 1 ? (size_t)online : 1;
#endif
}

size_t
p2pi_os_processors(void)
{
    const size_t allowed = allowed_processors();
#ifdef HAVE_PROC_SELF
    const size_t quota = p2pi_os_quota("/proc/self/cgroup", "/sys/fs/cgroup");

    return quota < allowed ? quota : allowed;
#else
    return allowed;
#endif
}

/* ---- its end */

#ifdef HAVE_PRCTL

void
p2pi_os_end_with_parent(void)
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
}

#else

/* An orphan gets a new parent. */
static void *
watch_parent(void *parent)
{
    enum { PERIOD = 100 }; /* milliseconds */

    while (getppid() == (intptr_t)parent)
        poll(NULL, 0, PERIOD);
    kill(getpid(), SIGKILL);
    return NULL;
}

void
p2pi_os_end_with_parent(void)
{
    pthread_t thread;

    if (p2pi_start_thread(&thread, watch_parent, (void *)(intptr_t)getppid()) == 0)
        pthread_detach(thread);
}

#endif

/* On Linux, the limit alone does not stop a dump to a program such as apport. */
void
p2pi_os_forbid_core_dumps(void)
{
    setrlimit(RLIMIT_CORE, &(struct rlimit){ 0, 0 });
#ifdef HAVE_PRCTL
    prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
#endif
}
