#include "common/saving_arguments.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>

static const char *const resume_words[] = { [P2P_RESUME] = "--resume", [P2P_RESUME_IF_ANY] = "--resume-if-any" };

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
        arguments->resume = P2P_RESUME;
        return true;
    case OPTION_RESUME_IF_ANY:
        arguments->resume = P2P_RESUME_IF_ANY;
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
        exit(command_usage_error(self, "%s: needs --checkpoint DIR",
                                 arguments->resume ? resume_words[arguments->resume] : "--checkpoint-every"));
}

bool
saving_resumes(const saving_arguments *arguments)
{
    DIR *folder = arguments->resume ? opendir(arguments->folder) : NULL;
    const struct dirent *entry;
    bool found = false;

    if (folder == NULL)
        return false;
    while (!found && (entry = readdir(folder)) != NULL)
        found = entry->d_name[0] != '.';
    closedir(folder);
    return found;
}

p2p_status
saving_prepare(saving_arguments *arguments, p2p_node_config *config)
{
    const p2p_status st = arguments->start != NULL ? p2p_model_read(&arguments->model, arguments->start) : P2P_OK;

    config->start = arguments->model;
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
        argv[n++] = "--start";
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
