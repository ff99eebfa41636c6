#include "config.h"

#include "base/os/os_process.h"

#include <dlfcn.h>
#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>

const char *
p2pi_os_own_library(void)
{
    static const char anchor;
    Dl_info info;

    return dladdr(&anchor, &info) != 0 ? info.dli_fname : NULL;
}

size_t
p2pi_os_processors(void)
{
    cpu_set_t set;

    return sched_getaffinity(0, sizeof set, &set) == 0 ? (size_t)CPU_COUNT(&set) : 1;
}

void
p2pi_os_end_with_parent(void)
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
}

/* The limit alone does not stop a dump to a program such as apport. */
void
p2pi_os_forbid_core_dumps(void)
{
    setrlimit(RLIMIT_CORE, &(struct rlimit){ 0, 0 });
    prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
}
