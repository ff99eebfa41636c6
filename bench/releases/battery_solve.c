/*
 * Usage: battery_solve FAMILY DIM NODES SEED TRANSPORT [bounded] [raw] [zero] [far] [SETTING=VALUE]...
 *
 * Generates a user-defined problem of the battery, solves it and prints the result as JSON; see bench/README.md.
 * battery.py compiles this file against each of the builds that it compares, so it uses only the stable interface.
 */
#include "battery_operators.h"

#include <math.h>
#include <p2popt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { ARG_FAMILY = 1, ARG_DIM, ARG_NODES, ARG_SEED, ARG_TRANSPORT, ARG_OPTIONS };

static instance problem;
static bool is_bounded, has_raw_units, has_zero_solution, starts_far;
static p2p_dtype dtype;
static double *unit;          /* the solver's variable k is the operator's, divided by unit[k] */
static double *shift;         /* subtracted from the operator of every node */
static double *lower;         /* all zeros */
static double *point, *value; /* the operator's argument and result */

static struct {
    p2p_outcome outcome;
    double error, rounds;    /* of node 0, like the outcome */
    double gradients, bytes; /* means over the nodes */
} result;

static void *
allocate(size_t count, size_t size)
{
    void *memory = calloc(count, size);

    if (memory == NULL) {
        perror("battery_solve");
        exit(1);
    }
    return memory;
}

static void
evaluate(size_t rank)
{
    memset(value, 0, problem.dim * sizeof *value);
    problem.family->evaluate(&problem, rank, point, value);
}

/* ---- generating the problem */

/* The Box-Muller transform. */
static double
normal(void)
{
    const double radius = sqrt(-2 * log(1 - drand48()));

    return radius * cos(2 * M_PI * drand48());
}

static void
draw_variable(size_t k)
{
    variable *v = &problem.variables[k];

    v->solution = normal();
    v->weight = 0.5 + drand48();
    unit[k] = has_raw_units ? pow(10, 4 * drand48() - 2) : 1;
    for (size_t j = 0; j < FACTORS; j++)
        v->loading[j] = normal() * 2 / sqrt((double)problem.dim);
    if (is_bounded)
        v->solution = fmax(v->solution + 0.5, 0);
    if (has_zero_solution) {
        v->start = v->solution;
        v->solution = 0;
    }
    if (problem.family->start != NULL) {
        v->start = problem.family->start(k);
        v->solution = 1;
    }
    if (starts_far)
        v->start = v->solution + 10 * (v->start - v->solution);
}

static void
draw_sample(size_t r)
{
    const bool is_text = problem.family->is_text;
    const double dim = (double)problem.dim;
    sample *row = &problem.samples[r];

    for (size_t j = 0; j < ROW_NONZEROS; j++) {
        row->column[j] = (size_t)(is_text ? pow(dim, drand48()) - 1 : dim * drand48());
        row->entry[j] = is_text ? 1 : normal() / 2;
    }
    for (size_t j = 0; j < FACTORS; j++)
        row->factor[j] = normal() + (j == r % problem.nodes);
    row->noise = normal();
}

/* Chooses the shift so that the solution meets the KKT conditions, with a positive multiplier at each active bound. */
static void
plant_solution(void)
{
    for (size_t k = 0; k < problem.dim; k++)
        point[k] = problem.variables[k].solution;
    for (size_t rank = 0; rank < problem.nodes; rank++) {
        evaluate(rank);
        for (size_t k = 0; k < problem.dim; k++) {
            const double multiplier = is_bounded && point[k] == 0 ? 0.05 * problem.variables[k].weight : 0;

            shift[k] += (value[k] - multiplier) / (double)problem.nodes;
        }
    }
}

static void
generate(long seed)
{
    const size_t dim = problem.dim, rows = ROWS_PER_VARIABLE * dim;

    problem.variables = allocate(dim, sizeof *problem.variables);
    problem.samples = allocate(rows, sizeof *problem.samples);
    unit = allocate(dim, sizeof *unit);
    shift = allocate(dim, sizeof *shift);
    lower = allocate(dim, sizeof *lower);
    point = allocate(dim, sizeof *point);
    value = allocate(dim, sizeof *value);
    srand48(seed);
    for (size_t k = 0; k < dim; k++)
        draw_variable(k);
    for (size_t r = 0; r < rows; r++)
        draw_sample(r);
    plant_solution();
}

/* ---- solving it */

static p2p_status
gradient(void *rank, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    (void)idx, (void)count;
    for (size_t k = 0; k < problem.dim; k++)
        point[k] = unit[k] * p2p_vec_get(x, k);
    evaluate((size_t)rank);
    for (size_t k = 0; k < problem.dim; k++)
        p2p_vec_set(g, k, unit[k] * (value[k] - shift[k]));
    return P2P_OK;
}

static p2p_status
initial_point(void *rank, p2p_vec x)
{
    (void)rank;
    for (size_t k = 0; k < problem.dim; k++)
        p2p_vec_set(x, k, problem.variables[k].start / unit[k]);
    return P2P_OK;
}

