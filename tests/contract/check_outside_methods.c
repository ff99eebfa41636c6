/* Custom methods, one for each kind of communication. This test uses only the public interface. */
#include "runner.h"

#include <math.h>
#include <p2popt/extension.h>
#include <p2popt/tables.h>
#include <p2popt/unstable/method.h>

/* Gossip with references. The build extracts this method from p2popt-custom-method(7). */
extern const p2p_method my_method;

typedef struct {
    p2p_method_options common;
    p2p_collective *up, *down;
    p2p_vec v;
} outside;

static p2p_view
at_x(void *self, p2p_method_context *m)
{
    (void)self;
    return p2p_view_of(m->x);
}

static p2p_status
send_gradient(void *self, p2p_method_context *m)
{
    return p2p_collective_send(m, ((outside *)self)->up, p2p_view_of(m->g));
}

/* z = x - step times the result of c */
static p2p_status
descend(p2p_method_context *m, p2p_collective *c, p2p_vec z)
{
    p2p_status st = p2p_collective_receive(m, c, m->g);

    p2p_vec_combine(z, 1, p2p_view_of(m->x), -m->step, p2p_view_of(m->g));
    return st;
}

/* ---- a root, with compressed differences in both directions */

static p2p_status
root_start(void *instance, p2p_method_context *m)
{
    p2p_collective_config config = {
        .name = "up", .route = P2P_ROUTE_GATHER, .memory = P2P_MEMORY_REFERENCE, .rate = 1, .gain = 1
    };
    outside *self = instance;

    ck_ok(p2p_collective_open(m, &self->up, &config));
    config.name = "down";
    config.route = P2P_ROUTE_BROADCAST;
    ck_ok(p2p_collective_open(m, &self->down, &config));
    return p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->v);
}

static p2p_status
root_gather(void *instance, p2p_method_context *m)
{
    outside *self = instance;

    return p2p_collective_receive(m, self->up, self->v);
}

static p2p_status
root_broadcast(void *instance, p2p_method_context *m)
{
    outside *self = instance;

    return p2p_collective_send(m, self->down, p2p_view_of(self->v));
}

static p2p_status
root_step(void *self, p2p_method_context *m)
{
    return descend(m, ((outside *)self)->down, m->x);
}

static const p2p_stage root_stages[] = { { at_x, send_gradient, NULL, root_gather },
                                         { NULL, root_broadcast, NULL, root_step } };

/* ---- gradient descent with an all-reduce */

static p2p_status
reduce_start(void *self, p2p_method_context *m)
{
    return p2p_collective_open(
        m, &((outside *)self)->up,
        &(p2p_collective_config){ .route = P2P_ROUTE_ALL_REDUCE, .flags = P2P_COLLECTIVE_SUMMED });
}

static p2p_status
whole_step(void *self, p2p_method_context *m)
{
    return descend(m, ((outside *)self)->up, m->x);
}

static const p2p_stage reduce_stages[] = { { at_x, send_gradient, NULL, whole_step } };

/* ---- extragradient, for games */

static p2p_status
game_start(void *instance, p2p_method_context *m)
{
    outside *self = instance;

    ck_ok(p2p_collective_open(m, &self->up, &(p2p_collective_config){ .route = P2P_ROUTE_ALL_REDUCE }));
    return p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->v);
}

static p2p_status
half_step(void *instance, p2p_method_context *m)
{
    outside *self = instance;

    return descend(m, self->up, self->v);
}

static p2p_view
at_half(void *self, p2p_method_context *m)
{
    (void)m;
    return p2p_view_of(((outside *)self)->v);
}

static const p2p_stage game_stages[] = { { at_x, send_gradient, NULL, half_step },
                                         { at_half, send_gradient, NULL, whole_step } };

static const p2p_option options[2] = { { "step", P2P_OPT_STEP, "0.5", "(0", NULL, "step size",
                                         offsetof(outside, common.step) } };

