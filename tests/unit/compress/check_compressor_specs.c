/* Spec texts: canonical forms, other names, and messages that say what is allowed. */
#include "runner.h"

#include "core/base/option_value.h"
#include "core/compress/compressor_registry.h"
#include "core/compress/layered_spec.h"

#include <p2popt/internal/compressor_frames.h>

static const p2p_vector_shape shape = { 100, P2P_F64, 4 };

START_TEST(canonical_texts)
{
    static const char *const texts[][2] = {
        { "topk", "topk" },
        { "topk:k=10%", "topk" },
        { "topk:k=5,index=gamma", "topk:k=5,index=gamma" },
        { "qinf:bits=2,code=elias", "qinf:bits=2,code=gamma" },
        { "qsgd:code=gamma,levels=4", "qsgd:levels=4,code=gamma" },
        { "sign-l1", "sign" },
        { "sign-l1:code=fixed", "sign:code=fixed" },
        { "uniform:bits=4", "levels:bits=4" },
        { "uniform", "levels" },
        { "topk:k=1%+qinf:bits=4", "topk:k=1%+qinf" },
        { "topk:k=1%+sign-l1", "topk:k=1%+sign" },
        { "scaled(randk:k=10%)", "scaled(randk:k=10%)" },
        { "scaled(randk:k=10%,a=0.5)", "scaled(randk:k=10%,a=0.5)" },
        { "scaled(randk:k=10%,a=0.5,shared=1)", "scaled(randk:k=10%,shared=1,a=0.5)" },
        { "scaled(randk,k=10%)", "scaled(randk:k=10%)" },
        { "scaled(topk:k=5%+qsgd:levels=1)", "scaled(topk:k=5%+qsgd:levels=1)" },
        { "ef14(scaled(qinf:bits=1,a=auto))", "ef14(scaled(qinf:bits=1))" },
        { "ef21(topk:k=3)", "ef21(topk:k=3)" },
        { "topk:k=5%+lhc", "lhc(topk:k=5%)" },
        { "topk:k=5%+qsgd:levels=4+lhc:cells=2,strict=1", "lhc(topk:k=5%+qsgd:levels=4,cells=2,strict=1)" },
        { "ef14(topk:k=5%+lhc:cells=2)", "ef14(lhc(topk:k=5%,cells=2))" },
        { "scaled(randk)+lhc", "lhc(scaled(randk))" },
    };
    p2p_compressor *c;
    p2p_spec again;

    ck_ok(p2p_compressor_new(&c, texts[_i][0], &shape));
    ck_assert_str_eq(p2p_compressor_spec(c), texts[_i][1]);
    ck_ok(p2pi_compressor_parse(p2p_compressor_spec(c), &again));
    ck_assert_str_eq(again.s, texts[_i][1]);
    p2p_compressor_destroy(&c);
}
END_TEST

/*
 * layers() takes the model's layers unless `sizes` is given. The model has 200 matrices and 200 biases of 4 entries,
 * too many to list in a spec. x is all ones, so the 1-norm of the result counts the entries kept. dense=5 sends the
 * biases whole.
 */
START_TEST(layers_without_sizes_get_them)
{
    enum { LAYERS = 400, DIM = 12 * LAYERS };
    static const struct {
        const char *spec;
        double kept;
    } cases[] = { { "topk:k=1", 1 },
                  { "layers(topk:k=1)", LAYERS },
                  { "layers(topk:k=1,sizes=2400*2)", 2 },
                  { "ef14(layers(topk:k=1,dense=5))", LAYERS / 2 * (1 + 4) },
                  { "layers(topk:k=1,others=(0=topk:k=2;*.bias=topk:k=3))", LAYERS / 2 * (1 + 3) + 1 } };
    static float entries[DIM];
    static uint8_t message[1 << 16];
    const p2p_vec x = { entries, DIM, P2P_F32 };
    const p2p_message_context env = { .scale = 1 };
    p2p_layer layer[LAYERS];
    p2p_compressor *c;
    size_t len;

    for (size_t i = 0; i < LAYERS; i += 2) {
        layer[i] = (p2p_layer){ .name = "block.weight", .rows = 4, .cols = 5, .offset = 12 * i, .flags = 0 };
        layer[i + 1] = (p2p_layer){ .name = "block.bias", .rows = 4, .cols = 1, .offset = 12 * i + 20, .flags = 0 };
    }
    ck_ok(p2pi_compressor_layered(&c, cases[_i].spec, &(p2p_vector_shape){ DIM, P2P_F32, 1 },
                                  (p2pi_layers){ layer, LAYERS }));
    p2p_vec_fill(x, 1);
    ck_ok(p2p_compressor_encode(c, p2p_view_of(x), &env, message, sizeof message, &len));
    ck_ok(p2p_compressor_decode(c, &env, message, len, x));
    ck_assert_double_eq(p2p_vec_norm1(p2p_view_of(x)), cases[_i].kept);
    p2p_compressor_destroy(&c);
}
END_TEST

