/* p2popt reference: computes the optimum of a problem centrally, without any communication. */
#include "commands.h"
#include "common/data_file.h"
#include "common/digits.h"
#include "common/json_output.h"
#include "common/local_objective.h"
#include "common/monotonic.h"
#include "common/output_file.h"
#include "common/progress.h"
#include "common/short_form.h"
#include "common/terminal.h"
#include "run/model_output.h"

#include <jansson.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    OPTION_SHARD = 256,
    OPTION_PROBLEM,
    OPTION_DATA,
    OPTION_NODES,
    OPTION_OUTPUT,
    OPTION_SEED,
    OPTION_JSON,
    OPTION_CHECK,
    OPTION_ITERATIONS,
    OPTION_TOLERANCE
};

static const command_option options[] = {
    OPTION_GROUP(GROUP_COMMON),
    LABEL_OPTION,
    { "problem", OPTION_PROBLEM, "PROBLEM", "objective function, such as logistic:lambda=1e-3" },
    { "data", OPTION_DATA, "FILE", "data set: FILE.svm[.gz], FILE.csv[.gz], FILE.npy or sample:NAME" },
    { "output", OPTION_OUTPUT, "DIR|FILE",
      "folder for model.json and solution.npy, or one file NAME.json or NAME.npy" },
    FORCE_OPTION,
    { "json", OPTION_JSON, NULL, "print one JSON object" },
    OPTION_GROUP(GROUP_DATA),
    { "nodes", OPTION_NODES, "N", "minimise the mean over N shards [1: the pooled data]" },
    { "shard", OPTION_SHARD, "RULE", "how to partition the rows among the nodes [contiguous]" },
    { "seed", OPTION_SEED, "S", "seed of problems that draw their own data [1]" },
    OPTION_GROUP("Solver"),
    { "iterations", OPTION_ITERATIONS, "N", "maximum number of iterations [until machine precision]" },
    { "tolerance", OPTION_TOLERANCE, "X",
      "stop when the gradient norm or the residual is at most this; 0 disables the test [0]" },
    { "check-gradient", OPTION_CHECK, NULL, "compare the gradient with finite differences instead of solving" },
    { NULL, 0, NULL, NULL },
};

static int run(int argc, char **argv);

const command reference_command = {
    .name = "reference",
    .summary = "Solve a problem on one machine, to machine precision",
    .usage = "{FILE --label COLUMN | --problem PROBLEM} [OPTION]...",
    .options = options,
    .run = run,
    .examples = { { "Fit a logistic regression and save the model",
                    "p2popt reference --problem logistic --data sample:heart --output pooled" },
                  { "Find the optimum that a run of 8 nodes approaches",
                    "p2popt reference --problem ridge:lambda=0.1 --data sample:heart --nodes 8" } },
    .operands = "FILE",
};

/* What was asked for. */
typedef struct {
    const char *problem, *data, *shard, *output;
    short_form *table;
    size_t nodes;
    uint64_t seed;
    p2p_solver_config limits;
    bool json, check;
} solve_request;

/* A problem per node, on its shard, and what is found. */
typedef struct {
    p2p_data *whole;
    p2p_objective *objective;
    p2p_problem *const *parts;
    size_t count, dim;
    double *x;
    p2p_solver_result found;
    double smoothness, convexity, accuracy, validation; /* NaN: none */
    double seconds;
} solution;

static void
check_request(const solve_request *r)
{
    if (r->shard != NULL && r->data == NULL)
        exit(command_usage_error(&reference_command, "--shard %s: requires --data", r->shard));
    if (r->check && (r->output != NULL || r->limits.iterations > 0 || r->limits.tolerance > 0))
        exit(command_usage_error(&reference_command,
                                 "--check-gradient: cannot be combined with --output, --iterations or --tolerance"));
    if (r->problem == NULL)
        exit(command_usage_error(&reference_command, "--problem is missing"));
}

