/* Ownership marks, which let a restarted command recognise the results that it wrote earlier. See owner_mark.h. */
#include "common/owner_mark.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum { PATH_SIZE = 4300, LINE_SIZE = 24 };

#define PATH "%s/%s.owner"
#define LINE "%016" PRIx64 "\n"

bool
owner_mark_matches(const char *folder, const char *name, uint64_t digest)
{
    char path[PATH_SIZE], expected[LINE_SIZE], found[LINE_SIZE];

    snprintf(path, sizeof path, PATH, folder, name);
    snprintf(expected, sizeof expected, LINE, digest);
    FILE *mark = fopen(path, "re");

    if (mark == NULL)
        return false;
    const bool is_read = fgets(found, sizeof found, mark) != NULL;

    fclose(mark);
    return is_read && strcmp(found, expected) == 0;
}

/* A valid mark is not written again, because a crash could then destroy it. */
bool
owner_mark_write(const char *folder, const char *name, uint64_t digest)
{
    char path[PATH_SIZE];

    if (owner_mark_matches(folder, name, digest))
        return true;
    snprintf(path, sizeof path, PATH, folder, name);
    FILE *mark = fopen(path, "we");

    if (mark == NULL)
        return false;
    fprintf(mark, LINE, digest);
    return fclose(mark) == 0;
}

void
owner_mark_remove(const char *folder, const char *name)
{
    char path[PATH_SIZE];

    snprintf(path, sizeof path, PATH, folder, name);
    remove(path);
}