START_TEST(errors_say_what_is_allowed)
{
    static const struct {
        const char *spec, *message;
        p2p_status status;
    } bad[] = {
        { "", "compressor \"\": unknown; \"p2popt list compressor\" prints the names", P2P_EPARSE },
        { "top", "compressor \"top\": unknown; did you mean topk?", P2P_EPARSE },
        { "layers(topk,sizes=8x13)", "positive sizes that add up to 100", P2P_EINVAL },
        { "layers(topk,sizes=8x/36)", "positive sizes that add up to 100", P2P_EINVAL },
        { "layers(topk,sizes=8x10x2)", "positive sizes that add up to 100", P2P_EINVAL },
        { "layers(topk,sizes=0x10/100)", "positive sizes that add up to 100", P2P_EINVAL },
        { "topk:kk=1", "unknown option \"kk\"; allowed: k, index, vt", P2P_EPARSE },
        { "topk:k=0", "k=0: expected a count, or a percentage such as 1%", P2P_EINVAL },
        { "topk:index=huffman", "expected one of auto|fixed|bitmap|gaps|gamma|rice", P2P_EINVAL },
        { "qinf:bits=22", "bits=22: expected an integer from 1 to 21", P2P_EINVAL },
        { "qsgd:levels=1048577", "expected an integer from 1 to 1048576", P2P_EINVAL },
        { "qsgd:code=x", "expected one of auto|best|fixed|gamma", P2P_EINVAL },
        { "qsgd:code=trit", "code=trit supports symbols up to 2, not 32", P2P_EINVAL },
        { "qsgd:levels=512,code=range", "code=range supports symbols up to 1023, not 1024", P2P_EINVAL },
        { "qsgd:round=near,dither=8", "dither requires round=random", P2P_EINVAL },
        { "sign:norm=none,vt=f32", "vt sets the format of the scale", P2P_EINVAL },
        { "randk:index=rice", "index applies only if the indices are sent", P2P_EINVAL },
        { "levels:bits=17", "expected an integer from 1 to 16", P2P_EINVAL },
        { "sign+topk", "compressor \"sign\": expected a sparsifier", P2P_EPARSE },
        { "topk+randk", "compressor \"randk\": expected a quantiser", P2P_EPARSE },
        { "topk+sign+sign", "a pipeline has two parts", P2P_EPARSE },
        { "topk+", "compressor \"topk+\": unknown; did you mean topk?", P2P_EPARSE },
        { "identity+sign", "identity keeps every entry: write sign alone", P2P_EINVAL },
        { "topk:vt=f16+sign", "set vt on sign", P2P_EINVAL },
        { "ef14", "expected a compressor in parentheses after the name", P2P_EPARSE },
        { "ef14:topk", "unknown option", P2P_EPARSE },
        { "ef14(topk", "expected \")\" at the end", P2P_EPARSE },
        { "ef14(topk)+sign", "expected \")\" at the end", P2P_EPARSE },
        { "ef14()", "unknown; \"p2popt list compressor\" prints the names", P2P_EPARSE },
        { "ef14(topk,sign)", "has 2 compressors in the parentheses: expected 1", P2P_EPARSE },
        { "ef14(topk,sign,sign)", "more than 2 compressors", P2P_EPARSE },
        { "ef14(k=3)", "unknown; \"p2popt list compressor\" prints the names", P2P_EPARSE },
        { "topk(sign)", "does not take a compressor in parentheses", P2P_EPARSE },
        { "scaled(sign)", "a=auto needs an unbiased compressor", P2P_EINVAL },
        { "scaled(randk,a=0)", "expected a number from 0 to 1 (0 excluded)", P2P_EINVAL },
        { "scaled(ef14(topk),a=1)", "put the memory outside", P2P_EINVAL },
        { "ef14(qinf)", "ef14(scaled(C))", P2P_EINVAL },
        { "ef21(ef21(topk))", "cannot wrap another one with memory", P2P_EINVAL },
        { "scaled(scaled(scaled(scaled(scaled(randk,a=1),a=1),a=1),a=1),a=1)", "more than 4 nested compressors",
          P2P_EPARSE },
    };
    p2p_compressor *c = NULL;

    ck_fails(p2p_compressor_new(&c, bad[_i].spec, &shape), bad[_i].status, bad[_i].message);
    ck_assert_ptr_null(c);
}
END_TEST

