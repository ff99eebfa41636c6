#include "run/earlier_result.h"

#include "common/json_output.h"
#include "common/output_file.h"
#include "run/coefficient_table.h"

#include <errno.h>
#include <string.h>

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

earlier_model
earlier_result_find_model(const char *folder)
{
    char path[PATH_SIZE];
    earlier_model model = { 0 };

    snprintf(path, sizeof path, "%s/model.json", folder);
    model.exists = stat(path, &model.file) == 0 && S_ISREG(model.file.st_mode);
    return model;
}

/* A new model is a new file, and a move keeps the file. */
static bool
has_model(const char *folder, const earlier_model *model)
{
    const earlier_model found = earlier_result_find_model(folder);

    if (!model->exists || !found.exists)
        return false;
    return found.file.st_ino == model->file.st_ino && found.file.st_mtime == model->file.st_mtime;
}

/* The last file of a run shows that the folder has a result. */
p2p_status
earlier_result_keep(const char *folder, size_t rank, const earlier_model *model)
{
    char vector[NAME_SIZE], curve[NAME_SIZE], owner[NAME_SIZE], aside[FOLDER_SIZE];
    const char *const of_run[] = { "model.json", "model.npz", COEFFICIENT_FILE, curve, owner, vector, NULL };
    const char *const of_study[] = { "model.json", COEFFICIENT_FILE, "models",     "table1.csv",
                                     "tests.csv",  "study.yaml",     "study.json", NULL };
    const bool is_study = has_file(folder, "study.json"), moves_model = has_model(folder, model);
    bool is_taken;
    unsigned number = 0;

    snprintf(vector, sizeof vector, "node-%zu.npy", rank);
    snprintf(curve, sizeof curve, "node-%zu.jsonl", rank);
    snprintf(owner, sizeof owner, "node-%zu.owner", rank);
    if (!is_study && !moves_model && !has_file(folder, vector))
        return P2P_OK;
    do {
        snprintf(aside, sizeof aside, "%s/earlier-%u", folder, ++number);
        is_taken = moves_model && has_file(aside, "model.json") && !has_model(aside, model);
    } while (is_taken || has_file(aside, vector) || has_file(aside, "study.json"));
    P2P_TRY(output_folder(aside));
    for (const char *const *name = is_study ? of_study : of_run; *name != NULL; name++)
        P2P_TRY(move(folder, aside, *name));
    fprintf(stderr, "p2popt node: the earlier result is now in %s\n", aside);
    return P2P_OK;
}

p2p_status
earlier_result_keep_fuller(const char *folder, const failed_sites *failed)
{
    static const char *const names[] = { "model.json", "model.npz", COEFFICIENT_FILE, "run.jsonl", "solution.npy" };
    char path[FOLDER_SIZE];
    unsigned number = 0;

    snprintf(path, sizeof path, "%s/model.json", folder);
    json_t *model = json_load_file(path, 0, NULL);
    const bool is_fuller = failed_sites_lacks_part_of(failed, model);

    json_decref(model);
    if (!is_fuller)
        return P2P_OK;
    do
        snprintf(path, sizeof path, "%s/earlier-%u", folder, ++number);
    while (has_file(path, "model.json"));
    P2P_TRY(output_folder(path));
    for (size_t k = 0; k < sizeof names / sizeof *names; k++)
        P2P_TRY(move(folder, path, names[k]));
    fprintf(stderr, "p2popt run: the earlier result is now in %s\n", path);
    return P2P_OK;
}

/* These settings say what the model is. Others, such as the members and their endpoints, change while a service runs. */
static json_t *
owner_json(size_t rank, const p2p_swarm *swarm)
{
    static const char *const keys[] = { "name", "problem", "data", "shard", "seed" };
    json_t *owner = json_pack("{s:o}", "key", json_text(p2p_swarm_public_key(swarm, rank)));

    for (size_t k = 0; k < sizeof keys / sizeof *keys; k++)
        json_object_set_new(owner, keys[k], json_text(p2p_swarm_get(swarm, keys[k])));
    return owner;
}

bool
earlier_result_has_owner(const char *folder, size_t rank, const p2p_swarm *swarm)
{
    char path[PATH_SIZE];

    snprintf(path, sizeof path, "%s/node-%zu.owner", folder, rank);
    json_t *recorded = json_load_file(path, 0, NULL), *owner = owner_json(rank, swarm);
    const bool is_equal = json_equal(recorded, owner);

    json_decref(recorded);
    json_decref(owner);
    return is_equal;
}

/* A crash may leave a part of the record. It names no owner, so the next start keeps the result. */
p2p_status
earlier_result_set_owner(const char *folder, size_t rank, const p2p_swarm *swarm)
{
    char path[PATH_SIZE];

    if (earlier_result_has_owner(folder, rank, swarm))
        return P2P_OK;
    snprintf(path, sizeof path, "%s/node-%zu.owner", folder, rank);
    json_t *owner = owner_json(rank, swarm);
    const p2p_status st =
        json_dump_file(owner, path, 0) == 0 ? P2P_OK : p2p_fail(P2P_EIO, "%s: %s", path, strerror(errno));

    json_decref(owner);
    return st;
}
