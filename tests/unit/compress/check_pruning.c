/* symwanda prunes a weight matrix W according to the layer's sample inputs X and outputs Y. dW is the pruned part. */
#include "runner.h"

#include <math.h>
#include <p2popt/compressor.h>
#include <p2popt/random.h>

Suite *pruning_suite(void);

enum { OUT = 5, IN = 8, SAMPLES = 20 };

static double weights[OUT * IN], inputs[SAMPLES * IN], outputs[SAMPLES * OUT], pruned[OUT * IN];

static void
draw(void)
{
    p2p_random r = p2p_random_open(4, 0, 0, 0);

    p2p_random_normal(&r, OUT * IN, weights);
    p2p_random_normal(&r, SAMPLES * IN, inputs);
    p2p_random_normal(&r, SAMPLES * OUT, outputs);
    for (size_t i = 0; i < SAMPLES * IN; i++)
        inputs[i] *= exp((double)(i % IN) - IN / 2);
}

static double
column_norm(const double *m, size_t cols, size_t j)
{
    double sum = 0;

    for (size_t i = 0; i < SAMPLES; i++)
        sum += m[i * cols + j] * m[i * cols + j];
    return sqrt(sum);
}

/* Compresses `weights` into `pruned`. If `known` is set, the compressor is given the column norms of X and Y. */
static void
prune(const char *spec, int known)
{
    const p2p_vector_shape shape = { OUT * IN, P2P_F64, 1 };
    const p2p_message_context env = { .seed = 1, .node = 0, .round = 0, .slot = 0, .scale = 1 };
    const char *name;
    p2p_vec a, c;
    p2p_compressor *compressor;
    uint8_t bytes[1024];
    size_t len;

    ck_ok(p2p_compressor_new(&compressor, spec, &shape));
    ck_assert(p2p_compressor_state(compressor, 0, &name, &a) && strcmp(name, "inputs") == 0 && a.dim == IN);
    ck_assert(p2p_compressor_state(compressor, 1, &name, &c) && strcmp(name, "outputs") == 0 && c.dim == OUT);
    for (size_t j = 0; j < IN && known; j++)
        p2p_vec_set(a, j, column_norm(inputs, IN, j));
    for (size_t k = 0; k < OUT && known; k++)
        p2p_vec_set(c, k, column_norm(outputs, OUT, k));
    ck_ok(
        p2p_compressor_encode(compressor, (p2p_view){ weights, OUT * IN, P2P_F64 }, &env, bytes, sizeof bytes, &len));
    ck_ok(p2p_compressor_decode(compressor, &env, bytes, len, (p2p_vec){ pruned, OUT * IN, P2P_F64 }));
    p2p_compressor_destroy(&compressor);
}

/* ||X dW'||_F, the change of what the layer gives on the samples. */
static double
change_of_outputs(void)
{
    double sum = 0;

    for (size_t i = 0; i < SAMPLES; i++)
        for (size_t k = 0; k < OUT; k++) {
            double y = 0;

            for (size_t j = 0; j < IN; j++)
                y += inputs[i * IN + j] * (weights[k * IN + j] - pruned[k * IN + j]);
            sum += y * y;
        }
    return sqrt(sum);
}

/* Each row drops floor(0.7 * 8) = 5 of its 8 weights. */
START_TEST(rows_keep_their_share)
{
    static const char *const specs[] = { "symwanda:rows=5,sparsity=0.7", "symwanda:rows=5,sparsity=0.7,score=ria",
                                         "symwanda:rows=5,sparsity=0.7,score=sym" };

    draw();
    prune(specs[_i], 1);
    for (size_t k = 0; k < OUT; k++) {
        size_t kept = 0;

        for (size_t j = 0; j < IN; j++)
            kept += pruned[k * IN + j] != 0;
        ck_assert_uint_eq(kept, 3);
    }
}
END_TEST

/* One entry of each row goes: the one whose removal costs least under ||X dW'||_F + ||Y' dW||_F. */
START_TEST(the_cheapest_entry_is_dropped)
{
    draw();
    prune("symwanda:rows=5,sparsity=0.125,score=sym", 1);
    for (size_t k = 0; k < OUT; k++) {
        size_t cheapest = 0;
        double least = INFINITY;

        for (size_t j = 0; j < IN; j++) {
            double by_input = 0, by_output = 0, w = weights[k * IN + j];

            for (size_t i = 0; i < SAMPLES; i++) {
                by_input += inputs[i * IN + j] * w * inputs[i * IN + j] * w;
                by_output += outputs[i * OUT + k] * w * outputs[i * OUT + k] * w;
            }
            if (sqrt(by_input) + sqrt(by_output) < least) {
                least = sqrt(by_input) + sqrt(by_output);
                cheapest = j;
            }
        }
        for (size_t j = 0; j < IN; j++)
            ck_assert_int_eq(pruned[k * IN + j] == 0, j == cheapest);
    }
}
END_TEST

/* The scales of the inputs differ by up to e^7, which pruning by magnitude ignores. The factor 0.5 is empirical. */
START_TEST(inputs_tell_more_than_magnitudes)
{
    double by_magnitude;

    draw();
    prune("symwanda:rows=5", 0);
    by_magnitude = change_of_outputs();
    prune("symwanda:rows=5", 1);
    ck_assert(change_of_outputs() < 0.5 * by_magnitude);
}
END_TEST

Suite *
pruning_suite(void)
{
    Suite *s = suite_create("pruning");
    TCase *tc = tcase_create("symwanda");

    tcase_add_loop_test(tc, rows_keep_their_share, 0, 3);
    tcase_add_test(tc, the_cheapest_entry_is_dropped);
    tcase_add_test(tc, inputs_tell_more_than_magnitudes);
    suite_add_tcase(s, tc);
    return s;
}
