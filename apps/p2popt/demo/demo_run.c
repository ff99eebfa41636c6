/* Executes p2popt run in a child process for the demo, and collects its results. */
#include "demo/demo_run.h"

#include "common/command.h"
#include "common/job_pool.h"
#include "common/json_number.h"

#include <math.h>
#include <string.h>

static p2p_status
start(job_pool *pool, demo_run *run, size_t number)
{
    char words[DEMO_LINE_SIZE], *argv[DEMO_LINE_SIZE / 2 + 6], *rest;
    size_t count = 0;

    strcpy(words, run->line);
    for (char *word = strtok_r(words, " ", &rest); word != NULL; word = strtok_r(NULL, " ", &rest))
        argv[count++] = word;
    argv[count++] = "--json";
    argv[count++] = "--quiet";
    if (run->folder[0] != '\0') {
        argv[count++] = "--output";
        argv[count++] = run->folder;
    }
    if (command_is_forced())
        argv[count++] = "--force";
    argv[count] = NULL;
    return job_pool_start(pool, argv, number);
}

static p2p_status
read_result(void *runs, const job_outcome *outcome)
{
    demo_run *run = (demo_run *)runs + outcome->number;
    const json_t *result = outcome->result;
    const json_t *absence = json_array_get(json_object_get(result, "failed_sites"), 0);
    const char *error = json_string_value(json_object_get(result, "error"));

    if (result == NULL)
        return p2p_fail(P2P_EIO, "this command ended without a result: %s", run->line);
    const json_t *verdict = json_object_get(result, "verdict");
    const char *outcome_name = json_string_value(json_object_get(verdict, "outcome"));
    const char *certificate =
        json_string_value(json_object_get(json_object_get(verdict, "diagnostics"), "certificate"));

    snprintf(run->error, sizeof run->error, "%s", error != NULL ? error : "");
    run->has_converged = outcome_name != NULL && strcmp(outcome_name, p2p_outcome_name(P2P_CONVERGED)) == 0;
    run->rounds = json_number_at(result, "rounds");
    run->bytes = json_number_at(result, "bytes_per_node");
    run->suboptimality = json_number_at(result, "gap");
    run->accuracy = json_number_at(result, "accuracy");
    run->loss_ratio =
        certificate != NULL && strcmp(certificate, "valid") == 0 ? json_number_at(verdict, "optimality") : NAN;
    run->simulated_seconds = json_number_at(result, "virtual_seconds");
    run->absent_from = json_number_at(absence, "from_round");
    run->absent_until = json_number_at(absence, "until_round");
    return P2P_OK;
}

p2p_status
demo_run_all(demo_run *runs, size_t count)
{
    job_pool pool = { .size = count, .on_end = read_result, .user = runs };
    p2p_status st = P2P_OK;

    for (size_t i = 0; i < count && st == P2P_OK; i++)
        st = start(&pool, &runs[i], i);
    if (st == P2P_OK)
        st = job_pool_wait(&pool);
    job_pool_clear(&pool);
    return st;
}
