/* With fixed-width codes, the size of a message must match the formula under "Bits:" in p2popt-compressors(7). */
#include "runner.h"

#include <math.h>
#include <p2popt/compressor.h>
#include <p2popt/internal/compressor_frames.h>
#include <p2popt/random.h>
#include <stdlib.h>

enum { D = 1000, INDEX_BITS = 10, NODES = 8, CAP = 1 << 16, OF_VECTOR = -1 };

static const p2p_message_context env = { .seed = 11, .node = 3, .round = 5, .slot = 0, .scale = 5 };

/* The contents of a message after its first byte, which holds the flags. A symbol is a quantised entry. */
typedef struct {
    const char *spec;
    int entries; /* whose indices are sent; OF_VECTOR: the number of nonzero entries after decoding */
    int reals;   /* of 32 bits */
    int symbols;
    double width; /* of a symbol */
    int others;   /* further bytes of headers and parameters; -1 if the code needs no width byte */
} cost;

static const cost costs[] = {
    { "identity", 0, D, 0, 0, 0 },
    { "topk:k=10%,index=fixed", 100, 100, 0, 0, 0 },
    { "btopk:block=10,k=10%,index=fixed", 100, 100, 0, 0, 0 },
    { "threshold:rel=0.3,index=fixed", OF_VECTOR, OF_VECTOR, 0, 0, 0 },
    { "sidco:k=10%,index=fixed", OF_VECTOR, OF_VECTOR, 0, 0, 0 },
    { "dgc:k=10%,index=fixed", OF_VECTOR, OF_VECTOR, 0, 0, 0 },
    { "arand:index=fixed", 1, 1, 0, 0, 0 },
    { "randk:k=10%", 0, 100, 0, 0, 0 },
    { "permk", 0, D / NODES, 0, 0, 0 },
    { "brandk:block=10,k=10%", 0, 100, 0, 0, 0 },
    { "bernoulli", 0, OF_VECTOR, 0, 0, 0 },
    { "sign:code=fixed", 0, 1, D, 1, 0 },
    { "sign:norm=none,code=fixed", 0, 0, D, 1, 0 },
    { "onebit:code=fixed", 0, 2, D, 1, 0 },
    { "terngrad:code=trit", 0, 1, D, 1.6, -1 },
    { "qsgd:levels=4,norm=inf,code=fixed", 0, 1, D, 4, 0 },
    { "qsgd:levels=4,norm=inf,bucket=100,code=fixed", 0, 10, D, 4, 0 },
    { "qinf:bits=3,code=fixed", 0, 1, D, 4, 0 },
    { "cnat:form=plain,code=fixed", 0, 0, D, 9, 1 },
    { "ndither:levels=7,norm=inf,code=fixed", 0, 1, D, 4, 0 },
    { "edither:levels=7,norm=inf,code=fixed", 0, 1, D, 4, 0 },
    { "fosgd:code=fixed", 0, 1, 1024, 1, 0 },
    { "binary:code=fixed", 0, 0, D, 1, 0 },
    { "levels:bits=3,code=fixed", 0, 0, D, 3, 0 },
    { "round:step=0.01,limit=100,code=fixed", 0, 0, D, 8, 0 },
    { "fp:type=f16,code=fixed", 0, 0, D, 16, 0 },
    { "fp:type=e4m3,code=fixed", 0, 0, D, 8, 0 },
    { "maxnorm:levels=4,norm=inf,code=fixed", 0, 1, D, 4, 0 },
    { "multiscale:levels=7/31,norm=inf,code=fixed", 0, 1, D, 5, 0 },
    { "powersgd:rank=2", 0, 128, 0, 0, 22 },
    { "lowrank:rank=2", 0, 128, 0, 0, 22 },
    { "sketch:rows=5,cols=100", 0, 500, 0, 0, 21 },
    { "jl:m=200", 0, 200, 0, 0, 22 },
    { "hdc:rows=10,ratio=2", 0, 500, 0, 0, 22 },
    { "topk:k=10%,index=fixed+qinf:bits=3,code=fixed", 100, 1, 100, 4, 0 },
    { "ef14(sign:code=fixed)", 0, 1, D, 1, 0 },
    /* The second layer adds a length byte, its own flags and its own two-byte symbol header. */
    { "layers(sign:code=fixed,sizes=400/600)", 0, 2, D, 1, 4 },
    { "layers(sign:code=fixed)", 0, 1, D, 1, 0 },
};

