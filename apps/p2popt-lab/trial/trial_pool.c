/* Runs trial commands in a job pool and caches their outcomes, so that identical commands run only once. */
#include "trial/trial_pool.h"

#include "common/temporary_folder.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { WORDS_MAX = 256, OPTIONS_SIZE = 64, REPORTS_KEPT = 500000 };

struct trial_record {
    trial_record *next;
    size_t number; /* of its job */
    temporary_folder folder;
    trial_outcome outcome;
    char words[]; /* with the seed */
};

static bool
is_command(const char *words, const char *name)
{
    const char *word = words + strcspn(words, TRIAL_SEPARATOR) + 1;

    return strcspn(word, TRIAL_SEPARATOR) == strlen(name) && strncmp(word, name, strlen(name)) == 0;
}

/* ---- jobs */

static p2p_status
split_words(char **argv, size_t *count, char *words)
{
    char *rest;

    for (char *word = strtok_r(words, TRIAL_SEPARATOR, &rest); word != NULL;
         word = strtok_r(NULL, TRIAL_SEPARATOR, &rest)) {
        if (*count == WORDS_MAX)
            return p2p_fail(P2P_EPARSE, "the command is too long: the limit is %d words", WORDS_MAX);
        argv[(*count)++] = word;
    }
    return P2P_OK;
}

static p2p_status
take_outcome(void *user, const job_outcome *job)
{
    trial_pool *self = user;
    trial_record *record = self->records;
    p2p_status st;

    while (record->number != job->number)
        record = record->next;
    self->runs++;
    self->cpu_seconds += job->child->cpu_seconds;
    st = trial_outcome_read(&record->outcome, job, record->folder.path);
    temporary_folder_remove(&record->folder);
    return st;
}

static p2p_status
start_job(trial_pool *self, trial_record *record)
{
    char *argv[WORDS_MAX + 5] = { 0 }, *words = strdup(record->words);
    size_t count = 0;
    p2p_status st =
        words != NULL ? split_words(argv, &count, words) : p2p_fail(P2P_ENOMEM, "no memory for a command");

    self->jobs.on_end = take_outcome;
    self->jobs.user = self;
    if (st == P2P_OK)
        st = temporary_folder_make(&record->folder, "lab");
    if (st == P2P_OK) {
        if (is_command(record->words, "run"))
            memcpy(argv + count, (char *[]){ "--standby=no", "--quiet", "--output", record->folder.path },
                   4 * sizeof *argv);
        st = job_pool_start(&self->jobs, argv, record->number);
    }
    free(words);
    return st;
}

static p2p_status
clear_after_error(trial_pool *self, p2p_status st)
{
    if (st != P2P_OK)
        trial_pool_clear(self);
    return st;
}

p2p_status
trial_pool_wait(trial_pool *self)
{
    return clear_after_error(self, job_pool_wait(&self->jobs));
}

/* ---- records */

char *
trial_words_with_seed(const char *words, uint64_t seed)
{
    char *text = NULL;
    size_t size;
    FILE *out = open_memstream(&text, &size);

    if (out == NULL)
        return NULL;
    for (const char *at; (at = strstr(words, TRIAL_SEED)) != NULL; words = at + strlen(TRIAL_SEED))
        fprintf(out, "%.*s%" PRIu64, (int)(at - words), words, seed);
    fputs(words, out);
    if (fclose(out) == 0)
        return text;
    free(text);
    return NULL;
}

/* The command plan has no seed. */
static trial_record *
new_record(const char *pattern, uint64_t seed)
{
    char *words = trial_words_with_seed(pattern, seed);
    const size_t capacity = words != NULL ? strlen(words) + OPTIONS_SIZE : 0;
    trial_record *record = words != NULL ? calloc(1, sizeof *record + capacity) : NULL;

    if (record != NULL && is_command(words, "plan"))
        snprintf(record->words, capacity, "%s" TRIAL_SEPARATOR "--json", words);
    else if (record != NULL)
        snprintf(record->words, capacity, "%s" TRIAL_SEPARATOR "--json" TRIAL_SEPARATOR "--seed=%" PRIu64, words,
                 seed);
    free(words);
    return record;
}

p2p_status
trial_pool_start(trial_pool *self, const char *words, uint64_t seed, const trial_outcome **outcome)
{
    trial_record *record = new_record(words, seed);

    if (record == NULL)
        return clear_after_error(self, p2p_fail(P2P_ENOMEM, "no memory for a trial"));
    for (const trial_record *known = self->records; known != NULL; known = known->next)
        if (strcmp(known->words, record->words) == 0) {
            *outcome = &known->outcome;
            free(record);
            return P2P_OK;
        }
    record->number = self->records != NULL ? self->records->number + 1 : 0;
    record->next = self->records;
    self->records = record;
    *outcome = &record->outcome;
    return clear_after_error(self, start_job(self, record));
}

void
trial_pool_trim(trial_pool *self)
{
    size_t reports = 0;

    for (const trial_record *record = self->records; record != NULL; record = record->next)
        reports += record->outcome.reports.count;
    if (reports > REPORTS_KEPT)
        trial_pool_clear(self);
}

void
trial_pool_clear(trial_pool *self)
{
    job_pool_clear(&self->jobs);
    for (trial_record *record; (record = self->records) != NULL; free(record)) {
        self->records = record->next;
        temporary_folder_remove(&record->folder);
        trial_outcome_clear(&record->outcome);
    }
}