static solve_request
read_request(int argc, char **argv)
{
    static short_form table;
    solve_request r = { .table = &table, .seed = 1 };
    int opt;

    while ((opt = command_next_option(&reference_command, argc, argv)) != -1)
        switch (opt) {
        case OPTION_PROBLEM:
            r.problem = optarg;
            break;
        case OPTION_DATA:
            r.data = optarg;
            break;
        case OPTION_NODES:
            r.nodes = (size_t)command_integer(&reference_command, "nodes", optarg, 1, 1000000);
            break;
        case OPTION_OUTPUT:
            r.output = optarg;
            break;
        case OPTION_LABEL:
            table.label = optarg;
            break;
        case OPTION_SHARD:
            r.shard = optarg;
            break;
        case OPTION_SEED:
            r.seed = (uint64_t)command_integer(&reference_command, "seed", optarg, 0, INT64_MAX);
            break;
        case OPTION_ITERATIONS:
            r.limits.iterations = (uint32_t)command_integer(&reference_command, "iterations", optarg, 1, 1000000000);
            break;
        case OPTION_TOLERANCE:
            r.limits.tolerance = command_number(&reference_command, "tolerance", optarg, 0, 1e300);
            break;
        case OPTION_JSON:
            r.json = true;
            break;
        case OPTION_CHECK:
            r.check = true;
            break;
        }
    short_form_choose(&reference_command, &table, argc, argv, &r.data, &r.problem, r.shard);
    if (!r.check)
        r.output = short_form_output(&table, r.output);
    check_request(&r);
    command_protect(&reference_command, r.output);
    command_protect_in(&reference_command, r.output, "model.json");
    command_protect_in(&reference_command, r.output, "solution.npy");
    command_protect_in(&reference_command, r.output, "run.jsonl");
    short_form_print(&reference_command, &table);
    return r;
}

/* ---- problems */

