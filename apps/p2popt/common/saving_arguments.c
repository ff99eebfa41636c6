/* The checkpoint options and --warm-start, which `p2popt run` shares with its nodes. */
#include "common/saving_arguments.h"

#include "common/byte_digest.h"
#include "common/owner_mark.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *const resume_words[] = { [P2P_RESUME] = "--resume", [P2P_RESUME_IF_ANY] = "--resume=auto" };

bool
saving_take(const command *self, saving_arguments *arguments, int opt, const char *argument)
{
    switch (opt) {
    case OPTION_CHECKPOINT:
        arguments->folder = argument;
        return true;
    case OPTION_CHECKPOINT_EVERY:
        arguments->every = (uint32_t)command_integer(self, "checkpoint-every", argument, 0, UINT32_MAX);
        if (arguments->every == 0)
            arguments->every = UINT32_MAX;
        return true;
    case OPTION_RESUME:
        if (argument != NULL && strcmp(argument, "auto") != 0)
            exit(command_usage_error(self, "--resume=%s: expected --resume or --resume=auto", argument));
        arguments->resume = argument != NULL ? P2P_RESUME_IF_ANY : P2P_RESUME;
        return true;
    case OPTION_START:
        arguments->start = argument;
        return true;
    default:
        return false;
    }
}

void
saving_check(const command *self, const saving_arguments *arguments)
{
    if (arguments->folder == NULL && (arguments->resume || arguments->every > 0))
        exit(command_usage_error(self, "%s: requires --checkpoint DIR",
                                 arguments->resume ? resume_words[arguments->resume] : "--checkpoint-every"));
}

/* ---- the result that belongs to the checkpoints */

enum { PATH_SIZE = 4300 };

static bool
has_checkpoints(const char *path)
{
    DIR *folder = opendir(path);
    const struct dirent *entry;
    bool found = false;

    if (folder == NULL)
        return false;
    while (!found && (entry = readdir(folder)) != NULL)
        found = strstr(entry->d_name, ".checkpoint") != NULL;
    closedir(folder);
    return found;
}

/* Returns false if the file cannot be read. */
static bool
digest_of(const char *output, const char *name, uint64_t *digest)
{
    char path[PATH_SIZE];

    snprintf(path, sizeof path, "%s/%s", output, name);
    *digest = BYTE_DIGEST_START;
    return byte_digest_add_file(digest, path);
}

/* A mark that cannot be written only makes the next start keep the result. */
void
saving_record_result(const saving_arguments *arguments, const char *output, const char *name)
{
    uint64_t digest;

    if (arguments->folder != NULL && digest_of(output, name, &digest))
        owner_mark_write(arguments->folder, name, digest);
}

static bool
is_recorded(const saving_arguments *arguments, const char *output, const char *name)
{
    uint64_t digest;

    return digest_of(output, name, &digest) && owner_mark_matches(arguments->folder, name, digest);
}

/* Commands name their vectors differently, so another one may have replaced only the model. */
bool
saving_claim_result(const saving_arguments *arguments, const char *output, const char *name)
{
    if (arguments->folder == NULL)
        return false;
    if (!has_checkpoints(arguments->folder)) { /* the marks are stale */
        owner_mark_remove(arguments->folder, "model.json");
        owner_mark_remove(arguments->folder, name);
    }
    if (!arguments->resume || output == NULL)
        return false;
    return is_recorded(arguments, output, "model.json") && is_recorded(arguments, output, name);
}

/* ---- the node */

p2p_status
saving_read_start(saving_arguments *arguments)
{
    if (arguments->start == NULL || arguments->model != NULL)
        return P2P_OK;
    return p2p_model_read(&arguments->model, arguments->start);
}

p2p_status
saving_prepare(saving_arguments *arguments, p2p_node_config *config, p2p_data_config *table)
{
    const p2p_status st = saving_read_start(arguments);

    table->initial_model = arguments->model;
    config->checkpoint = arguments->folder;
    config->checkpoint_every = arguments->every;
    config->resume = arguments->resume;
    return st;
}

void
saving_clear(saving_arguments *arguments)
{
    p2p_model_destroy(&arguments->model);
}

int
saving_words(const saving_arguments *arguments, char **argv, int n, char every[SAVING_TEXT])
{
    if (arguments->start != NULL) {
        argv[n++] = "--warm-start";
        argv[n++] = (char *)arguments->start;
    }
    if (arguments->folder == NULL)
        return n;
    argv[n++] = "--checkpoint";
    argv[n++] = (char *)arguments->folder;
    if (arguments->every > 0) {
        snprintf(every, SAVING_TEXT, "%u", arguments->every);
        argv[n++] = "--checkpoint-every";
        argv[n++] = every;
    }
    if (arguments->resume)
        argv[n++] = (char *)resume_words[arguments->resume];
    return n;
}