enum { MILLION = 1000000 };
static float x[MILLION], y[D];
static uint8_t buf[CAP];

static void
draw(size_t dim)
{
    p2p_random random = p2p_random_open(3, 0, 0, 0);
    double g[D];

    for (size_t i = 0; i < dim; i++) {
        if (i % D == 0)
            p2p_random_normal(&random, D, g);
        x[i] = (float)g[i % D];
    }
}

static size_t
bytes_of(double bits)
{
    return (size_t)ceil(bits / 8);
}

/* Indices follow their count (a varint) and a mode byte. Symbols follow a mode byte and a width byte. */
static size_t
expected(const cost *c, size_t decoded)
{
    const size_t entries = c->entries == OF_VECTOR ? decoded : (size_t)c->entries;
    const size_t reals = c->reals == OF_VECTOR ? decoded : (size_t)c->reals;
    const size_t symbols = c->symbols == OF_VECTOR ? decoded : (size_t)c->symbols;
    size_t bytes = 1 + 4 * reals + (size_t)c->others;

    if (entries > 0)
        bytes += (entries < 128 ? 1 : 2) + 1 + bytes_of(INDEX_BITS * (double)entries);
    if (symbols > 0)
        bytes += 2 + bytes_of(c->width * (double)symbols);
    return bytes;
}

START_TEST(messages_cost_what_the_formula_says)
{
    const cost *c = &costs[_i];
    const p2p_vector_shape shape = { D, P2P_F32, NODES };
    p2p_compressor *compressor;
    size_t len, decoded = 0;

    draw(D);
    x[0] = 5; /* the largest code is that of a positive entry */
    ck_ok(p2p_compressor_new(&compressor, c->spec, &shape));
    ck_ok(p2p_compressor_encode(compressor, (p2p_view){ x, D, P2P_F32 }, &env, buf, CAP, &len));
    ck_ok(p2p_compressor_decode(compressor, &env, buf, len, (p2p_vec){ y, D, P2P_F32 }));
    for (size_t i = 0; i < D; i++)
        decoded += y[i] != 0;
    ck_assert_msg(len == expected(c, decoded), "%s: %zu bytes, expected %zu", c->spec, len, expected(c, decoded));
    p2p_compressor_destroy(&compressor);
}
END_TEST

/*
 * Per entry of x, the indices have an entropy of 0.081 bits and the floats take 0.32. The limit is 5 % above the sum.
 */
START_TEST(one_per_cent_of_a_million)
{
    const p2p_vector_shape shape = { MILLION, P2P_F32, 1 };
    p2p_compressor *compressor;
    uint8_t *message;
    size_t len, bound;

    draw(MILLION);
    ck_ok(p2p_compressor_new(&compressor, "topk:k=1%", &shape));
    bound = p2p_compressor_bound(compressor);
    ck_assert((message = malloc(bound)) != NULL);
    ck_ok(p2p_compressor_encode(compressor, (p2p_view){ x, MILLION, P2P_F32 }, &env, message, bound, &len));
    ck_assert_double_le(8 * (double)len / MILLION, 0.42);
    free(message);
    p2p_compressor_destroy(&compressor);
}
END_TEST

START_TEST(an_empty_support_counts_one_norm)
{
    static const char *const specs[] = { "threshold+terngrad", "threshold+qsgd", "bernoulli+spherical:norms=real" };
    const p2p_vector_shape shape = { D, P2P_F32, 1 };
    p2p_compressor *compressor;
    size_t len;

    p2p_vec_zero((p2p_vec){ x, D, P2P_F32 });
    ck_ok(p2p_compressor_new(&compressor, specs[_i], &shape));
    ck_ok(p2p_compressor_encode(compressor, (p2p_view){ x, D, P2P_F32 }, &env, buf, CAP, &len));
    ck_assert_double_eq(p2p_compressor_nominal_bits(compressor, buf, len), 32);
    p2p_compressor_destroy(&compressor);
}
END_TEST

Suite *
message_bits_suite(void)
{
    Suite *suite = suite_create("message_bits");
    TCase *tc = tcase_create("messages");

    tcase_add_loop_test(tc, messages_cost_what_the_formula_says, 0, sizeof costs / sizeof *costs);
    tcase_add_test(tc, one_per_cent_of_a_million);
    tcase_add_loop_test(tc, an_empty_support_counts_one_norm, 0, 3);
    suite_add_tcase(suite, tc);
    return suite;
}
