/* Loads the data file for commands that run all nodes on this machine. */
#include "common/data_file.h"

#include "common/command.h"
#include "common/progress.h"
#include "common/terminal.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

void
data_file_report_guesses(const p2p_data *data)
{
    for (size_t i = 0; p2p_data_guess(data, i) != NULL; i++)
        terminal_line(stderr, "%s: notice: %s", command_program, p2p_data_guess(data, i));
}

const char *
data_file_sample(const char *spec)
{
    static const char prefix[] = "sample:";

    return strncmp(spec, prefix, strlen(prefix)) == 0 ? spec + strlen(prefix) : NULL;
}

static bool
is_user_table(const p2p_data *data, const char *path)
{
    return p2p_data_schema(data)->column_count > 0 && data_file_sample(path) == NULL;
}

/* Options and file names may both contain colons. */
const char *
data_file_path(const char *spec)
{
    const char *file = spec;

    while (access(file, F_OK) != 0) {
        const char *colon = strchr(file, ':');

        if (colon == NULL)
            return spec;
        file = colon + 1;
    }
    return file;
}

void
data_file_report(const p2p_data *data, const char *path)
{
    if (!is_user_table(data, path))
        return;
    progress_clear();
    terminal_line(stderr, "%s: %s: %s", command_program, data_file_path(path), p2p_data_summary(data));
    data_file_report_guesses(data);
}

void
data_file_report_classes(const p2p_data *data, const char *path, const p2p_problem *problem)
{
    if (is_user_table(data, path) && p2p_problem_notice(problem)[0] != '\0')
        terminal_line(stderr, "%s: notice: %s", command_program, p2p_problem_notice(problem));
}

/* Labels that were centred and then rounded still count as centred. */
static bool
labels_are_centred(const p2p_data *data)
{
    const p2p_column *label = &p2p_data_schema(data)->label;
    const p2p_view labels = { p2p_data_labels(data), p2p_data_rows(data), P2P_F64 };

    return label->level_count == 0 && fabs(label->mean) <= 1e-3 * p2p_vec_norm2(labels) / sqrt((double)labels.dim);
}

void
data_file_advise(const p2p_data *data, const char *path, const char *problem)
{
    const unsigned traits = p2p_spec_traits("problem", problem);
    const bool needs_intercept = (traits & P2P_SPEC_NO_INTERCEPT) && !labels_are_centred(data);

    progress_clear();
    if (p2p_data_unequal(data)[0] != '\0' && !(traits & (P2P_SPEC_VALUES | P2P_SPEC_INDICES)))
        fprintf(
            stderr, "p2popt: %s: %s%s\n", path, p2p_data_unequal(data),
            needs_intercept
                ? ". If you use scale, also set intercept=yes in the problem, because the mean of the labels is not 0"
                : "");
    else if (p2p_data_schema(data)->scale != P2P_SCALE_NONE && needs_intercept)
        fprintf(stderr,
                "p2popt: notice: scale centres the features, but the mean of the labels is not 0: add intercept=yes "
                "to %s\n",
                problem);
}

/* A matrix has no labels, and its problem describes it. */
static void
report_matrix(const p2p_data *data)
{
    for (size_t i = 0; p2p_data_guess(data, i) != NULL; i++)
        if (strncmp(p2p_data_guess(data, i), P2P_LABEL_GUESS, strlen(P2P_LABEL_GUESS)) != 0)
            terminal_line(stderr, "%s: notice: %s", command_program, p2p_data_guess(data, i));
}

static void
report_once(const p2p_data *data, const char *path, const char *problem)
{
    static bool is_reported;

    if (is_reported)
        return;
    is_reported = true;
    if (p2p_spec_traits("problem", problem) & P2P_SPEC_VALUES)
        report_matrix(data);
    else
        data_file_report(data, path);
}

p2p_status
data_file_read(p2p_data **out, const char *path, const char *rule, const char *problem)
{
    P2P_TRY(p2p_data_read(
        out, path, &(p2p_shard){ .size = sizeof(p2p_shard), .nodes = 1, .rank = P2P_ALL_RANKS, .rule = rule }));
    report_once(*out, path, problem);
    return P2P_OK;
}

p2p_status
data_file_read_quietly(p2p_data **out, const p2p_swarm *swarm, size_t nodes)
{
    const p2p_shard all = {
        .size = sizeof all, .nodes = nodes, .rank = P2P_ALL_RANKS, .rule = p2p_swarm_get(swarm, "shard")
    };

    return p2p_data_read_robustly(out, p2p_swarm_get(swarm, "data"), &all,
                                  strtoul(p2p_swarm_get(swarm, "max-byzantine"), NULL, 10));
}

p2p_status
data_file_read_for(p2p_data **out, const p2p_swarm *swarm, size_t nodes)
{
    P2P_TRY(data_file_read_quietly(out, swarm, nodes));
    report_once(*out, p2p_swarm_get(swarm, "data"), p2p_swarm_get(swarm, "problem"));
    return P2P_OK;
}

p2p_status
data_file_prepare(p2p_swarm *swarm, size_t *nodes)
{
    p2p_text copy;
    p2p_data *data;
    p2p_status st;
    int fd; /* stays open until the command ends */

    if (*p2p_swarm_get(swarm, "data") == '\0')
        return P2P_OK;
    P2P_TRY(p2p_data_buffer(p2p_swarm_get(swarm, "data"), &copy, &fd));
    if (fd >= 0)
        P2P_TRY(p2p_swarm_set(swarm, "data", copy.s));
    if (*nodes > 0 || !(p2p_swarm_spec(swarm, "shard")->traits & P2P_SPEC_BY_COLUMN))
        return P2P_OK;
    /* With max-byzantine, the notices depend on the number of nodes, so they are deferred to the next read. */
    if (strcmp(p2p_swarm_get(swarm, "max-byzantine"), "0") == 0)
        st = data_file_read_for(&data, swarm, 1);
    else
        st = data_file_read_quietly(&data, swarm, 1);
    if (st == P2P_OK)
        *nodes = p2p_data_sites(data);
    p2p_data_destroy(&data);
    return st;
}

void
data_file_progress(void *user, const char *path, int pass, double fraction)
{
    const char *slash = strrchr(path, '/');

    (void)user;
    if (fraction == 0)
        progress_begin("reading %s", slash != NULL ? slash + 1 : path);
    if (fraction < 1)
        progress_update(fraction, "pass %d of 2", pass);
    else
        progress_end();
}