START_TEST(shapes_are_checked)
{
    static const p2p_vector_shape bad[] = {
        { 0, P2P_F64, 1 }, { (size_t)UINT32_MAX + 1, P2P_F64, 1 }, { 5, (p2p_dtype)7, 1 }, { 5, P2P_F64, 0 }
    };
    p2p_compressor *c = NULL;

    ck_fails(p2p_compressor_new(&c, "sign", &bad[_i]), P2P_EINVAL, "expected");
    ck_assert_ptr_null(c);
}
END_TEST

START_TEST(long_specs_are_refused)
{
    char spec[2000];
    p2p_compressor *c = NULL;

    memset(spec, 'a', sizeof spec - 1);
    spec[sizeof spec - 1] = '\0';
    ck_fails(p2p_compressor_new(&c, spec, &shape), P2P_EPARSE, "longer than");
}
END_TEST

/* In a spec such as scaled(randk:k=5,a=0.5), only its name assigns an option to the wrapper or to the operand. */
START_TEST(keys_of_schemes_and_parts_differ)
{
    for (size_t i = 0; p2pi_compressor_entry(i) != NULL; i++)
        for (size_t j = 0; p2pi_compressor_entry(j) != NULL; j++) {
            const p2pi_compressor_vt *scheme = p2pi_compressor_member(i), *other = p2pi_compressor_member(j);

            for (const p2p_option *o = scheme->entry.options; o != NULL && o->key != NULL && scheme->operands; o++)
                ck_assert_msg(i == j || p2pi_option_find(other->entry.options, p2pi_option_key(o)) == NULL,
                              "%s and %s both have %s", scheme->entry.name, other->entry.name, o->key);
        }
}
END_TEST

START_TEST(tables_are_complete)
{
    for (size_t i = 0; p2pi_compressor_entry(i) != NULL; i++) {
        const p2pi_compressor_vt *m = p2pi_compressor_member(i);
        int roles = (m->sparsifier != NULL) + (m->quantiser != NULL) + (m->scheme != NULL);

        ck_assert_int_eq(m->open != NULL, m->scheme != NULL);
        ck_assert_msg(roles == 1, "%s has %d roles", m->entry.name, roles);
        for (size_t j = 0; j < i; j++)
            ck_assert_str_ne(m->entry.name, p2pi_compressor_entry(j)->name);
    }
}
END_TEST

/*
 * A frame names its compressor by the number `family`, so two compressors with one number would accept each other's
 * frames. Only a wrapper that sends the frames of its operand has the number 0.
 */
START_TEST(wire_identifiers_are_unique)
{
    const char *owner[UINT8_MAX + 1] = { [UINT8_MAX] = "custom compressors" };

    for (size_t i = 0; p2pi_compressor_entry(i) != NULL; i++) {
        const p2pi_compressor_vt *m = p2pi_compressor_member(i);

        if (m->family == 0) {
            ck_assert_msg(m->operands > 0, "%s has no family number", m->entry.name);
        } else if (strcmp(m->entry.name, "powersgd+") != 0) { /* it sends the frames of powersgd */
            ck_assert_msg(owner[m->family] == NULL, "%s and %s both have the family number %d", owner[m->family],
                          m->entry.name, m->family);
            owner[m->family] = m->entry.name;
        }
    }
}
END_TEST

Suite *
compressor_specs_suite(void)
{
    Suite *suite = suite_create("compressor_specs");
    TCase *tc = tcase_create("texts");

    tcase_add_loop_test(tc, canonical_texts, 0, 22);
    tcase_add_loop_test(tc, layers_without_sizes_get_them, 0, 5);
    tcase_add_loop_test(tc, errors_say_what_is_allowed, 0, 39);
    tcase_add_loop_test(tc, shapes_are_checked, 0, 4);
    tcase_add_test(tc, long_specs_are_refused);
    tcase_add_test(tc, keys_of_schemes_and_parts_differ);
    tcase_add_test(tc, tables_are_complete);
    tcase_add_test(tc, wire_identifiers_are_unique);
    suite_add_tcase(suite, tc);
    return suite;
}