static p2p_status
open_parts(solution *s, const solve_request *r)
{
    if (r->data != NULL)
        P2P_TRY(data_file_read(&s->whole, r->data, r->shard, r->problem));
    s->count = r->nodes;
    if (s->count == 0)
        s->count = s->whole != NULL && p2p_data_sites(s->whole) > 0 ? p2p_data_sites(s->whole) : 1;
    P2P_TRY(p2p_objective_new(&s->objective, r->problem, s->whole, r->shard, s->count, r->seed));
    s->parts = p2p_objective_problems(s->objective, NULL);
    s->dim = p2p_objective_dim(s->objective);
    if ((s->x = calloc(s->dim, sizeof *s->x)) == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for vectors of %zu entries", s->dim);
    return p2p_problem_start(s->parts[0], (p2p_vec){ s->x, s->dim, P2P_F64 });
}

static void
close_parts(solution *s)
{
    p2p_objective_destroy(&s->objective);
    p2p_data_destroy(&s->whole);
    free(s->x);
}

/* Largest L, least mu over the nodes; classification over all samples. */
static p2p_status
describe(solution *s)
{
    double validation_loss;

    s->smoothness = 0;
    s->convexity = INFINITY;
    for (size_t i = 0; i < s->count; i++) {
        double smoothness, convexity;

        P2P_TRY(p2p_problem_constants(s->parts[i], &smoothness, &convexity));
        s->smoothness = fmax(s->smoothness, smoothness);
        s->convexity = fmin(s->convexity, convexity);
    }
    s->accuracy = p2p_objective_accuracy(s->objective, s->x);
    p2p_objective_validate(s->objective, s->x, &validation_loss, &s->validation);
    return P2P_OK;
}

/* ---- answers */

/* A solution that is one matrix is written as one. */
static p2p_status
add_solution(const solution *s, p2p_save *save, const char *path)
{
    p2p_array array = { .data = s->x, .rows = s->dim, .cols = 1, .axes = 1, .type = P2P_F64 };
    const p2p_layer *layers;
    size_t count;

    p2p_problem_layers(s->parts[0], &count, &layers);
    if (count == 1 && layers[0].cols > 1) {
        array.rows = layers[0].rows;
        array.cols = layers[0].cols;
        array.axes = 2;
    }
    return p2p_array_save(&array, save, path);
}

static bool
ends_with(const char *text, const char *ending)
{
    return strlen(text) >= strlen(ending) && strcmp(text + strlen(text) - strlen(ending), ending) == 0;
}

static model_output
model_of(const solution *s, const solve_request *r)
{
    const p2p_training training = { .problem = r->problem,
                                    .data = r->data,
                                    .nodes = s->count,
                                    .value = s->found.value,
                                    .objective = s->objective,
                                    .outcome = s->found.converged ? P2P_CONVERGED : P2P_NOT_CONVERGED };

    return (model_output){ .problem = s->parts[0], .x = s->x, .training = training, .failed = NULL };
}

static p2p_status
add_results(const solution *s, const solve_request *r, p2p_save *save)
{
    const model_output model = model_of(s, r);
    struct stat about;
    char path[4200];

    if (ends_with(r->output, ".npy") || (stat(r->output, &about) == 0 && !S_ISDIR(about.st_mode)))
        return add_solution(s, save, r->output);
    P2P_TRY(output_folder(r->output));
    snprintf(path, sizeof path, "%s/run.jsonl", r->output);
    P2P_TRY(p2p_save_remove(save, path)); /* the progress of an earlier run does not belong to this model */
    snprintf(path, sizeof path, "%s/solution.npy", r->output);
    P2P_TRY(add_solution(s, save, path));
    return model_output_save(&model, save, r->output);
}

static p2p_status
write_results(const solution *s, const solve_request *r)
{
    const model_output model = model_of(s, r);
    p2p_save save = { 0 };

    if (ends_with(r->output, ".json"))
        return model_output_write(&model, r->output);
    return p2p_save_finish(&save, add_results(s, r, &save));
}

/* The gradient need not vanish at the solution of a variational inequality, or with constraints or a regulariser. */
static bool
has_residual(const solution *s)
{
    return (p2p_problem_flags(s->parts[0]) & (P2P_PROBLEM_VI | P2P_PROBLEM_PROX)) != 0;
}

static double
solution_norm(const solution *s)
{
    return p2p_vec_norm2((p2p_view){ s->x, s->dim, P2P_F64 });
}

static void
print_json(const solution *s, const solve_request *r)
{
    json_t *object = json_pack("{s:s, s:o*, s:I, s:I, s:o, s:o, s:o, s:o, s:o}", "problem",
                               p2p_problem_spec(s->parts[0]), "data", r->data != NULL ? json_text(r->data) : NULL,
                               "nodes", (json_int_t)s->count, "dimension", (json_int_t)s->dim, "objective",
                               json_number(s->found.value), has_residual(s) ? "residual" : "gradient_norm",
                               json_number(has_residual(s) ? s->found.residual : s->found.gradient_norm),
                               "solution_norm", json_number(solution_norm(s)), "smoothness",
                               json_number(s->smoothness), "strong_convexity", json_number(s->convexity));

    if (!isnan(s->accuracy))
        json_object_set_new(object, "accuracy", json_real(s->accuracy));
    if (!isnan(s->validation))
        json_object_set_new(object, "validation_accuracy", json_real(s->validation));
    json_object_set_new(object, "iterations", json_integer(s->found.iterations));
    json_object_set_new(object, "converged", json_boolean(s->found.converged));
    json_object_set_new(object, "seconds", json_real(s->seconds));
    json_print(object, JSON_INDENT(2));
}

static void
print_text(const solution *s, const solve_request *r, bool written)
{
    const model_output model = model_of(s, r);

    printf("problem        %s, dimension %zu\n", p2p_problem_spec(s->parts[0]), s->dim);
    if (r->data != NULL)
        printf("data           %s, %zu rows of %zu features\n", r->data, p2p_data_rows(s->whole),
               p2p_data_features(s->whole));
    if (s->count > 1)
        printf("nodes          %zu\n", s->count);
    if (r->limits.iterations > 0 || r->limits.tolerance > 0)
        printf("iterations     %u%s\n", (unsigned)s->found.iterations, s->found.converged ? "" : ", not converged");
    printf("value          %.3g\n", s->found.value);
    if (has_residual(s))
        printf("residual       %.3g\n", s->found.residual);
    else
        printf("|gradient|     %.3g\n", s->found.gradient_norm);
    printf("|solution|     %.3g\n", solution_norm(s));
    printf("smoothness     %.3g\n", s->smoothness);
    printf("convexity      %.3g\n", s->convexity);
    if (!isnan(s->accuracy))
        printf("accuracy       %.*g %%\n", PER_CENT(s->accuracy));
    if (!isnan(s->validation))
        printf("validation     %.*g %% of the samples held out\n", PER_CENT(s->validation));
    if (written) {
        printf("written        %s\n", r->output);
        short_form_print_next(r->table);
    }
    model_output_print(&model, stdout);
}

static p2p_status
solve(solution *s, const solve_request *r)
{
    const double start = monotonic_seconds();
    p2p_status st, written = P2P_OK;

    P2P_TRY(local_objective_solve(s->objective, r->limits, s->x, &s->found));
    s->seconds = monotonic_seconds() - start;
    progress_begin("computing L and mu");
    st = describe(s);
    progress_end();
    P2P_TRY(st);
    if (r->output != NULL)
        written = write_results(s, r);
    if (written != P2P_OK)
        json_note_error(p2p_last_error());
    if (r->json)
        print_json(s, r);
    else
        print_text(s, r, r->output != NULL && written == P2P_OK);
    const char *warning = local_objective_warning(s->objective, s->x);

    if (warning != NULL)
        terminal_line(stderr, "%s reference: warning: %s", command_program, warning);
    if (written == P2P_OK && r->limits.tolerance > 0 && !s->found.converged)
        return p2p_fail(P2P_EDIVERGED, "%s is %.3g after %u iterations: the tolerance is %g",
                        has_residual(s) ? "the residual" : "|gradient|", s->found.residual,
                        (unsigned)s->found.iterations, r->limits.tolerance);
    return written;
}

/* The worst over the nodes, at a random point of size one. */
static p2p_status
check_gradient(solution *s, const solve_request *r)
{
    const double step = 1e-6, allowed = 1e-6;
    p2p_random random = p2p_random_open(r->seed, 0, 0, P2P_STREAM_INIT);
    double worst = 0;

    p2p_random_normal(&random, s->dim, s->x);
    for (size_t i = 0; i < s->count; i++) {
        double error = 0;

        P2P_TRY(p2p_problem_check(s->parts[i], (p2p_view){ s->x, s->dim, P2P_F64 }, step, &error));
        worst = fmax(worst, error);
    }
    if (r->json)
        json_print(json_pack("{s:s, s:o, s:o}", "problem", p2p_problem_spec(s->parts[0]), "step", json_number(step),
                             "gradient_error", json_number(worst)),
                   JSON_INDENT(2));
    else
        printf("%s: gradient against finite differences of step %g: worst relative error %.3g\n",
               p2p_problem_spec(s->parts[0]), step, worst);
    if (worst > allowed)
        return p2p_fail(P2P_EDIVERGED, "the gradient is wrong: error %.3g, allowed %g", worst, allowed);
    return P2P_OK;
}

static int
run(int argc, char **argv)
{
    const solve_request r = read_request(argc, argv);
    solution s = { .found.size = sizeof s.found };
    p2p_status st = open_parts(&s, &r);
    int code;

    if (st == P2P_OK && p2p_problem_notice(s.parts[0])[0] != '\0')
        fprintf(stderr, "p2popt reference: %s: %s\n", r.data, p2p_problem_notice(s.parts[0]));
    if (st == P2P_OK && s.whole != NULL)
        data_file_advise(s.whole, r.data, r.problem);
    if (st == P2P_OK)
        st = r.check ? check_gradient(&s, &r) : solve(&s, &r);
    if (st == P2P_OK)
        code = command_flush(&reference_command);
    else
        code = command_failure(&reference_command, st);
    close_parts(&s);
    return code;
}
