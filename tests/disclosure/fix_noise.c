/* fix_noise TABLE...: gives each table a record with a known secret, so that its studies have the same noise in each run. */
#include "tables/disclosure/table_record.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

static p2p_status
write_secret(const char *folder)
{
    char path[4096];
    FILE *file;

    snprintf(path, sizeof path, "%s/record", folder);
    for (char *end = strchr(path + 1, '/'); end != NULL; end = strchr(end + 1, '/')) {
        *end = '\0';
        mkdir(path, 0700);
        *end = '/';
    }
    if ((file = fopen(path, "wx")) == NULL)
        return p2p_fail(P2P_EIO, "%s cannot be made: expected a table without a record", path);
    fprintf(file, "\nsecret %064d", 1);
    return fclose(file) == 0 ? P2P_OK : p2p_fail(P2P_EIO, "%s cannot be written", path);
}

int
main(int argc, char **argv)
{
    p2p_status st = P2P_OK;

    for (int i = 1; i < argc && st == P2P_OK; i++) {
        p2pi_table_record *record;

        if ((st = p2pi_table_record_open(&record, argv[i], 0)) == P2P_OK)
            st = write_secret(record->folder);
        p2pi_table_record_destroy(&record);
    }
    if (st != P2P_OK)
        fprintf(stderr, "fix_noise: %s\n", p2p_last_error());
    return st != P2P_OK;
}
