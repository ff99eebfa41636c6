/*
 * p2popt-lab sweep: runs every combination of the options that were given more than once, and tabulates the results.
 */
#include "common/job_pool.h"
#include "common/output_file.h"
#include "common/plugin_arguments.h"
#include "common/progress.h"
#include "common/signals.h"
#include "common/swarm_arguments.h"
#include "common/sweep_table.h"
#include "lab_commands.h"
#include "sweep/sweep_ratio.h"
#include "sweep/sweep_summary.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum {
    OPTION_NODES = 256,
    OPTION_OUTPUT,
    OPTION_TRANSPORT,
    OPTION_OPTIMUM,
    OPTION_RATIO,
    OPTION_JOBS,
    OPTION_QUIET,
    OPTION_BYZANTINE
};
enum { SETTINGS_MAX = 40, VALUES_MAX = 256, LINE_SIZE = 8192, WORD_SIZE = 1024 };

static const command_option options[] = {
    OPTION_GROUP(GROUP_COMMON),
    PROBLEM_SETTINGS,
    { "output", OPTION_OUTPUT, "FILE", "tab-separated output file; an existing file is resumed" },
    { "nodes", OPTION_NODES, "N", "number of nodes [from the topology]" },
    { "jobs", OPTION_JOBS, "N", "number of parallel runs [1]" },
    SWARM_SETTING("method", "METHOD", "optimisation method; with --max-byzantine, the default is auto [cold]"),
    SWARM_SETTING("compressor", "COMPRESSOR", "message compressor; auto selects the method's default [auto]"),
    SWARM_SETTING("topology", "TOPOLOGY", NULL),
    OPTION_GROUP(GROUP_METHOD),
    OPTION_GROUP(GROUP_MESSAGES),
    { "ratio", OPTION_RATIO, "R", "minimum compression ratio, for compressors without options" },
    OPTION_GROUP(GROUP_NETWORK),
    { "transport", OPTION_TRANSPORT, "TRANSPORT", "message transport, as for p2popt run [sim]" },
    OPTION_GROUP(GROUP_BYZANTINE),
    { "attack", OPTION_BYZANTINE, "ATTACK@NODES", "simulate an attack by some nodes, as for p2popt run" },
    OPTION_GROUP(GROUP_OUTPUT),
    { "quiet", OPTION_QUIET, NULL, "do not print result rows or progress" },
    { "optimum", OPTION_OPTIMUM, "auto|solve|none|FILE", "source of the known optimum [auto]" },
    { NULL, 0, NULL, NULL },
};

/* The members of the JSON result of a run that the table shows. */
static const char *const results[] = { "end",           "rounds",   "objective",
                                       "gap",           "accuracy", "consensus_distance",
                                       "bits_per_node", "seconds",  NULL };

/* An option of p2popt run with the values it takes. */
typedef struct {
    const char *name;
    const char *value[VALUES_MAX];
    const char *why_not[VALUES_MAX]; /* a value that no run can have; NULL: it can */
    size_t count;
} setting;

typedef struct {
    const char *output;
    setting settings[SETTINGS_MAX];
    size_t count;
    double ratio[VALUES_MAX];
    size_t ratios;
    size_t missing, added; /* rows that the table lacked at the start; rows since then */
    bool quiet;
    char columns[LINE_SIZE]; /* their names */
    bool named;              /* they have been printed */
    sweep_table table;
    job_pool jobs;
} sweep;

static command self;

/* ---- arguments */

static setting *
find_setting(sweep *s, const char *name)
{
    for (size_t i = 0; i < s->count; i++)
        if (strcmp(s->settings[i].name, name) == 0)
            return &s->settings[i];
    return NULL;
}

static void
add_value(sweep *s, const char *name, const char *value)
{
    setting *at = find_setting(s, name);

    if (at == NULL) {
        at = &s->settings[s->count++];
        at->name = name;
    }
    if (at->count == VALUES_MAX)
        exit(command_usage_error(&self, "--%s: expected at most %d values", name, VALUES_MAX));
    at->value[at->count++] = value;
}

