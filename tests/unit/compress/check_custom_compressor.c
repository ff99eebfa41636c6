/* A custom compressor: its constants, its random numbers, and the validation of its callbacks. */
#include "runner.h"

#include <math.h>
#include <p2popt/internal/compressor_frames.h>
#include <p2popt/plugin.h>
#include <string.h>

Suite *custom_compressor_suite(void);

enum { D = 4 };
enum { NO_FAULT, NO_BOUND, BAD_DELTA, BAD_TRAIT, TOO_LONG, EMPTY, FAILS, SHARED };

static const double x[D] = { 3, -12, 1, 8 };
static const p2p_vector_shape shape = { D, P2P_F64, 1 };

/* ---- the compressor "one" sends one random entry, times D. Its option `fault` is a value of the enum above */

static int64_t
fault_of(const void *param)
{
    return *(const int64_t *)param;
}

static size_t
place_of(p2p_compressor_call *call)
{
    size_t *order = call->work;

    p2p_random_permutation(fault_of(call->param) == SHARED ? &call->shared : &call->random, D, order);
    return order[0];
}

static p2p_status
open_one(const void *param, const p2p_vector_shape *of, size_t *bound, p2p_compressor_constants *k)
{
    *bound = fault_of(param) == NO_BOUND ? 0 : sizeof(double);
    k->omega = (double)of->dim - 1;
    k->delta = fault_of(param) == BAD_DELTA ? 2 : NAN;
    k->traits = fault_of(param) == BAD_TRAIT ? P2P_COMPRESSOR_LINEAR : 0;
    return P2P_OK;
}

static p2p_status
encode_one(p2p_compressor_call *call, p2p_view v, uint8_t *buf, size_t *len)
{
    const int64_t fault = fault_of(call->param);
    const double value = D * p2p_vec_get(v, place_of(call));

    memcpy(buf, &value, sizeof value);
    *len = fault == EMPTY ? 0 : sizeof value + (fault == TOO_LONG);
    return fault == FAILS ? p2p_fail(P2P_EUSER, "own words") : P2P_OK;
}

static p2p_status
decode_one(p2p_compressor_call *call, const uint8_t *buf, size_t len, p2p_vec y)
{
    double value;

    if (len != sizeof value)
        return p2p_fail(P2P_EINVAL, "too short");
    memcpy(&value, buf, sizeof value);
    p2p_vec_set(y, place_of(call), value);
    return P2P_OK;
}

static const p2p_option options[2] = { { "fault", P2P_OPT_INT, "0", "0", NULL, "a defect", 0 } };
static const p2p_compressor_definition one = { .size = sizeof one,
                                               .entry = { .name = "one",
                                                          .help = "one entry",
                                                          .source = NULL,
                                                          .options = options,
                                                          .param_size = sizeof(int64_t) },
                                               .work_size = sizeof(size_t),
                                               .open = open_one,
                                               .encode = encode_one,
                                               .decode = decode_one };

/* Ignores the status, because an earlier test of this process may already have registered the compressor. */
static void
register_one(void)
{
    p2p_compressor_register(&one);
}

/* Returns the status of encode. q = C(x). */
static p2p_status
compress(const char *spec, uint32_t node, uint32_t round, double q[D])
{
    const p2p_message_context env = { .seed = 1, .node = node, .round = round, .slot = 0, .scale = 1 };
    p2p_compressor *c;
    uint8_t bytes[64];
    size_t len;
    p2p_status st;

    ck_ok(p2p_compressor_new(&c, spec, &shape));
    if ((st = p2p_compressor_encode(c, (p2p_view){ x, D, P2P_F64 }, &env, bytes, sizeof bytes, &len)) == P2P_OK) {
        ck_ok(p2p_compressor_decode(c, &env, bytes, len, (p2p_vec){ q, D, P2P_F64 }));
        ck_assert_double_eq(p2p_compressor_nominal_bits(c, bytes, len), 64);
    }
    p2p_compressor_destroy(&c);
    return st;
}

