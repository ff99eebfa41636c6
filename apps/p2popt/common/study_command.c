#include "common/study_command.h"

#include "common/json_output.h"
#include "common/output_file.h"
#include "common/shell_word.h"
#include "common/terminal.h"

#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

int
study_print(const command *cmd, const p2p_study *study, const char *folder, bool json)
{
    char *text;
    p2p_status st = json ? p2p_study_json(study, &text) : p2p_study_format(study, &text);

    if (st != P2P_OK)
        return command_failure(cmd, st);
    if (json)
        json_print(json_loads(text, 0, NULL), JSON_INDENT(2));
    else
        fputs(text, stdout);
    free(text);
    if (!json && folder != NULL)
        printf("\nresults in %s; see p2popt-study(5)\n", folder);
    if (command_flush(cmd) != EXIT_OK)
        return EXIT_RUN;
    st = p2p_study_check(study);
    if (st != P2P_OK)
        return command_failure(cmd, st);
    return EXIT_OK;
}

/* Returns the first given option that a list such as " json help " lacks, or NULL. */
static const char *
option_beyond(const command *cmd, const char *allowed)
{
    for (const command_option *row = cmd->options; row->name != NULL; row++) {
        char word[80];

        snprintf(word, sizeof word, " %s ", row->name);
        if (row->code > 0 && command_is_given(row->code) && strstr(allowed, word) == NULL)
            return row->name;
    }
    return NULL;
}

/* It destroys the study. Returns an exit status. */
static int
publish(const command *cmd, p2p_study *study, const char *output, bool json)
{
    p2p_status st = P2P_OK;
    int status;

    if (output != NULL) {
        st = output_folder(output);
        if (st == P2P_OK)
            st = p2p_study_write(study, output);
    }
    if (st == P2P_OK)
        status = study_print(cmd, study, output, json);
    else
        status = command_failure(cmd, st);
    p2p_study_destroy(&study);
    return status;
}

/* ---- the option --study */

static void
warn(const char *line)
{
    terminal_line(stderr, "%s: warning: %s", command_program, line);
}

int
study_dry_run(const command *cmd, const char *path, const char *output, bool json, int argc, char **argv)
{
    const char *option = option_beyond(cmd, " study output force json quiet help ");
    p2p_study *study = NULL;
    p2p_status st;

    if (option != NULL)
        return command_usage_error(
            cmd, "--%s has no effect with --study, which accepts only --output, --force and --json", option);
    if (optind == argc)
        return command_usage_error(cmd, "--study %s: expected one data file per site", path);
    command_protect_in(cmd, output, "study.json");
    command_protect_in(cmd, output, "model.json");
    st = p2p_study_solve(&study, path, NULL, (const char *const *)argv + optind, (size_t)(argc - optind), warn);
    if (st != P2P_OK)
        return command_failure(cmd, st);
    return publish(cmd, study, output, json);
}

/* ---- the short form */

/* The files of an earlier swarm do not belong to the model of the study. */
static void
remove_file(const char *folder, const char *name)
{
    char path[4200];

    if ((size_t)snprintf(path, sizeof path, "%s/%s", folder, name) < sizeof path)
        unlink(path);
}

static bool
is_one_file(const char *output)
{
    struct stat about;

    if (fnmatch("*.json", output, 0) == 0 || fnmatch("*.npy", output, 0) == 0)
        return true;
    return stat(output, &about) == 0 && !S_ISDIR(about.st_mode);
}

/* One user owns all rows, so disclosure control does not apply. The caller destroys *out after an error too. */
static p2p_status
solve_table(const command *cmd, const short_form *table, const char *output, p2p_study **out)
{
    const char *option = option_beyond(cmd, " label data problem output force json quiet help ");
    p2p_text data;
    const char *path = data.s;
    char *text;
    p2p_status st;

    if (option != NULL)
        return p2p_fail(P2P_ENOTSUP, "studies do not support --%s", option);
    if (is_one_file(output))
        return p2p_fail(P2P_ENOTSUP, "a study requires a directory as its --output");
    st = p2p_study_draft(&table->choice, &text, &data);
    if (st == P2P_OK)
        st = p2p_study_solve(out, "the study", text, &path, 1, NULL);
    free(text);
    P2P_TRY(st);
    return p2p_study_check(*out);
}

/* Another method would only give arbitrary numbers for a fit that does not exist. Returns an exit status. */
static int
refuse_table(const command *cmd, short_form *table, p2p_status status)
{
    const char *problem = table->choice.problem_spec.s;
    const char *separator = strchr(problem, ':') != NULL ? "," : ":";
    char reason[512];

    snprintf(reason, sizeof reason, "%s", p2p_last_error());
    table->is_study = true;
    short_form_print(cmd, table);
    if (strcmp(problem, "least-squares") == 0)
        problem = "ridge";
    if (problem[0] != '\0')
        p2p_fail(status,
                 "%s; exclude a column with csv:skip=COLUMN:FILE, or fit a regularised model with --problem "
                 "%s%slambda=0.01",
                 reason, problem, separator);
    return command_failure(cmd, status);
}

void
study_fit_table(const command *cmd, short_form *table, const char *output, bool json)
{
    static const char *const results[] = { "model.json", "study.json", "study.yaml", "solution.npy", "run.jsonl" };
    p2p_study *study = NULL;
    p2p_status st;
    int status;

    if (table->choice.path == NULL)
        return;
    st = solve_table(cmd, table, output, &study);
    if (st != P2P_OK) {
        p2p_study_destroy(&study);
        if (st == P2P_EDIVERGED)
            exit(refuse_table(cmd, table, st));
        short_form_no_study(cmd, table, st);
        return;
    }
    for (size_t i = 0; i < sizeof results / sizeof *results; i++)
        command_protect_in(cmd, output, results[i]);
    table->is_study = true;
    short_form_print(cmd, table);
    status = publish(cmd, study, output, json);
    if (status != EXIT_OK)
        exit(status);
    remove_file(output, "solution.npy");
    remove_file(output, "run.jsonl");
    if (!json)
        short_form_print_next(table);
    exit(command_flush(cmd));
}

/* The line is not wrapped, so that it can be copied. */
void
study_print_hint(const short_form *table)
{
    p2p_text data;
    char *text = NULL;

    if (table->choice.path != NULL && p2p_study_draft(&table->choice, &text, &data) == P2P_OK) {
        printf("For p-values: %s solve %s", command_program, shell_quoted(table->file).s);
        if (table->label != NULL)
            printf(" --label %s", shell_quoted(table->label).s);
        if (table->choice.problem != NULL)
            printf(" --problem %s", shell_quoted(table->choice.problem).s);
        puts(" --output DIR");
    }
    free(text);
}
