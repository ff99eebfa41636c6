/* The processor quota of a container or a service, which Linux keeps in control groups; see cgroups(7). */
#ifndef P2PI_OS_QUOTA_H
#define P2PI_OS_QUOTA_H

#include <stddef.h>

/**
 * Returns the smallest quota of a process's groups and their ancestors, rounded up to whole processors, or SIZE_MAX
 * if there is none.
 *
 * @param membership the file that lists the groups, such as /proc/self/cgroup.
 * @param mount      the folder of the hierarchies, such as /sys/fs/cgroup.
 */
size_t p2pi_os_quota(const char *membership, const char *mount);

#endif
