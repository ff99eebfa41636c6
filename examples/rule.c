/*
 * A custom aggregator, which for each coordinate averages the values within `width` of their median. Nine weather
 * stations compute their mean measurement, but two are faulty and read 30 degrees too high. The custom aggregator
 * tolerates them, whereas the plain mean does not.
 */
#include <math.h>
#include <p2popt/extension.h>
#include <stdio.h>
#include <stdlib.h>

enum { NODES = 9, DIM = 2 };
static double measured[NODES][DIM] = { { 20.1, 11.9 }, { 20.4, 12.2 }, { 49.8, 42.0 }, { 20.0, 12.5 }, { 20.6, 11.7 },
                                       { 19.9, 12.1 }, { 50.2, 42.3 }, { 20.3, 11.8 }, { 19.7, 12.4 } };

/* ---- the aggregator */

typedef struct {
    double width;
} near_param;

static int
ascending(const void *a, const void *b)
{
    const double x = *(const double *)a, y = *(const double *)b;

    return (x > y) - (x < y);
}

static void
near_apply(const void *param, const p2p_aggregator_input *in, p2p_vec z)
{
    const double width = ((const near_param *)param)->width;
    double *value = in->work;

    for (size_t i = 0; i < z.dim; i++) {
        double sum = 0, count = 0;

        for (size_t j = 0; j < in->count; j++)
            value[j] = p2p_vec_get(in->vectors[j], i);
        qsort(value, in->count, sizeof *value, ascending);
        for (size_t j = 0; j < in->count; j++)
            if (fabs(value[j] - value[in->count / 2]) <= width) {
                sum += value[j];
                count++;
            }
        p2p_vec_set(z, i, sum / count);
    }
}

static const p2p_option near_options[] = { { "width", P2P_OPT_REAL, "1", "0", NULL,
                                             "maximum distance from the median", offsetof(near_param, width) },
                                           { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 } };
static const p2p_aggregator_definition near_rule = {
    .size = sizeof near_rule,
    .entry = { .name = "my-near",
               .help = "mean of the values near the median",
               .source = "examples/rule.c",
               .options = near_options,
               .param_size = sizeof(near_param) },
    .extra_vectors = 1,
    .breakdown = "1/2",
    .work_size = sizeof(double),
    .apply = near_apply,
};

/* ---- the swarm */

static p2p_status
gradient(void *row, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    (void)idx, (void)count;
    p2p_vec_sub(g, x, (p2p_view){ row, DIM, P2P_F64 });
    return P2P_OK;
}

static p2p_status
problem_of(void *user, size_t rank, p2p_problem **out)
{
    static const p2p_layer layer = { .name = "x", .rows = DIM, .cols = 1, .offset = 0, .flags = 0 };
    const p2p_problem_definition f = { .size = sizeof f,
                                       .layers = &layer,
                                       .layer_count = 1,
                                       .gradient = gradient,
                                       .smoothness = 1,
                                       .strong_convexity = 1 };

    (void)user;
    return p2p_problem_new_custom(out, &f, measured[rank], P2P_F64);
}

static void
report(void *rule, const p2p_report *r)
{
    if (r->end != P2P_END_NONE && r->rank == 0)
        printf("%s: %.4f %.4f\n", (const char *)rule, p2p_vec_get(r->x, 0), p2p_vec_get(r->x, 1));
}

static p2p_status
measure_with(const char *rule)
{
    p2p_node_config config = { .size = sizeof config, .on_report = report, .user = (void *)rule };
    p2p_swarm *swarm = NULL;
    p2p_status st;

    if ((st = p2p_swarm_new(&swarm)) == P2P_OK && (st = p2p_swarm_set(swarm, "topology", "complete")) == P2P_OK &&
        (st = p2p_swarm_set(swarm, "method", "robust-gossip:step=0.1")) == P2P_OK &&
        (st = p2p_swarm_set(swarm, "compressor", "identity")) == P2P_OK &&
        (st = p2p_swarm_set(swarm, "aggregator", rule)) == P2P_OK &&
        (st = p2p_swarm_set(swarm, "rounds", "300")) == P2P_OK)
        for (size_t i = 0; i < NODES && st == P2P_OK; i++)
            st = p2p_swarm_add(swarm, NULL, NULL);
    config.swarm = swarm;
    if (st == P2P_OK)
        st = p2p_swarm_run(&config, "inproc", problem_of, NULL);
    p2p_swarm_destroy(&swarm);
    return st;
}

int
main(void)
{
    p2p_status st;

    if ((st = p2p_aggregator_register(&near_rule)) == P2P_OK && (st = measure_with("mean")) == P2P_OK)
        st = measure_with("my-near:width=2");
    if (st != P2P_OK)
        fprintf(stderr, "rule: %s\n", p2p_last_error());
    return st == P2P_OK ? EXIT_SUCCESS : EXIT_FAILURE;
}
