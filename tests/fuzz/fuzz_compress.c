/*
 * Decoders of compressors, a target each: the program called fuzz_compress-topk is the target of topk, over the specs
 * of tests/contract/compressor_specs.c that have topk in them. An input is what a peer may send:
 *
 *     u16 mark of the spec, u8 form, bytes
 *
 * Form: bits 0 and 1 the dimension, bit 2 the element type, bits 3 and 4 lean bytes, a frame, or the stages of a
 * collective round, one behind the other. Bytes must be refused as the peer's fault, or decode to a finite vector that
 * a check accepts too.
 */
#include "compressor_specs.h"

#include "core/compress/collective.h"
#include "core/compress/echo.h"

#include <p2popt/internal/compressor_frames.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { MOST = 1000, SHAPES = 8, VARIANTS = 256, SPARE = 64 };

/* One of the target's specs. */
typedef struct {
    char spec[256];
    p2p_compressor *opened[SHAPES]; /* without memory: for every input */
} variant;

static variant variants[VARIANTS];
static size_t count;

static const p2p_message_context env = { .seed = 17, .node = 2, .round = 9, .slot = 1, .scale = 0.75 };

int LLVMFuzzerInitialize(int *argc, char ***argv);
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

static void
demand(int holds)
{
    if (!holds)
        abort();
}

/* ---- the target */

static void
close_target(void)
{
    for (size_t i = 0; i < count; i++)
        for (size_t s = 0; s < SHAPES; s++)
            p2p_compressor_destroy(&variants[i].opened[s]);
    count = 0;
}

int
LLVMFuzzerInitialize(int *argc, char ***argv)
{
    static const char program[] = "fuzz_compress-";
    const char *name = strstr((*argv)[0], program);

    (void)argc;
    close_target();
    for (size_t i = 0; compressor_spec_at(i) != NULL; i++)
        if (name == NULL || compressor_spec_has(compressor_spec_at(i), name + strlen(program))) {
            demand(count < VARIANTS);
            snprintf(variants[count++].spec, sizeof variants[0].spec, "%s", compressor_spec_at(i));
        }
    if (count > 0)
        return 0;
    fprintf(stderr, "%s: no compressor of that name\n", (*argv)[0]);
    exit(2);
}

static variant *
find(uint16_t mark)
{
    for (size_t i = 0; i < count; i++)
        if (compressor_spec_mark(variants[i].spec) == mark)
            return &variants[i];
    return &variants[mark % count];
}

/* ---- what arrives */

/* A node decodes the echo instead of the message, so both must give the vector y. */
static void
compare_echo(p2p_compressor *c, p2p_vec y, const uint8_t *bytes, size_t len)
{
    static double storage[MOST];
    p2pi_arena *arena;
    p2pi_echo echo;

    demand(p2pi_arena_new(&arena) == P2P_OK && p2pi_echo_open(&echo, c, arena) == P2P_OK);
    if (p2pi_compressor_check_with_echo(c, &env, bytes, len, &echo) == P2P_OK && echo.len > 0) {
        demand(p2p_compressor_decode(c, &env, echo.bytes, echo.len, (p2p_vec){ storage, y.dim, y.type }) == P2P_OK);
        demand(memcmp(storage, y.data, y.dim * p2p_dtype_size(y.type)) == 0);
    }
    p2pi_arena_destroy(&arena);
}

static void
receive(p2p_compressor *c, p2p_vec y, const uint8_t *bytes, size_t len)
{
    p2p_status checked = p2p_compressor_check(c, &env, bytes, len);
    p2p_status decoded = p2p_compressor_decode(c, &env, bytes, len, y);
    /* A receiver's memory adds up, and may refuse what is a message by itself. */
    int tracked = (p2p_compressor_constants_of(c)->traits & P2P_COMPRESSOR_TRACKED) != 0;

    demand(decoded == P2P_OK || decoded == P2P_EPROTO);
    demand(checked == decoded || tracked);
    if (decoded == P2P_OK) {
        demand(p2p_vec_first_nonfinite(p2p_view_of(y)) == y.dim);
        compare_echo(c, y, bytes, len);
        demand(p2p_compressor_axpy(c, &env, bytes, len, 1, 0, y) == P2P_OK || tracked);
        demand(p2p_compressor_nominal_bits(c, bytes, len) >= 0);
    }
}

static void
receive_frame(p2p_compressor *c, p2p_vec y, const uint8_t *bytes, size_t len)
{
    uint8_t *lean = malloc(len + 1);
    size_t lean_len;
    p2p_status st = p2p_compressor_unframe(c, &env, bytes, len, lean, len, &lean_len);

    demand(st == P2P_OK || st == P2P_EPROTO);
    if (st == P2P_OK)
        receive(c, y, lean, lean_len);
    free(lean);
}

/* Uses the input, padded with zeros, as the result of the reduction in each stage of a collective. */
static void
receive_stages(p2p_compressor *c, p2p_vec y, const uint8_t *bytes, size_t len)
{
    const p2pi_stage *stage;
    const size_t stages = p2pi_collective_stages(c, &env, &stage);
    uint8_t *reduced[P2PI_STAGES_MAX] = { NULL };
    p2p_status st = P2P_OK;

    for (size_t i = 0; i < y.dim; i++)
        p2p_vec_set(y, i, (double)(i % 7) - 3);
    for (size_t s = 0; s < stages && st == P2P_OK && stage[s].reduction != P2PI_REDUCE_NONE; s++) {
        size_t part = len < stage[s].bytes ? len : stage[s].bytes;

        demand((reduced[s] = calloc(1, stage[s].bytes + SPARE)) != NULL);
        demand(p2pi_collective_emit(c, s, p2p_view_of(y), &env, reduced[s]) == P2P_OK);
        memset(reduced[s], 0, stage[s].bytes);
        memcpy(reduced[s], bytes, part);
        bytes += part;
        len -= part;
        st = p2pi_collective_absorb(c, s, &env, reduced[s]);
        demand(st == P2P_OK || st == P2P_EPROTO);
    }
    if (st == P2P_OK && reduced[0] != NULL) {
        st = p2pi_collective_finish(c, &env, y, (p2p_vec){ NULL, 0, y.type });
        demand(st == P2P_EPROTO || (st == P2P_OK && p2p_vec_first_nonfinite(p2p_view_of(y)) == y.dim));
    }
    for (size_t s = 0; s < stages; s++)
        free(reduced[s]);
}

int
LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    static const size_t dims[] = { 1, 40, MOST, 33 };
    static void (*const forms[])(p2p_compressor *, p2p_vec, const uint8_t *, size_t) = { receive, receive_frame,
                                                                                         receive_stages, receive };
    static double storage[MOST];
    p2p_vector_shape shape = { 0, P2P_F32, 4 };
    variant *v;
    p2p_compressor **c;

    if (len < 3)
        return 0;
    v = find((uint16_t)(bytes[0] | bytes[1] << 8));
    shape.dim = dims[bytes[2] & 3];
    shape.type = bytes[2] & 4 ? P2P_F64 : P2P_F32;
    c = &v->opened[bytes[2] & 7];
    demand(*c != NULL || p2p_compressor_new(c, v->spec, &shape) == P2P_OK);
    forms[bytes[2] >> 3 & 3](*c, (p2p_vec){ storage, shape.dim, shape.type }, bytes + 3, len - 3);
    if (p2p_compressor_constants_of(*c)->traits & P2P_COMPRESSOR_STATEFUL)
        p2p_compressor_destroy(c);
    return 0;
}
