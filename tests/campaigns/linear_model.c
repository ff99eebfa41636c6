/*
 * Solves one problem from scaled_problems.py as an application would, supplying the gradient but no constants.
 *
 *     linear_model f64|f32|f32-inside LOSS LAYERS SET TRANSPORT [KEY=VALUE]...
 *
 * Node i has the gradient factor A_i' (mean(A_i x) - y_i) + term. The standard input has doubles: the numbers of nodes and
 * entries, the factor, the term, and the lower and upper bounds. Then each node has the count of its doubles, and its rows.
 * A row has y, its length, and pairs of an index and a value. Each node that ends in order prints one line.
 */
#include <math.h>
#include <p2popt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { SQUARES, LOGISTIC, POISSON };

static struct {
    p2p_dtype type;
    bool rounds_to_floats;
    int loss;
    size_t nodes, dim, layer_count;
    p2p_layer *layers;
    const char *set;
    double factor;
    double *input, *term, *lower, *upper, *x, *g;
    unsigned long gradients, outside;
} given;

static double
mean_of(double u)
{
    if (given.loss == LOGISTIC)
        return 1 / (1 + exp(-u));
    return given.loss == POISSON ? exp(u) : u;
}

static double
rounded(double value)
{
    return given.rounds_to_floats ? (double)(float)value : value;
}

static bool
is_within_bounds(size_t k, double x_k)
{
    if (given.type == P2P_F32)
        return (float)x_k >= (float)given.lower[k] && (float)x_k <= (float)given.upper[k];
    return x_k >= given.lower[k] && x_k <= given.upper[k];
}

static p2p_status
gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    const double *shard = user;

    (void)idx, (void)count;
    given.gradients++;
    for (size_t k = 0; k < given.dim; k++) {
        given.outside += !is_within_bounds(k, p2p_vec_get(x, k));
        given.x[k] = rounded(p2p_vec_get(x, k));
        given.g[k] = given.term[k];
    }
    for (const double *row = shard + 1; row < shard + 1 + (size_t)shard[0]; row += 2 + 2 * (size_t)row[1]) {
        const double *end = row + 2 + 2 * (size_t)row[1];
        double u = 0;

        for (const double *pair = row + 2; pair < end; pair += 2)
            u += pair[1] * given.x[(size_t)pair[0]];
        u = given.factor * rounded(mean_of(rounded(u)) - row[0]);
        for (const double *pair = row + 2; pair < end; pair += 2)
            given.g[(size_t)pair[0]] += u * pair[1];
    }
    for (size_t k = 0; k < given.dim; k++)
        p2p_vec_set(g, k, rounded(given.g[k]));
    return P2P_OK;
}

static p2p_status
problem_of(void *user, size_t rank, p2p_problem **out)
{
    const p2p_problem_definition table = { .size = sizeof table,
                                           .layers = given.layers,
                                           .layer_count = given.layer_count,
                                           .gradient = gradient,
                                           .set = given.set,
                                           .lower = given.lower,
                                           .upper = given.upper };
    double *shard = given.upper + given.dim;

    (void)user;
    for (size_t i = 0; i < rank; i++)
        shard += 1 + (size_t)shard[0];
    return p2p_problem_new_custom(out, &table, shard, given.type);
}

static void
print_end(void *user, const p2p_report *r)
{
    (void)user;
    if (r->end == P2P_END_NONE || r->end == P2P_END_FAILED)
        return;
    printf("%s,%u,%llu,%lu,%lu,%.17g", p2p_outcome_name(r->verdict->outcome), (unsigned)r->round,
           (unsigned long long)r->statistics->bytes_sent, given.gradients / given.nodes, given.outside,
           r->verdict->optimality);
    for (size_t k = 0; k < given.dim; k++)
        printf(",%.17g", p2p_vec_get(r->x, k));
    putchar('\n');
}

static bool
read_input(void)
{
    size_t count = 0;

    for (size_t capacity = 1 << 16; !feof(stdin) && !ferror(stdin); capacity *= 2) {
        double *larger = realloc(given.input, capacity * sizeof(double));

        if (larger == NULL)
            return false;
        given.input = larger;
        count += fread(larger + count, sizeof(double), capacity - count, stdin);
    }
    if (count < 3)
        return false;
    given.nodes = (size_t)given.input[0];
    given.dim = (size_t)given.input[1];
    given.factor = given.input[2];
    given.term = given.input + 3;
    given.lower = given.term + given.dim;
    given.upper = given.lower + given.dim;
    given.x = calloc(2 * given.dim, sizeof(double));
    given.g = given.x + given.dim;
    return given.x != NULL;
}

/* The layers have equal sizes. */
static bool
make_layers(size_t count)
{
    static char names[4096][8];

    given.layer_count = count;
    given.layers = calloc(count, sizeof *given.layers);
    for (size_t l = 0; given.layers != NULL && l < count && l < 4096; l++) {
        const size_t from = l * given.dim / count;

        snprintf(names[l], sizeof names[l], "x%zu", l);
        given.layers[l] = (p2p_layer){
            .name = names[l], .rows = (l + 1) * given.dim / count - from, .cols = 1, .offset = from, .flags = 0
        };
    }
    return given.layers != NULL;
}

static p2p_status
describe(p2p_swarm **swarm, char **settings)
{
    p2p_status st = p2p_swarm_new(swarm);

    for (char *value; st == P2P_OK && *settings != NULL && (value = strchr(*settings, '=')) != NULL; settings++) {
        *value = '\0';
        st = p2p_swarm_set(*swarm, *settings, value + 1);
    }
    for (size_t i = 0; i < given.nodes && st == P2P_OK; i++)
        st = p2p_swarm_add(*swarm, NULL, NULL);
    return st;
}

int
main(int argc, char **argv)
{
    p2p_node_config config = { .size = sizeof config, .on_report = print_end };
    p2p_status st;

    if (argc < 6 || !read_input() || !make_layers(strtoul(argv[3], NULL, 10)))
        return 2;
    given.type = strcmp(argv[1], "f32") == 0 ? P2P_F32 : P2P_F64;
    given.rounds_to_floats = strcmp(argv[1], "f64") != 0;
    given.loss = argv[2][0] - '0';
    given.set = strcmp(argv[4], "none") != 0 ? argv[4] : NULL;
    st = describe(&config.swarm, argv + 6);
    if (st == P2P_OK)
        st = p2p_swarm_run(&config, argv[5], problem_of, NULL);
    if (st != P2P_OK)
        fprintf(stderr, "%s\n", p2p_last_error());
    p2p_swarm_destroy(&config.swarm);
    free(given.layers);
    free(given.x);
    free(given.input);
    return st != P2P_OK;
}
