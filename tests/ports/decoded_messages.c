/*
 * For arm64.sh. `decoded_messages encode` writes messages of every compressor. `decoded_messages` reads them, and prints
 * a digest of the decoded vectors for each compressor and type. Two machines must print the same for the same input.
 */
#include "compressor_specs.h"

#include "core/base/crc32.h"
#include "core/base/host.h"

#include <math.h>
#include <p2popt/internal/compressor_frames.h>
#include <p2popt/random.h>
#include <stdio.h>
#include <stdlib.h>

enum { DIM = 700, NODES = 4, ROUNDS = 4 };

static void
require(int ok, const char *spec)
{
    if (!ok) {
        fprintf(stderr, "%s: %s\n", spec, p2p_last_error());
        exit(1);
    }
}

/* Each round has a wider range of magnitudes. */
static void
fill(p2p_vec x, uint32_t round)
{
    p2p_random r = p2p_random_open(12, 0, round, 0);
    double u[2];

    for (size_t i = 0; i < x.dim; i++) {
        p2p_random_uniform(&r, 2, u);
        p2p_vec_set(x, i, i % 17 == 0 ? 0 : ldexp(u[0] + u[1] - 1, -(int)(i % (1 + 5 * round))));
    }
}

static void
pass_messages(const char *spec, p2p_dtype type, int encodes)
{
    static double entries[DIM];
    const p2p_vec x = { entries, DIM, type };
    uint32_t digest = 0;
    p2p_compressor *c;
    uint8_t *message;
    size_t cap, len;

    require(p2p_compressor_new(&c, spec, &(p2p_vector_shape){ DIM, type, NODES }) == P2P_OK, spec);
    require((message = malloc(cap = p2p_compressor_bound(c))) != NULL, spec);
    for (uint32_t round = 0; round < ROUNDS; round++) {
        const p2p_message_context env = { .seed = 7, .node = 2, .round = round, .slot = 1, .scale = 16 };

        if (encodes) {
            fill(x, round);
            require(p2p_compressor_encode(c, p2p_view_of(x), &env, message, cap, &len) == P2P_OK, spec);
            require(fwrite(&len, sizeof len, 1, stdout) == 1 && fwrite(message, 1, len, stdout) == len, spec);
        } else {
            require(fread(&len, sizeof len, 1, stdin) == 1 && len <= cap && fread(message, 1, len, stdin) == len,
                    spec);
            require(p2p_compressor_decode(c, &env, message, len, x) == P2P_OK, spec);
            digest = p2pi_crc32(digest, x.data, DIM * p2p_dtype_size(type));
        }
    }
    if (!encodes)
        printf("%08x %s %s, at most %zu bytes\n", digest, p2p_dtype_name(type), p2p_compressor_spec(c), cap);
    free(message);
    p2p_compressor_destroy(&c);
}

int
main(int argc, char **argv)
{
    P2PI_FLUSHED;

    (void)argv;
    for (size_t i = 0; compressor_spec_at(i) != NULL; i++) {
        pass_messages(compressor_spec_at(i), P2P_F32, argc > 1);
        pass_messages(compressor_spec_at(i), P2P_F64, argc > 1);
    }
    return 0;
}
