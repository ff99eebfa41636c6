/*
 * Compares hashes of every compressor's messages with recorded ones, so that the bytes cannot depend on the compiler
 * or the processor. Compressors that use libm or LAPACK are left out, because their last bits vary between machines.
 *
 * After an intended change of the messages, record them again in the build folder:
 *
 *     DIGESTS=print CK_RUN_SUITE=message_digests ./check_contract_compressors | grep '^{' \
 *         >../../tests/contract/message_digests.inc
 */
#include "compressor_specs.h"
#include "message_digests.h"
#include "runner.h"

#include "core/base/numeric/philox.h"

#include <math.h>
#include <p2popt/compressor.h>
#include <p2popt/random.h>
#include <stdio.h>
#include <stdlib.h>

enum { D = 2500, NODES = 4, ROUNDS = 2 };

static const struct {
    const char *spec;
    uint64_t digest;
} known[] = {
#include "message_digests.inc"
};

/* Fills x with reproducible values below 16 in magnitude. Every 17th is 0. */
static void
fill(p2p_vec x)
{
    p2p_random r = p2p_random_open(12, 0, 0, 0);
    double u[2];

    for (size_t i = 0; i < x.dim; i++) {
        p2p_random_uniform(&r, 2, u);
        p2p_vec_set(x, i, i % 17 == 0 ? 0 : ldexp(u[0] + u[1] - 1, (int)(i % 5)));
    }
}

/* FNV-1a. */
static uint64_t
add(uint64_t hash, const uint8_t *bytes, size_t len)
{
    for (size_t i = 0; i < len; i++)
        hash = (hash ^ bytes[i]) * UINT64_C(1099511628211);
    return hash;
}

/* Returns a hash of the compressor's messages in the first rounds, for both element types. */
static uint64_t
digest_of(const char *spec)
{
    static double storage[D];
    uint64_t hash = UINT64_C(14695981039346656037);

    for (int type = P2P_F32; type <= P2P_F64; type++) {
        const p2p_vector_shape shape = { D, (p2p_dtype)type, NODES };
        p2p_vec x = { storage, D, (p2p_dtype)type };
        p2p_compressor *c;
        uint8_t *message;
        size_t cap, len;

        fill(x);
        ck_ok(p2p_compressor_new(&c, spec, &shape));
        cap = p2p_compressor_bound(c);
        ck_assert((message = malloc(cap)) != NULL);
        for (uint32_t round = 0; round < ROUNDS; round++) {
            const p2p_message_context env = { .seed = 7, .node = 2, .round = round, .slot = 1, .scale = 16 };

            ck_ok(p2p_compressor_encode(c, p2p_view_of(x), &env, message, cap, &len));
            hash = add(hash, message, len);
        }
        free(message);
        p2p_compressor_destroy(&c);
    }
    return hash;
}

static int
needs_other_libraries(const char *spec)
{
    static const char *const words[] = { "powersgd", "acpsgd",  "greedylore", "lowrank", "sym-rank", "spherical",
                                         "sidco",    "gennorm", "laplace",    "normal",  "fastsgd",  "hdc" };

    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (strstr(spec, words[i]) != NULL)
            return 1;
    return 0;
}

START_TEST(messages_are_what_they_were)
{
    const char *spec = compressor_spec_at((size_t)_i);
    uint64_t expected = 0;

    if (needs_other_libraries(spec))
        return;
    if (getenv("DIGESTS") != NULL) {
        printf("{ \"%s\", 0x%016llx },\n", spec, (unsigned long long)digest_of(spec));
        return;
    }
    for (size_t i = 0; i < sizeof known / sizeof *known; i++)
        if (strcmp(known[i].spec, spec) == 0)
            expected = known[i].digest;
    /* With the fastest kernel of random words, then with the plain one. */
    for (const p2pi_philox_kernel *kernel = NULL;; kernel = p2pi_philox_kernels) {
        uint64_t digest;

        p2pi_philox_use(kernel);
        digest = digest_of(spec);
        ck_assert_msg(digest == expected,
                      "%s: messages changed; if they should, message_digests.inc has { \"%s\", 0x%016llx },", spec,
                      spec, (unsigned long long)digest);
        if (kernel != NULL)
            break;
    }
    p2pi_philox_use(NULL);
}
END_TEST

Suite *
message_digests_suite(void)
{
    Suite *suite = suite_create("message_digests");
    TCase *tc = tcase_create("bytes");

    tcase_add_loop_test(tc, messages_are_what_they_were, 0, (int)compressor_spec_count());
    suite_add_tcase(suite, tc);
    return suite;
}