static p2p_status
problem_of(void *user, size_t rank, p2p_problem **out)
{
    const p2p_layer layer = { .name = "x", .rows = problem.dim, .cols = 1 };
    const p2p_problem_definition callbacks = { .size = sizeof callbacks,
                                               .layers = &layer,
                                               .layer_count = 1,
                                               .kind = problem.family->is_vi ? P2P_VARIATIONAL_INEQUALITY
                                                                             : P2P_MINIMISATION,
                                               .gradient = gradient,
                                               .start = initial_point,
                                               .lower = is_bounded ? lower : NULL };

    (void)user;
    return p2p_problem_new_custom(out, &callbacks, (void *)rank, dtype);
}

/* The distance from the solution in the operator's units, relative to that of the initial point. */
static double
relative_error(p2p_view x)
{
    double final = 0, initial = 0;

    for (size_t k = 0; k < problem.dim; k++) {
        const variable *v = &problem.variables[k];

        final = hypot(final, unit[k] * p2p_vec_get(x, k) - v->solution);
        initial = hypot(initial, v->start - v->solution);
    }
    return final / initial;
}

static void
on_report(void *user, const p2p_report *report)
{
    (void)user;
    if (report->end == P2P_END_NONE)
        return;
    result.gradients += (double)report->verdict->gradients / (double)problem.nodes;
    result.bytes += (double)report->verdict->bytes_sent / (double)problem.nodes;
    if (report->rank == 0) {
        result.outcome = report->verdict->outcome;
        result.rounds = (double)report->verdict->rounds;
        result.error = relative_error(report->x);
    }
}

static p2p_status
apply_option(p2p_swarm *swarm, char *option)
{
    char *equals = strchr(option, '=');

    if (equals != NULL) {
        *equals = '\0';
        return p2p_swarm_set(swarm, option, equals + 1);
    }
    if (strcmp(option, "bounded") == 0)
        is_bounded = true;
    else if (strcmp(option, "raw") == 0)
        has_raw_units = true;
    else if (strcmp(option, "zero") == 0)
        has_zero_solution = true;
    else if (strcmp(option, "far") == 0)
        starts_far = true;
    else
        return p2p_fail(P2P_EINVAL, "option %s: expected bounded, raw, zero, far or SETTING=VALUE", option);
    return P2P_OK;
}

static p2p_status
solve(p2p_swarm *swarm, int argc, char **argv)
{
    const p2p_node_config config = { .size = sizeof config, .swarm = swarm, .on_report = on_report };

    if (argc < ARG_OPTIONS)
        return p2p_fail(P2P_EINVAL, "expected FAMILY DIM NODES SEED TRANSPORT [OPTION]...");
    problem.family = family_named(argv[ARG_FAMILY]);
    problem.dim = strtoul(argv[ARG_DIM], NULL, 10);
    problem.nodes = strtoul(argv[ARG_NODES], NULL, 10);
    if (problem.family == NULL)
        return p2p_fail(P2P_EINVAL, "family %s: expected one of battery_operators.c", argv[ARG_FAMILY]);
    if (problem.dim == 0 || problem.nodes == 0)
        return p2p_fail(P2P_EINVAL, "%s variables on %s nodes: expected positive numbers", argv[ARG_DIM],
                        argv[ARG_NODES]);
    if (strncmp(argv[ARG_TRANSPORT], "sim", strlen("sim")) != 0) /* the callbacks share their workspace */
        return p2p_fail(P2P_EINVAL, "transport %s: expected sim, with any options", argv[ARG_TRANSPORT]);
    for (size_t rank = 0; rank < problem.nodes; rank++)
        P2P_TRY(p2p_swarm_add(swarm, NULL, NULL));
    for (int i = ARG_OPTIONS; i < argc; i++)
        P2P_TRY(apply_option(swarm, argv[i]));
    dtype = strcmp(p2p_swarm_get(swarm, "dtype"), "f32") == 0 ? P2P_F32 : P2P_F64;
    generate(strtol(argv[ARG_SEED], NULL, 10));
    return p2p_swarm_run(&config, argv[ARG_TRANSPORT], problem_of, NULL);
}

int
main(int argc, char **argv)
{
    p2p_swarm *swarm = NULL;
    p2p_status st = p2p_swarm_new(&swarm);

    if (st == P2P_OK)
        st = solve(swarm, argc, argv);
    if (st == P2P_OK)
        printf("{\"outcome\": \"%s\", \"error\": %g, \"rounds\": %.0f, \"gradients\": %.0f, \"bytes\": %.0f}\n",
               p2p_outcome_name(result.outcome), result.error, result.rounds, result.gradients, result.bytes);
    else
        fprintf(stderr, "battery_solve: %s\n", p2p_last_error());
    p2p_swarm_destroy(&swarm);
    return st == P2P_OK ? 0 : 1;
}
