#include "operate/earlier_result.h"

#include "common/output_file.h"
#include "run/coefficient_table.h"

#include <errno.h>
#include <stdbool.h>
#include <string.h>
#include <sys/stat.h>

enum { FOLDER_SIZE = 4200, NAME_SIZE = 48, PATH_SIZE = FOLDER_SIZE + NAME_SIZE };

/* The only folder among the results has the models of a study. */
static bool
has_file(const char *folder, const char *name)
{
    char path[PATH_SIZE];
    struct stat about;

    snprintf(path, sizeof path, "%s/%s", folder, name);
    return stat(path, &about) == 0 && (strcmp(name, "models") == 0 ? S_ISDIR(about.st_mode) : S_ISREG(about.st_mode));
}

/* Nodes that share a folder also share model.json. The first of them moves it. */
static p2p_status
move(const char *folder, const char *aside, const char *name)
{
    char from[PATH_SIZE], to[PATH_SIZE];

    if (!has_file(folder, name) || has_file(aside, name))
        return P2P_OK;
    snprintf(from, sizeof from, "%s/%s", folder, name);
    snprintf(to, sizeof to, "%s/%s", aside, name);
    return rename(from, to) == 0 || errno == ENOENT ? P2P_OK : p2p_fail(P2P_EIO, "%s: %s", to, strerror(errno));
}

/* The last file of a run shows that the folder has a result. */
p2p_status
earlier_result_keep(const char *folder, size_t rank)
{
    char vector[NAME_SIZE], curve[NAME_SIZE], aside[FOLDER_SIZE];
    const char *const of_run[] = { "model.json", "model.npz", COEFFICIENT_FILE, curve, vector, NULL };
    const char *const of_study[] = { "model.json", COEFFICIENT_FILE, "models",     "table1.csv",
                                     "tests.csv",  "study.yaml",     "study.json", NULL };
    const bool is_study = has_file(folder, "study.json");
    unsigned number = 0;

    snprintf(vector, sizeof vector, "node-%zu.npy", rank);
    snprintf(curve, sizeof curve, "node-%zu.jsonl", rank);
    if (!is_study && !has_file(folder, vector))
        return P2P_OK;
    do
        snprintf(aside, sizeof aside, "%s/earlier-%u", folder, ++number);
    while (has_file(aside, vector) || has_file(aside, "study.json"));
    P2P_TRY(output_folder(aside));
    for (const char *const *name = is_study ? of_study : of_run; *name != NULL; name++)
        P2P_TRY(move(folder, aside, *name));
    fprintf(stderr, "p2popt node: the earlier result is now in %s\n", aside);
    return P2P_OK;
}