static void
take(sweep *s, p2p_swarm *checked, int opt)
{
    switch (opt) {
    case OPTION_OUTPUT:
        s->output = optarg;
        break;
    case OPTION_NODES:
        command_integer(&self, "nodes", optarg, 1, 1000000);
        add_value(s, "nodes", optarg);
        break;
    case OPTION_RATIO:
        if (s->ratios == VALUES_MAX)
            exit(command_usage_error(&self, "--ratio: expected at most %d values", VALUES_MAX));
        s->ratio[s->ratios++] = command_number(&self, "ratio", optarg, 1, 1e9);
        break;
    case OPTION_JOBS:
        s->jobs.size = (size_t)command_integer(&self, "jobs", optarg, 1, JOBS_MAX);
        break;
    case OPTION_QUIET:
        s->quiet = true;
        progress_quiet();
        break;
    default:
        if (swarm_arguments_is_setting(opt))
            swarm_arguments_take(&self, checked, opt, optarg);
        add_value(s, command_row_of(&self, opt)->name, optarg);
    }
}

/* ---- ratios become options of compressors */

/* The dimension of the problem, at its first values. */
static p2p_status
find_shape(sweep *s, p2p_vector_shape *shape)
{
    const setting *problem = find_setting(s, "problem"), *data = find_setting(s, "data"),
                  *nodes = find_setting(s, "nodes"), *type = find_setting(s, "dtype");
    p2p_data *rows = NULL;
    p2p_problem *p = NULL;
    p2p_status st = data != NULL ? p2p_data_read(&rows, data->value[0], NULL) : P2P_OK;

    shape->type = type != NULL && strcmp(type->value[0], "f32") == 0 ? P2P_F32 : P2P_F64;
    shape->nodes = nodes != NULL ? strtoull(nodes->value[0], NULL, 10) : 1;
    if (st == P2P_OK)
        st = p2p_problem_new_builtin(&p, problem != NULL ? problem->value[0] : "quadratic", rows, shape->type, 0, 1,
                                     1);
    if (st == P2P_OK)
        shape->dim = p2p_problem_dim(p);
    p2p_problem_destroy(&p);
    p2p_data_destroy(&rows);
    return st;
}

static p2p_status
add_ratio(setting *to, const char *name, double ratio, const p2p_vector_shape *shape)
{
    char spec[RATIO_TEXT], why[RATIO_TEXT], asked[RATIO_TEXT];

    P2P_TRY(ratio_spec(name, ratio, shape, spec, why));
    if (to->count == VALUES_MAX)
        return p2p_fail(P2P_EINVAL, "--ratio: expected at most %d compressors in total", VALUES_MAX);
    snprintf(asked, sizeof asked, "%.200s/%g", name, ratio);
    to->value[to->count] = strdup(spec[0] != '\0' ? spec : asked);
    to->why_not[to->count] = spec[0] != '\0' ? NULL : strdup(why);
    if (to->value[to->count] == NULL || (spec[0] == '\0' && to->why_not[to->count] == NULL))
        return p2p_fail(P2P_ENOMEM, "no memory for the settings");
    to->count++;
    return P2P_OK;
}

/* Compressors with options stay as they are, and so do those that have none for it. */
static p2p_status
expand_ratios(sweep *s)
{
    setting *compressors = find_setting(s, "compressor"), given;
    p2p_vector_shape shape;

    if (s->ratios == 0)
        return P2P_OK;
    if (compressors == NULL)
        return p2p_fail(P2P_EINVAL, "--ratio: expected --compressor NAME as well");
    P2P_TRY(find_shape(s, &shape));
    given = *compressors;
    compressors->count = 0;
    for (size_t i = 0; i < given.count; i++) {
        if (!ratio_can_change(given.value[i])) {
            compressors->value[compressors->count++] = given.value[i];
            continue;
        }
        for (size_t k = 0; k < s->ratios; k++)
            P2P_TRY(add_ratio(compressors, given.value[i], s->ratio[k], &shape));
    }
    return P2P_OK;
}

/* ---- combinations */

static size_t
combinations(const sweep *s)
{
    size_t product = 1;

    for (size_t i = 0; i < s->count; i++)
        product *= s->settings[i].count;
    return product;
}

/* Which value of a setting belongs to a combination; the last setting changes first. */
static size_t
value_of(const sweep *s, size_t which, size_t combination)
{
    for (size_t i = s->count - 1; i > which; i--)
        combination /= s->settings[i].count;
    return combination % s->settings[which].count;
}

static void
append(char *line, size_t cap, const char *text, const char *behind)
{
    const size_t length = strlen(line);

    snprintf(line + length, cap - length, "%s%s", text, behind);
}