/*
 * No index is sent, so the value lands in the right entry only if the decoder repeats the encoder's draw. scaled()
 * divides by 1 + omega = D. With fault=7 (SHARED), different nodes draw the same entry.
 */
START_TEST(both_ends_draw_the_same_numbers_and_wrappers_use_the_constants)
{
    double q[D], other[D], scaled[D];
    size_t own_differ = 0, shared_differ = 0;

    for (uint32_t round = 0; round < 20; round++) {
        ck_ok(compress("one", 0, round, q));
        ck_ok(compress("scaled(one)", 0, round, scaled));
        for (size_t i = 0; i < D; i++)
            ck_assert((q[i] == 0 || q[i] == D * x[i]) && scaled[i] == q[i] / D);
        ck_ok(compress("one", 1, round, other));
        own_differ += memcmp(q, other, sizeof q) != 0;
        ck_ok(compress("one:fault=7", 0, round, q));
        ck_ok(compress("one:fault=7", 1, round, other));
        shared_differ += memcmp(q, other, sizeof q) != 0;
    }
    ck_assert(own_differ > 0 && shared_differ == 0);
}
END_TEST

START_TEST(a_defect_in_a_custom_compressor_is_an_error)
{
    p2p_compressor_definition table = one;
    p2p_compressor *c;
    double q[D];

    ck_fails(p2p_compressor_new(&c, "one:fault=1", &shape), P2P_EINVAL, "a bound of 0 bytes");
    ck_fails(p2p_compressor_new(&c, "one:fault=2", &shape), P2P_EINVAL, "delta 2");
    ck_fails(p2p_compressor_new(&c, "one:fault=3", &shape), P2P_EINVAL, "the traits 8");
    ck_fails(compress("one:fault=4", 0, 0, q), P2P_EUSER, "9 bytes: expected 1 to 8");
    ck_fails(compress("one:fault=5", 0, 0, q), P2P_EUSER, "0 bytes");
    ck_fails(compress("one:fault=6", 0, 0, q), P2P_EUSER, "own words");
    ck_fails(p2p_compressor_register(&table), P2P_EINVAL, "the name is taken");
    table.entry.name = "sign-l1";
    ck_fails(p2p_compressor_register(&table), P2P_EINVAL, "the name is taken");
    table.decode = NULL;
    ck_fails(p2p_compressor_register(&table), P2P_EINVAL, "are required");
}
END_TEST

/* Every length but 8 bytes is wrong, and the message of 8 bytes decodes to NaN. */
START_TEST(an_invalid_message_changes_nothing)
{
    const p2p_message_context env = { .seed = 1, .node = 0, .round = 0, .slot = 0, .scale = 1 };
    const double bad[2] = { NAN, 0 };
    double y[D];
    p2p_compressor *c;

    memcpy(y, x, sizeof y);
    ck_ok(p2p_compressor_new(&c, "one", &shape));
    for (size_t len = 0; len <= sizeof bad; len++)
        ck_assert_int_eq(p2p_compressor_decode(c, &env, (const uint8_t *)bad, len, (p2p_vec){ y, D, P2P_F64 }),
                         P2P_EPROTO);
    ck_fails(p2p_compressor_decode(c, &env, (const uint8_t *)bad, 0, (p2p_vec){ y, D, P2P_F64 }), P2P_EPROTO,
             "0 bytes: expected 1 to");
    ck_assert_mem_eq(y, x, sizeof y);
    p2p_compressor_destroy(&c);
}
END_TEST

Suite *
custom_compressor_suite(void)
{
    Suite *suite = suite_create("custom_compressor");
    TCase *tc = tcase_create("own_compressor");

    tcase_add_checked_fixture(tc, register_one, NULL);
    tcase_add_test(tc, both_ends_draw_the_same_numbers_and_wrappers_use_the_constants);
    tcase_add_test(tc, a_defect_in_a_custom_compressor_is_an_error);
    tcase_add_test(tc, an_invalid_message_changes_nothing);
    suite_add_tcase(suite, tc);
    return suite;
}
