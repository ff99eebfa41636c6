/* Each loop twice, from techniques.inc. */
#include "techniques.h"

#include "../harness/bench.h"
#include "core/base/numeric/clones.h"

#include <p2popt/random.h>
#include <stdint.h>
#include <stdlib.h>

enum { PART = 512 };

static volatile double sink;

/* As p2p_random_uniform, for at most PART floats. */
P2PI_CLONES static void
uniform_floats(p2p_random *r, size_t count, float *out)
{
    uint32_t words[PART];

    p2p_random_words(r, count, words);
    for (size_t i = 0; i < count; i++)
        out[i] = (float)(int32_t)(words[i] >> 8) * 0x1p-24f;
}

#define REAL float
#define UNIFORM uniform_floats
#define FN(name) technique_##name##_f32
#include "techniques.inc"
#undef REAL
#undef UNIFORM
#undef FN
#define REAL double
#define UNIFORM p2p_random_uniform
#define FN(name) technique_##name##_f64
#include "techniques.inc"

#define BOTH(name, ...)                                                                                              \
    (x.type == P2P_F32 ? technique_##name##_f32(__VA_ARGS__) : technique_##name##_f64(__VA_ARGS__))

bench_techniques
bench_measure_techniques(p2p_view x, p2p_vec y, double budget)
{
    uint8_t *codes = bench_memory(x.dim / 2 + 1);
    p2p_random r = p2p_random_open(1, 0, 0, 0);
    bench_techniques t;

    BENCH_BEST_WITHIN(t.read, budget, sink = p2p_vec_norminf(x));
    BENCH_BEST_WITHIN(t.pack, budget, BOTH(pack, x.dim, x.data, p2p_vec_norminf(x), NULL, codes));
    BENCH_BEST_WITHIN(t.dither, budget, BOTH(pack, x.dim, x.data, p2p_vec_norminf(x), &r, codes));
    BENCH_BEST_WITHIN(t.zero, budget, p2p_vec_zero(y));
    BENCH_BEST_WITHIN(t.unpack, budget, BOTH(unpack, x.dim, codes, 0.5, y.data));
    free(codes);
    return t;
}