#define METHOD(id)                                                                                                   \
    .size = sizeof(p2p_method), .entry = { "my-" #id, "a test", "", options, offsetof(outside, up) },                \
    .instance_size = sizeof(outside), .start = id##_start, .stages = id##_stages,                                    \
    .stage_count = sizeof id##_stages / sizeof(p2p_stage)
static const p2p_method methods[] = { { METHOD(root), .graph = P2P_GRAPH_ROOT },
                                      { METHOD(reduce), .graph = P2P_GRAPH_ROOT },
                                      { METHOD(game), .traits = P2P_METHOD_VI } };

/* ---- problems: node i has the point c_i with entries j + 2 i, and the solution is the mean of these points */

enum { NODES = 5, DIM = 32, HALF = DIM / 2 };

typedef struct {
    const char *method, *topology, *compressor, *transport;
    p2p_problem_kind problem;
    double error; /* maximum error of an entry */
    double bits;  /* maximum bits that a node sends per entry and round; 0: no limit */
} example;

typedef struct {
    const example *example;
    double c[NODES][DIM], error, bits;
    size_t ended;
} run;

static p2p_status
gradient(void *c, p2p_view x, const size_t *samples, size_t count, p2p_vec g)
{
    (void)samples, (void)count;
    p2p_vec_sub(g, x, (p2p_view){ c, DIM, P2P_F64 });
    return P2P_OK;
}

/* The operator of the bilinear game (u - c_u)'(v - c_v). Plain gradient steps diverge on it. */
static p2p_status
rotation(void *user, p2p_view x, const size_t *samples, size_t count, p2p_vec g)
{
    const double *c = user;

    (void)samples, (void)count;
    for (size_t j = 0; j < HALF; j++) {
        p2p_vec_set(g, j, p2p_vec_get(x, HALF + j) - c[HALF + j]);
        p2p_vec_set(g, HALF + j, c[j] - p2p_vec_get(x, j));
    }
    return P2P_OK;
}

static p2p_status
problem_of(void *user, size_t rank, p2p_problem **out)
{
    static const p2p_layer whole = { .name = "x", .rows = DIM, .cols = 1, .offset = 0, .flags = 0 };
    static const p2p_layer players[] = { { "u", HALF, 1, 0, 0 }, { "v", HALF, 1, HALF, P2P_LAYER_MAXIMISE } };
    run *r = user;
    const unsigned game = r->example->problem;
    const p2p_problem_definition f = { .size = sizeof f,
                                       .layers = game ? players : &whole,
                                       .layer_count = game ? 2 : 1,
                                       .kind = game ? P2P_VARIATIONAL_INEQUALITY : P2P_MINIMISATION,
                                       .gradient = game ? rotation : gradient,
                                       .smoothness = 1 };

    for (size_t j = 0; j < DIM; j++)
        r->c[rank][j] = (double)(j + 2 * rank);
    return p2p_problem_new_custom(out, &f, r->c[rank], P2P_F64);
}

static void
on_report(void *user, const p2p_report *report)
{
    run *r = user;

    if (report->end == P2P_END_NONE)
        return;
    r->ended += p2p_vec_first_nonfinite(report->x) == DIM;
    r->bits = fmax(r->bits, (double)report->statistics->bits_sent / DIM / report->round);
    for (size_t j = 0; j < DIM; j++)
        r->error = fmax(r->error, fabs(p2p_vec_get(report->x, j) - (double)(j + NODES - 1)));
}

static const example examples[] = {
    { "my-cold", "ring", "qinf:bits=4", "sim", 0, 1e-9, 10 },
    { "my-cold:step=0.5", "ring", "qinf:bits=4", "inproc", 0, 1e-9, 10 },
    { "my-root:step=0.1", "star", "topk:k=8", "sim", 0, 1e-9, 24 },
    { "my-root:step=0.1", "complete", "topk:k=8", "sim", 0, 1e-9, 24 },
    { "my-reduce", "ring", "identity", "sim", 0, 1e-9, 0 },
    { "my-reduce", "star", "identity", "sim", 0, 1e-9, 0 },
    /* Without a topology, each gets one that it accepts. */
    { "my-cold", NULL, "qinf:bits=4", "sim", 0, 1e-9, 10 },
    { "my-root:step=0.1", NULL, "topk:k=8", "sim", 0, 1e-9, 24 },
    { "my-reduce", NULL, "identity", "sim", 0, 1e-9, 0 },
    { "my-game", "star", "identity", "sim", P2P_VARIATIONAL_INEQUALITY, 1e-9, 0 },
};

START_TEST(every_node_reaches_the_solution)
{
    const example *e = &examples[_i];
    run r = { .example = e };
    p2p_node_config config = { .size = sizeof config, .on_report = on_report, .user = &r };
    p2p_swarm *swarm = NULL;

    ck_ok(p2p_swarm_new(&swarm));
    ck_ok(p2p_swarm_set(swarm, "method", e->method));
    if (e->topology != NULL)
        ck_ok(p2p_swarm_set(swarm, "topology", e->topology));
    ck_ok(p2p_swarm_set(swarm, "compressor", e->compressor));
    ck_ok(p2p_swarm_set(swarm, "rounds", "500"));
    ck_ok(p2p_swarm_set(swarm, "tolerance", "0"));
    for (size_t i = 0; i < NODES; i++)
        ck_ok(p2p_swarm_add(swarm, NULL, NULL));
    config.swarm = swarm;
    ck_ok(p2p_swarm_run(&config, e->transport, problem_of, NULL));
    p2p_swarm_destroy(&swarm);
    ck_assert_uint_eq(r.ended, NODES);
    ck_assert_double_le(r.error, e->error);
    if (e->bits > 0)
        ck_assert_double_le(r.bits, e->bits);
}
END_TEST

static void
register_methods(void)
{
    ck_ok(p2p_method_register(&my_method));
    for (size_t i = 0; i < sizeof methods / sizeof *methods; i++)
        ck_ok(p2p_method_register(&methods[i]));
}

int
main(void)
{
    Suite *suite = suite_create("outside_methods");
    TCase *tc = tcase_create("swarms");

    tcase_add_unchecked_fixture(tc, register_methods, NULL);
    tcase_add_loop_test(tc, every_node_reaches_the_solution, 0, sizeof examples / sizeof *examples);
    suite_add_tcase(suite, tc);
    return run_suites(1, &suite);
}
