/*
 * Seeds for the targets of fuzz_compress.c. `compressor_seeds FOLDER NAME` writes the messages of every spec that
 * begins with the compressor NAME to FOLDER/NAME, and changes no other folder. The corpus is in
 * tests/fuzz/corpus/compress.
 */
#include "compressor_specs.h"

#include "core/compress/collective.h"

#include <ctype.h>
#include <p2popt/internal/compressor_frames.h>
#include <p2popt/random.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

enum { DIM = 40, NODES = 4, CAP = 1 << 14 };
enum { LEAN_F32 = 1, FRAME_F64 = 1 | 4 | 8, STAGES_F64 = 1 | 4 | 16 }; /* forms of fuzz_compress.c */

static const p2p_message_context env = { .seed = 17, .node = 2, .round = 9, .slot = 1, .scale = 0.75 };

static void
demand(int holds, const char *what)
{
    if (holds)
        return;
    fprintf(stderr, "compressor_seeds: %s: %s\n", what, p2p_last_error());
    exit(1);
}

/* Messages and digits of a spec, for a file name. */
static void
slug_of(const char *spec, char *slug)
{
    for (; *spec != '\0'; spec++)
        if (isalnum((unsigned char)*spec))
            *slug++ = *spec;
        else if (spec[1] != '\0' && slug[-1] != '-')
            *slug++ = '-';
    *slug = '\0';
}

static size_t
write_message(p2p_compressor *c, p2p_view x, uint8_t *bytes)
{
    size_t len;

    demand(p2p_compressor_encode(c, x, &env, bytes, CAP, &len) == P2P_OK, p2p_compressor_spec(c));
    return len;
}

static size_t
write_frame(p2p_compressor *c, p2p_view x, uint8_t *bytes)
{
    static uint8_t lean[CAP];
    size_t len = write_message(c, x, lean);

    demand(p2p_compressor_frame(c, &env, lean, len, bytes, CAP, &len) == P2P_OK, p2p_compressor_spec(c));
    return len;
}

/* Writes the reduced bytes of each stage of a collective in which all nodes contribute the same x. */
static size_t
write_stages(p2p_compressor *c, p2p_view x, uint8_t *bytes)
{
    static uint8_t part[CAP];
    const p2pi_stage *stage;
    const size_t stages = p2pi_collective_stages(c, &env, &stage);
    size_t len = 0;

    for (size_t s = 0; s < stages && stage[s].reduction != P2PI_REDUCE_NONE; s++) {
        demand(p2pi_collective_emit(c, s, x, &env, part) == P2P_OK, p2p_compressor_spec(c));
        memcpy(bytes + len, part, stage[s].bytes);
        for (int node = 1; node < NODES && stage[s].reduction != P2PI_REDUCE_BCAST; node++)
            p2pi_stage_reduce(&stage[s], x.type, 0, stage[s].count, bytes + len, part);
        demand(p2pi_collective_absorb(c, s, &env, bytes + len) == P2P_OK, p2p_compressor_spec(c));
        len += stage[s].bytes;
    }
    return len;
}

static void
write_seed(const char *folder, const char *spec, uint8_t form, const char *suffix,
           size_t (*content)(p2p_compressor *c, p2p_view x, uint8_t *bytes))
{
    static uint8_t bytes[CAP];
    static double storage[DIM];
    const p2p_vector_shape shape = { DIM, form & 4 ? P2P_F64 : P2P_F32, NODES };
    const uint16_t mark = compressor_spec_mark(spec);
    const uint8_t head[] = { (uint8_t)mark, (uint8_t)(mark >> 8), form };
    p2p_vec x = { storage, DIM, shape.type };
    p2p_random random = p2p_random_open(1, 0, 0, 0);
    char slug[256], path[1024];
    p2p_compressor *c;
    size_t len;
    FILE *file;

    for (size_t i = 0; i < DIM; i++) {
        double g;

        p2p_random_normal(&random, 1, &g);
        p2p_vec_set(x, i, g);
    }
    demand(p2p_compressor_new(&c, spec, &shape) == P2P_OK, spec);
    len = content(c, p2p_view_of(x), bytes);
    p2p_compressor_destroy(&c);
    if (len == 0)
        return;
    slug_of(spec, slug);
    snprintf(path, sizeof path, "%s/%s%s", folder, slug, suffix);
    demand((file = fopen(path, "wb")) != NULL, path);
    demand(fwrite(head, 1, sizeof head, file) + fwrite(bytes, 1, len, file) == sizeof head + len, path);
    demand(fclose(file) == 0, path);
}

int
main(int argc, char **argv)
{
    char folder[512];
    size_t specs = 0;

    demand(argc == 3, "expected a folder and the name of a compressor");
    snprintf(folder, sizeof folder, "%s/%s", argv[1], argv[2]);
    for (size_t i = 0; compressor_spec_at(i) != NULL; i++) {
        const char *spec = compressor_spec_at(i);

        if (compressor_spec_name(spec) != strlen(argv[2]) || strncmp(spec, argv[2], strlen(argv[2])) != 0)
            continue;
        specs++;
        mkdir(folder, 0777);
        write_seed(folder, spec, LEAN_F32, "", write_message);
        write_seed(folder, spec, FRAME_F64, ".frame", write_frame);
        write_seed(folder, spec, STAGES_F64, ".stages", write_stages);
    }
    demand(specs > 0, "no compressor has this name");
    return 0;
}
