/* Runs p2popt and p2popt-lab commands in parallel. */
#include "common/job_pool.h"

#include "common/command.h"
#include "common/plugin_arguments.h"
#include "common/signals.h"
#include "os_process.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { WORDS_MAX = 512 };

/* The last message of a command is its error. The earlier ones describe the data or give warnings. */
void
job_error(const job_outcome *job, char *line, size_t cap)
{
    const char *error = json_string_value(json_object_get(job->result, "error"));

    rewind(job->messages);
    if (error != NULL)
        snprintf(line, cap, "%s", error);
    else if (job->child->signal != 0)
        snprintf(line, cap, "the command was ended by signal %d (%s)", job->child->signal,
                 strsignal(job->child->signal));
    else {
        snprintf(line, cap, "the command printed no result");
        while (fgets(line, (int)cap, job->messages) != NULL)
            continue;
    }
    line[strcspn(line, "\n")] = '\0';
}

/* PATH is not searched, because it may have another version of the program. */
static p2p_status
find_program(char path[PATH_MAX], const char *name)
{
    char own[PATH_MAX];

    strcpy(path, p2pi_os_own_program());
    if (strcmp(name, command_program) == 0)
        return P2P_OK;
    if (realpath(path, own) == NULL)
        return p2p_fail(P2P_EIO, "cannot locate the executable of %s: %s", command_program, strerror(errno));
    if (snprintf(path, PATH_MAX, "%s/%s", dirname(own), name) >= PATH_MAX || access(path, X_OK) != 0)
        return p2p_fail(P2P_EIO, "%s: expected this program in the folder of %s", path, command_program);
    return P2P_OK;
}

/* The words of a job may come from a file, so they must not load code. */
static p2p_status
add_plugins(char *argv[WORDS_MAX + PLUGIN_WORDS + 1], char *const given[])
{
    int n = 0;

    for (int i = 0; given[i] != NULL; i++) {
        if (i == WORDS_MAX)
            return p2p_fail(P2P_EINVAL, "%s %s: expected at most %d words", given[0], given[1], WORDS_MAX);
        if (plugin_is_option(given[i]))
            return p2p_fail(P2P_EINVAL,
                            "--plugin: code can only be loaded from the command line: pass this option to %s itself",
                            command_program);
        argv[n++] = given[i];
        if (i == 1)
            n = plugin_words(argv, n);
    }
    argv[n] = NULL;
    return plugin_check_files();
}

static void
free_slot(job_pool *self, size_t i)
{
    child_kill(&self->children[i]);
    if (self->slots[i].out != NULL)
        fclose(self->slots[i].out);
    if (self->slots[i].err != NULL)
        fclose(self->slots[i].err);
    self->slots[i] = (struct job_slot){ 0 };
}

/* Returns self->size if no slot is in this state. */
static size_t
find_slot(const job_pool *self, bool is_busy)
{
    size_t i = 0;

    while (i < self->size && (self->children[i].pid != 0) != is_busy)
        i++;
    return i;
}

static p2p_status
check_signals(void)
{
    return signals_stopped() ? p2p_fail(P2P_EIO, "stopped by a signal") : P2P_OK;
}

/* Ctrl-C also reaches the jobs, so the output of a job does not count after a signal. */
static p2p_status
finish_one(job_pool *self)
{
    const size_t i = child_wait_any(self->children, self->size);
    p2p_status st;
    json_t *result;

    P2P_TRY(check_signals());
    if (i == self->size)
        return P2P_OK;
    rewind(self->slots[i].out);
    rewind(self->slots[i].err);
    result = json_loadf(self->slots[i].out, 0, NULL);
    st = self->on_end(self->user, &(job_outcome){ .number = self->slots[i].number,
                                                  .result = result,
                                                  .messages = self->slots[i].err,
                                                  .child = &self->children[i] });
    json_decref(result);
    free_slot(self, i);
    P2P_TRY(st);
    return check_signals();
}

p2p_status
job_pool_start(job_pool *self, char *const words[], size_t number)
{
    char path[PATH_MAX], *argv[WORDS_MAX + PLUGIN_WORDS + 1];
    child_request request = { .own_program = path, .argv = argv };
    size_t i;

    P2P_TRY(check_signals());
    while ((i = find_slot(self, false)) == self->size)
        P2P_TRY(finish_one(self));
    P2P_TRY(add_plugins(argv, words));
    P2P_TRY(find_program(path, words[0]));
    argv[0] = path; /* the job may need it to start nodes */
    request.out = tmpfile();
    request.err = tmpfile();
    self->slots[i] = (struct job_slot){ number, request.out, request.err };
    if (request.out == NULL || request.err == NULL)
        return p2p_fail(P2P_EIO, "cannot create a temporary file for a run: %s", strerror(errno));
    return child_start(&self->children[i], &request);
}

p2p_status
job_pool_wait(job_pool *self)
{
    P2P_TRY(check_signals());
    while (find_slot(self, true) < self->size)
        P2P_TRY(finish_one(self));
    return P2P_OK;
}

void
job_pool_clear(job_pool *self)
{
    for (size_t i = 0; i < self->size; i++)
        free_slot(self, i);
}
