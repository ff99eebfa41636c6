/* Preserves earlier results. */
#include "run/earlier_result.h"

#include "common/byte_digest.h"
#include "common/json_output.h"
#include "common/output_file.h"
#include "common/owner_mark.h"
#include "run/coefficient_table.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { FOLDER_SIZE = 4200, NAME_SIZE = 48, PATH_SIZE = FOLDER_SIZE + NAME_SIZE };

static bool
has_file(const char *folder, const char *name)
{
    char path[PATH_SIZE];
    struct stat about;

    snprintf(path, sizeof path, "%s/%s", folder, name);
    return output_exists(path) && stat(path, &about) == 0 && S_ISREG(about.st_mode);
}

/* Nodes that share a folder also share model.json. The first of them moves it. */
static p2p_status
add_move(p2p_save *save, const char *folder, const char *aside, const char *name)
{
    char from[PATH_SIZE], to[PATH_SIZE];

    snprintf(from, sizeof from, "%s/%s", folder, name);
    snprintf(to, sizeof to, "%s/%s", aside, name);
    if (!has_file(folder, name) || has_file(aside, name))
        return P2P_OK;
    P2P_TRY(p2p_save_copy(save, from, to));
    return p2p_save_remove(save, from);
}

/* A save switches its folders in order, so `aside` has all files before `folder` loses any. NULL ends the names. */
static p2p_status
move(result_save *self, const char *folder, const char *aside, const char *const *names)
{
    P2P_TRY(output_folder(aside));
    snprintf(self->aside, sizeof self->aside, "%s", aside);
    for (; *names != NULL; names++)
        P2P_TRY(add_move(&self->save, folder, aside, *names));
    return P2P_OK;
}

p2p_status
result_save_finish(result_save *self, p2p_status status, const char *command_name)
{
    const p2p_status st = p2p_save_finish(&self->save, status);

    if (self->aside[0] != '\0' && st == P2P_OK)
        fprintf(stderr, "p2popt %s: moved the previous result to %s\n", command_name, self->aside);
    else if (self->aside[0] != '\0')
        rmdir(self->aside); /* if it is still empty */
    return st;
}

p2p_text
earlier_result_stamp(const char *folder)
{
    char path[PATH_SIZE];
    p2p_text stamp = { "" };
    struct stat file;

    snprintf(path, sizeof path, "%s/model.json", folder);
    if (output_exists(path) && stat(path, &file) == 0 && S_ISREG(file.st_mode))
        snprintf(stamp.s, sizeof stamp.s, "%llu %lld", (unsigned long long)file.st_ino, (long long)file.st_mtime);
    return stamp;
}

static bool
has_model(const char *folder, const char *stamp)
{
    return *stamp != '\0' && strcmp(earlier_result_stamp(folder).s, stamp) == 0;
}

/* The last file of a run shows that the folder has a result. */
p2p_status
earlier_result_keep(result_save *self, const char *folder, size_t rank, const char *model)
{
    char vector[NAME_SIZE], curve[NAME_SIZE], owner[NAME_SIZE], aside[FOLDER_SIZE];
    const char *const names[] = { "model.json", "model.npz", COEFFICIENT_FILE, curve, owner, vector, NULL };
    const bool moves_model = has_model(folder, model);
    bool is_taken;
    unsigned number = 0;

    snprintf(vector, sizeof vector, "node-%zu.npy", rank);
    snprintf(curve, sizeof curve, "node-%zu.jsonl", rank);
    snprintf(owner, sizeof owner, "node-%zu.owner", rank);
    if (!moves_model && !has_file(folder, vector))
        return P2P_OK;
    do {
        snprintf(aside, sizeof aside, "%s/earlier-%u", folder, ++number);
        is_taken = moves_model && has_file(aside, "model.json") && !has_model(aside, model);
    } while (is_taken || has_file(aside, vector));
    return move(self, folder, aside, names);
}

p2p_status
earlier_result_keep_fuller(result_save *self, const char *folder, const failed_sites *failed)
{
    static const char *const names[] = { "model.json", "model.npz",    COEFFICIENT_FILE,
                                         "run.jsonl",  "solution.npy", NULL };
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
    return move(self, folder, path, names);
}

/*
 * These settings identify the model. Others, such as the members and their endpoints, can change in continuous mode.
 */
static uint64_t
digest_of_continuous(size_t rank, const p2p_swarm *swarm)
{
    static const char *const settings[] = { "name", "problem", "data", "shard", "seed" };
    uint64_t digest = byte_digest_add_text(BYTE_DIGEST_START, p2p_swarm_public_key(swarm, rank));

    for (size_t k = 0; k < sizeof settings / sizeof *settings; k++)
        digest = byte_digest_add_text(digest, p2p_swarm_get(swarm, settings[k]));
    return digest;
}

bool
earlier_result_has_owner(const char *folder, size_t rank, const p2p_swarm *swarm)
{
    char name[NAME_SIZE];

    snprintf(name, sizeof name, "node-%zu", rank);
    return owner_mark_matches(folder, name, digest_of_continuous(rank, swarm));
}

p2p_status
earlier_result_set_owner(p2p_save *save, const char *folder, size_t rank, const p2p_swarm *swarm)
{
    char name[NAME_SIZE];

    snprintf(name, sizeof name, "node-%zu", rank);
    return owner_mark_save(save, folder, name, digest_of_continuous(rank, swarm));
}