/* The first columns of a row: the settings that vary. */
static void
describe(const sweep *s, size_t combination, char key[LINE_SIZE])
{
    key[0] = '\0';
    for (size_t i = 0; i < s->count; i++)
        if (s->settings[i].count > 1)
            table_append_cell(key, LINE_SIZE, s->settings[i].value[value_of(s, i, combination)], "\t");
}

static p2p_status
open_table(sweep *s)
{
    char fixed[LINE_SIZE] = "#";

    for (size_t i = 0; i < s->count; i++) {
        const setting *at = &s->settings[i];

        if (at->count == 1) {
            append(fixed, sizeof fixed, " ", at->name);
            append(fixed, sizeof fixed, "=", at->value[0]);
        } else
            append(s->columns, sizeof s->columns, at->name, "\t");
    }
    append(fixed, sizeof fixed, plugin_record(), "");
    for (const char *const *r = results; *r != NULL; r++)
        append(s->columns, sizeof s->columns, *r, "\t");
    append(s->columns, sizeof s->columns, "ratio\tnote", "");
    return table_open(&s->table, s->output, fixed, s->columns);
}

/* ---- rows */

static void
show_progress(const sweep *s)
{
    if (s->added < s->missing)
        progress_update((double)s->added / (double)s->missing, "%zu of %zu runs", s->added, s->missing);
}

/* A pipe gets the exact rows of the table. */
static void
print_row(sweep *s, const char *row)
{
    size_t varying = 0;

    for (size_t i = 0; i < s->count; i++)
        varying += s->settings[i].count != 1;
    if (isatty(STDOUT_FILENO)) {
        sweep_summary_print(stdout, s->columns, row, varying);
        return;
    }
    if (!s->named)
        puts(s->columns);
    s->named = true;
    puts(row);
}

static p2p_status
add_row(sweep *s, const char *row)
{
    const p2p_status st = table_add(&s->table, row);

    if (st == P2P_OK && !s->quiet) {
        progress_clear();
        print_row(s, row);
        fflush(stdout);
    }
    s->added++;
    show_progress(s);
    return st;
}

static void
append_result(char *row, const json_t *value)
{
    char text[64] = "n/a";

    if (json_is_number(value))
        snprintf(text, sizeof text, "%.10g", json_number_value(value));
    append(row, LINE_SIZE, json_is_string(value) ? json_string_value(value) : text, "\t");
}

/* How many times as short as vectors the messages were. */
static void
append_ratio(char *row, const json_t *object)
{
    const double bits = json_number_value(json_object_get(object, "bits_per_node"));
    json_t *ratio = json_real(bits > 0 ? json_number_value(json_object_get(object, "bits_uncompressed")) / bits : 1);

    append_result(row, object != NULL ? ratio : NULL);
    json_decref(ratio);
}

/* result: NULL if there is none. */
static p2p_status
add_result(sweep *s, size_t combination, const json_t *result, const char *note)
{
    char row[LINE_SIZE];

    describe(s, combination, row);
    for (const char *const *r = results; *r != NULL; r++)
        append_result(row, json_object_get(result, *r));
    append_ratio(row, result);
    table_append_cell(row, sizeof row, note, "");
    return add_row(s, row);
}

/* The note of a run is its error, or else its first message. */
static p2p_status
take_outcome(void *s, const job_outcome *job)
{
    char note[WORD_SIZE];

    if (job->result == NULL || json_object_get(job->result, "error") != NULL)
        job_error(job, note, sizeof note);
    else if (fgets(note, sizeof note, job->messages) == NULL)
        note[0] = '\0';
    note[strcspn(note, "\n")] = '\0';
    return add_result(s, job->number, job->result, note);
}

/* Rows must be comparable, so the method is fixed unless it must be robust. A later --method replaces it. */
static char *
default_method(const sweep *s, size_t combination)
{
    for (size_t i = 0; i < s->count; i++)
        if (strcmp(s->settings[i].name, "max-byzantine") == 0 &&
            strcmp(s->settings[i].value[value_of(s, i, combination)], "0") != 0)
            return "--method=auto";
    return "--method=cold";
}

