/* How much is compressed at once: the compressor spec that results from the granularity setting. */
#include "runner.h"

#include "core/node/protocol/machine.h"
#include "core/swarm/granularity.h"
#include "swarms.h"

#include <stdio.h>

Suite *granularity_suite(void);

static p2p_status
no_gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    (void)user;
    (void)x;
    (void)idx;
    (void)count;
    p2p_vec_fill(g, 0);
    return P2P_OK;
}

/*
 * `fuse` counts entries: 8 kB are 1000 doubles, and 25 MB are 6,250,000 floats. A single layer or `identity` needs no
 * wrapper. The problem has no layer c, so an override for it is refused.
 */
START_TEST(granularity_makes_the_compressor)
{
    static const p2p_layer layers[] = { { "A", 30, 20, 0, 0 }, { "b", 30, 1, 600, 0 } };
    static const struct {
        const char *granularity, *compressor, *expected;
        size_t layers;
        p2p_dtype type;
        const char *layer;
    } cases[] = {
        { "model", "topk:k=5", "topk:k=5", 2, P2P_F64, "" },
        { "layer", "topk:k=5", "layers(topk:k=5)", 2, P2P_F64, "" },
        { "layer", "topk:k=5", "topk:k=5", 1, P2P_F64, "" },
        { "layer", "identity", "identity", 2, P2P_F64, "" },
        { "bucket:8kB", "sign", "layers(sign,fuse=1000)", 2, P2P_F64, "" },
        { "bucket:25MB", "qinf:bits=3", "layers(qinf:bits=3,fuse=6250000)", 2, P2P_F32, "" },
        { "model", "sign", "layers(sign,others=(b*=identity))", 2, P2P_F64, "b*=identity" },
        { "layer", "sign", "layers(sign,others=(A=topk:k=1%,vt=f16;*=identity))", 2, P2P_F64,
          "A=topk:k=1%,vt=f16;*=identity" },
    };
    const p2p_problem_definition table = {
        .size = sizeof table, .layers = layers, .layer_count = cases[_i].layers, .gradient = no_gradient
    };
    p2pi_configuration v = { .dtype = cases[_i].type };
    p2p_problem *problem;
    char text[P2PI_SPEC_MAX];

    snprintf(v.granularity.s, sizeof v.granularity.s, "%s", cases[_i].granularity);
    ck_ok(p2p_spec_parse("compressor", cases[_i].compressor, &v.compressor));
    snprintf(v.layer.s, sizeof v.layer.s, "%s", cases[_i].layer);
    ck_ok(p2pi_granularity_check(v.granularity.s));
    ck_ok(p2pi_layer_overrides_check(v.layer.s));
    ck_ok(p2p_problem_new_custom(&problem, &table, NULL, cases[_i].type));
    ck_ok(p2pi_granular_compressor(&v, problem, text));
    ck_assert_str_eq(text, cases[_i].expected);
    snprintf(v.granularity.s, sizeof v.granularity.s, "layer");
    snprintf(v.layer.s, sizeof v.layer.s, "c=sign");
    ck_fails(p2pi_granular_compressor(&v, problem, text), P2P_EINVAL, "expected one of A");
    p2p_problem_destroy(&problem);
}
END_TEST

START_TEST(overrides_name_layers_and_compressors)
{
    ck_fails(p2pi_layer_overrides_check("b"), P2P_EINVAL, "expected LAYER=SPEC");
    ck_fails(p2pi_layer_overrides_check("b=sign;=sign"), P2P_EINVAL, "expected LAYER=SPEC");
    ck_fails(p2pi_layer_overrides_check("b=sing"), P2P_EPARSE, "sing");
}
END_TEST

/*
 * The layer has more than 2^32 entries. That costs no memory, because a node has no vectors before its engine starts.
 */
START_TEST(a_vector_may_be_longer_than_any_compressor)
{
    const p2p_layer layer = { .name = "x", .rows = ((size_t)1 << 32) + 5, .cols = 1, .offset = 0, .flags = 0 };
    const p2p_problem_definition table = {
        .size = sizeof table, .layers = &layer, .layer_count = 1, .gradient = no_gradient
    };
    p2p_node_config config = { .size = sizeof config };
    p2pi_machine *machine;

    config.swarm = swarm_of(3, (const char *const[]){ "method=choco", "compressor=sign", "dtype=f32", NULL });
    ck_ok(p2p_problem_new_custom(&config.problem, &table, NULL, P2P_F32));
    ck_ok(p2pi_machine_new(&machine, &config, (p2pi_machine_setup){ 0 }));
    p2pi_machine_destroy(&machine);
    p2p_problem_destroy(&config.problem);
    p2p_swarm_destroy(&config.swarm);
}
END_TEST

Suite *
granularity_suite(void)
{
    Suite *s = suite_create("granularity");
    TCase *tc = tcase_create("spec");

    tcase_add_loop_test(tc, granularity_makes_the_compressor, 0, 8);
    tcase_add_test(tc, overrides_name_layers_and_compressors);
    tcase_add_test(tc, a_vector_may_be_longer_than_any_compressor);
    suite_add_tcase(s, tc);
    return s;
}
