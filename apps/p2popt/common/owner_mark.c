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

p2p_status
owner_mark_save(p2p_save *save, const char *folder, const char *name, uint64_t digest)
{
    char path[PATH_SIZE], line[LINE_SIZE];

    snprintf(path, sizeof path, PATH, folder, name);
    snprintf(line, sizeof line, LINE, digest);
    return p2p_save_bytes(save, path, line, strlen(line));
}

p2p_status
owner_mark_write(const char *folder, const char *name, uint64_t digest)
{
    p2p_save save = { 0 };

    if (owner_mark_matches(folder, name, digest))
        return P2P_OK;
    return p2p_save_finish(&save, owner_mark_save(&save, folder, name, digest));
}

void
owner_mark_remove(const char *folder, const char *name)
{
    char path[PATH_SIZE];

    snprintf(path, sizeof path, PATH, folder, name);
    remove(path);
}
