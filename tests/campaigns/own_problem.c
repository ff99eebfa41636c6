/*
 * Solves one problem from random_problems.py as an application would, supplying the operator but no constants.
 *
 *     own_problem callback|loop GAME NODES DIM SPLIT ROWS LOSS X-UNIT F-UNIT SET [KEY=VALUE]...
 *
 * Node i has F_i(x) = F-UNIT (M z + q + A' loss'(A z - b)), with z = x / X-UNIT. The standard input has the doubles of
 * M, q, A and b of each node. SPLIT is the length of the first of two layers, or 0. Each node prints one line.
 */
#include <math.h>
#include <p2popt/extension.h>
#include <p2popt/tables.h>
#include <p2popt/unstable/simulator.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { NODES_MAX = 16, DIM_MAX = 64 };

typedef struct {
    int game, loss;
    size_t nodes, dim, rows, layer_count;
    p2p_layer layers[2];
    double x_unit, f_unit;
    const char *set;
    double *data;
} family;

static family given;

static size_t
doubles_of_a_node(void)
{
    return (given.dim + given.rows) * (given.dim + 1);
}

/* The derivatives of the losses in random_problems.py. */
static double
slope(double u)
{
    const double of[] = { u, 1 / (1 + exp(-u)), exp(u), u / sqrt(1 + u * u), u * u * u };

    return of[given.loss];
}

static double
product(const double *row, const double *x)
{
    double sum = 0;

    for (size_t k = 0; k < given.dim; k++)
        sum += row[k] * x[k];
    return sum / given.x_unit;
}

static p2p_status
operator_of(void *data, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    const size_t d = given.dim;
    const double *m = data, *q = m + d * d, *a = q + d, *b = a + given.rows * d;
    double *out = g.data;

    (void)idx, (void)count;
    for (size_t k = 0; k < d; k++)
        out[k] = given.f_unit * (product(m + k * d, x.data) + q[k]);
    for (size_t j = 0; j < given.rows; j++) {
        const double factor = given.f_unit * slope(product(a + j * d, x.data) - b[j]);

        for (size_t k = 0; k < d && factor != 0; k++)
            out[k] += a[j * d + k] != 0 ? factor * a[j * d + k] : 0;
    }
    return P2P_OK;
}

static p2p_status
problem_of(void *user, size_t rank, p2p_problem **out)
{
    const p2p_problem_definition table = { .size = sizeof table,
                                           .layers = given.layers,
                                           .layer_count = given.layer_count,
                                           .kind = given.game ? P2P_VARIATIONAL_INEQUALITY : P2P_MINIMISATION,
                                           .gradient = operator_of,
                                           .set = given.set };

    (void)user;
    return p2p_problem_new_custom(out, &table, given.data + rank * doubles_of_a_node(), P2P_F64);
}

static void
print_end(void *user, const p2p_report *r)
{
    (void)user;
    if (r->end == P2P_END_NONE || r->end == P2P_END_FAILED)
        return;
    printf("%u %d %d %.17g %.17g", (unsigned)r->round, (int)r->verdict->outcome, (int)r->verdict->measure,
           r->verdict->optimality, r->verdict->tolerance);
    for (size_t k = 0; k < given.dim; k++)
        printf(" %.17g", p2p_vec_get(r->x, k));
    putchar('\n');
}

typedef struct {
    p2p_node *node;
    double x[DIM_MAX], g[DIM_MAX];
    int has_ended;
} loop;

static p2p_status
open_loop(loop *self, p2p_simulator *network, p2p_node_config config)
{
    const p2p_loop_config own = { .size = sizeof own,
                                  .x = { self->x, given.dim, P2P_F64 },
                                  .g = { self->g, given.dim, P2P_F64 },
                                  .layers = given.layers,
                                  .layer_count = given.layer_count,
                                  .kind = given.game ? P2P_VARIATIONAL_INEQUALITY : P2P_MINIMISATION,
                                  .set = given.set };

    config.loop = &own;
    return p2p_simulator_node(network, &self->node, &config);
}

/* Computes gradients until the node must wait. */
static p2p_status
continue_loop(loop *self, size_t rank)
{
    p2p_event event = { .size = sizeof event };
    p2p_status st = P2P_OK;

    while (!self->has_ended && (st = p2p_node_next(self->node, 0, &event)) == P2P_OK)
        if (!(self->has_ended = event.kind == P2P_EVENT_END))
            operator_of(given.data + rank * doubles_of_a_node(), (p2p_view){ self->x, given.dim, P2P_F64 }, NULL, 0,
                        (p2p_vec){ self->g, given.dim, P2P_F64 });
    return st == P2P_EAGAIN ? P2P_OK : st;
}

static p2p_status
run_loops(p2p_node_config config)
{
    static loop loops[NODES_MAX];
    p2p_simulator *network;
    size_t ended = 0, rank;
    p2p_status st = p2p_simulator_new(&network, given.nodes, 0, 0);

    for (config.rank = 0; st == P2P_OK && config.rank < given.nodes; config.rank++)
        st = open_loop(&loops[config.rank], network, config);
    while (st == P2P_OK && ended < given.nodes && (st = p2p_simulator_step(network, &rank)) == P2P_OK)
        if (!loops[rank].has_ended) {
            st = continue_loop(&loops[rank], rank);
            ended += (size_t)loops[rank].has_ended;
        }
    if (st != P2P_OK)
        fprintf(stderr, "%s\n", p2p_last_error());
    for (rank = 0; rank < given.nodes; rank++)
        p2p_node_destroy(&loops[rank].node);
    p2p_simulator_destroy(&network);
    return st;
}

static int
read_family(char **argv)
{
    const size_t dim = strtoul(argv[4], NULL, 10), split = strtoul(argv[5], NULL, 10);

    given = (family){ .game = argv[2][0] == '1',
                      .loss = argv[7][0] - '0',
                      .nodes = strtoul(argv[3], NULL, 10),
                      .dim = dim,
                      .rows = strtoul(argv[6], NULL, 10),
                      .layer_count = split > 0 ? 2 : 1,
                      .layers = { { "u", split > 0 ? split : dim, 1, 0, 0 }, { "v", dim - split, 1, split, 0 } },
                      .x_unit = strtod(argv[8], NULL),
                      .f_unit = strtod(argv[9], NULL),
                      .set = strcmp(argv[10], "none") != 0 ? argv[10] : NULL };
    return given.nodes <= NODES_MAX && dim <= DIM_MAX &&
           (given.data = calloc(given.nodes, doubles_of_a_node() * sizeof(double))) != NULL &&
           fread(given.data, doubles_of_a_node() * sizeof(double), given.nodes, stdin) == given.nodes;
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

    if (argc < 11 || !read_family(argv))
        return 2;
    if ((st = describe(&config.swarm, argv + 11)) == P2P_OK && strcmp(argv[1], "loop") == 0)
        st = run_loops(config);
    else if (st != P2P_OK || (st = p2p_swarm_run(&config, "sim", problem_of, NULL)) != P2P_OK)
        fprintf(stderr, "%s\n", p2p_last_error());
    p2p_swarm_destroy(&config.swarm);
    free(given.data);
    return st != P2P_OK;
}