/* Rows with a given number of rounds are compared after exactly that many. A later --tolerance replaces this one. */
static char *
default_tolerance(const sweep *s, size_t combination)
{
    for (size_t i = 0; i < s->count; i++)
        if (strcmp(s->settings[i].name, "rounds") == 0 &&
            strcmp(s->settings[i].value[value_of(s, i, combination)], "auto") != 0)
            return "--tolerance=0";
    return "--tolerance=auto";
}

static p2p_status
start(sweep *s, size_t combination, const char *key)
{
    static char words[SETTINGS_MAX][WORD_SIZE];
    sweep_folder folder = table_folder(s->output, key);
    char *argv[SETTINGS_MAX + 11] = { "p2popt",
                                      "run",
                                      "--json",
                                      "--quiet",
                                      default_method(s, combination),
                                      "--output",
                                      folder.s,
                                      "--force",
                                      "--standby=no", /* rows must use the graph that they name */
                                      default_tolerance(s, combination) };

    for (size_t i = 0; i < s->count; i++) {
        const setting *at = &s->settings[i];

        if ((size_t)snprintf(words[i], WORD_SIZE, "--%s=%s", at->name, at->value[value_of(s, i, combination)]) >=
            WORD_SIZE)
            return p2p_fail(P2P_EINVAL, "--%s: expected fewer than %d characters", at->name, WORD_SIZE);
        argv[10 + i] = words[i];
    }
    P2P_TRY(output_folder(folder.s));
    return job_pool_start(&s->jobs, argv, combination);
}

static const char *
impossible(const sweep *s, size_t combination)
{
    for (size_t i = 0; i < s->count; i++)
        if (s->settings[i].why_not[value_of(s, i, combination)] != NULL)
            return s->settings[i].why_not[value_of(s, i, combination)];
    return NULL;
}

static void
begin_progress(sweep *s)
{
    char key[LINE_SIZE];

    for (size_t i = 0; i < combinations(s); i++) {
        describe(s, i, key);
        s->missing += !table_has(&s->table, key);
    }
    progress_begin("sweep");
    show_progress(s);
}

static p2p_status
sweep_all(sweep *s)
{
    const size_t count = combinations(s);
    char key[LINE_SIZE];
    const char *why;
    p2p_status st = P2P_OK;

    begin_progress(s);
    for (size_t i = 0; i < count && st == P2P_OK; i++) {
        describe(s, i, key);
        if (table_has(&s->table, key))
            continue;
        why = impossible(s, i);
        st = why != NULL ? add_result(s, i, NULL, why) : start(s, i, key);
    }
    if (st == P2P_OK)
        st = job_pool_wait(&s->jobs);
    job_pool_clear(&s->jobs);
    progress_end();
    return st;
}

static int
run(int argc, char **argv)
{
    static sweep s;
    p2p_swarm *checked;
    int opt;
    p2p_status st;

    s.jobs = (job_pool){ .size = 1, .on_end = take_outcome, .user = &s };
    st = p2p_swarm_new(&checked);
    if (st != P2P_OK)
        return command_failure(&sweep_command, st);
    self = swarm_arguments_join(&sweep_command, checked);
    while ((opt = command_next_option(&self, argc, argv)) != -1)
        take(&s, checked, opt);
    p2p_swarm_destroy(&checked);
    command_no_operands(&self, argc, argv);
    if (s.output == NULL)
        return command_usage_error(&self, "--output FILE is missing");
    if (find_setting(&s, "transport") == NULL)
        add_value(&s, "transport", "sim");
    signals_watch();
    st = expand_ratios(&s);
    if (st == P2P_OK)
        st = open_table(&s);
    if (st == P2P_OK)
        st = sweep_all(&s);
    table_close(&s.table);
    if (st != P2P_OK)
        return command_failure(&self, st);
    return command_flush(&self);
}

const command sweep_command = {
    .name = "sweep",
    .summary = "Repeat a run over methods, compressors, nodes, seeds, ...",
    .usage = "--output FILE [OPTION]...",
    .options = options,
    .run = run,
    .examples = { { "Compare two compressors (each repeated option adds runs)",
                    "p2popt-lab sweep --nodes 4 --data sample:heart --compressor identity --compressor qinf:bits=2 "
                    "--output compressors.tsv" },
                  { "Vary the number of nodes and the seed",
                    "p2popt-lab sweep --data sample:heart --nodes 4 --nodes 8 "
                    "--seed 1 --seed 2 --rounds 100 --output nodes.tsv" } },
};
