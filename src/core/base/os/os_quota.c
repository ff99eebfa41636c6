/* Reads the processor quota from version 2 or version 1 of Linux's control groups (os_quota.h). */
#include "core/base/os/os_quota.h"

#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

/* A file that cannot be read counts as empty. */
static char *
read_text(char *text, size_t cap, const char *path)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    const ssize_t len = fd >= 0 ? read(fd, text, cap - 1) : 0;

    if (fd >= 0)
        close(fd);
    text[MAX(len, 0)] = '\0';
    return text;
}

/* Returns the number in the first or the second word of a group's file, or 0. */
static long long
number_in(const char *group, const char *file, bool is_second)
{
    char path[PATH_MAX + 32], text[64];

    snprintf(path, sizeof path, "%s/%s", group, file);
    read_text(text, sizeof text, path);
    return strtoll(is_second ? text + strcspn(text, " ") : text, NULL, 10);
}

/* The group may run for `quota` microseconds in each period. Without a limit, the quota is "max" or -1. */
static size_t
quota_of(const char *group, bool is_unified)
{
    const long long quota = number_in(group, is_unified ? "cpu.max" : "cpu.cfs_quota_us", false);

    if (quota <= 0)
        return SIZE_MAX;
    const long long period = number_in(group, is_unified ? "cpu.max" : "cpu.cfs_period_us", is_unified);

    return period > 0 ? (size_t)((quota - 1) / period + 1) : SIZE_MAX;
}

/* A container may see its own group as the root of the hierarchy, so a missing folder does not end the ascent. */
static size_t
smallest_quota(const char *mount, const char *name, bool is_unified)
{
    char group[PATH_MAX];
    size_t least = SIZE_MAX;

    if (snprintf(group, sizeof group, "%s%s%s/", mount, is_unified ? "" : "/cpu", name) >= PATH_MAX)
        return SIZE_MAX;
    for (char *slash; (slash = strrchr(group + strlen(mount), '/')) != NULL;) {
        *slash = '\0';
        const size_t quota = quota_of(group, is_unified);

        least = MIN(least, quota);
    }
    return least;
}

static bool
has_cpu(char *controllers)
{
    char *rest;

    for (const char *name = strtok_r(controllers, ",", &rest); name != NULL; name = strtok_r(NULL, ",", &rest))
        if (strcmp(name, "cpu") == 0)
            return true;
    return false;
}

/* Each line is ID:CONTROLLERS:GROUP. That of version 2, the unified hierarchy, names no controllers. */
size_t
p2pi_os_quota(const char *membership, const char *mount)
{
    char text[4096], *rest;
    size_t least = SIZE_MAX;

    read_text(text, sizeof text, membership);
    for (char *line = strtok_r(text, "\n", &rest); line != NULL; line = strtok_r(NULL, "\n", &rest)) {
        char *first = strchr(line, ':'), *second = first != NULL ? strchr(first + 1, ':') : NULL;

        if (second == NULL)
            continue;
        *second = '\0';
        const bool is_unified = second == first + 1;
        const size_t quota =
            is_unified || has_cpu(first + 1) ? smallest_quota(mount, second + 1, is_unified) : SIZE_MAX;

        least = MIN(least, quota);
    }
    return least;
}
