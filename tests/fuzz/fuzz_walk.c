/*
 * The input is the stage minus 1 and the dimension minus 1 in one byte each, and then the code of the sums of a walk
 * test. Accepted sums must fit their buffer when a node passes them on, and must lead the root only to valid orders.
 */
#include "core/judge/numerics/walk_test.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

static void
require(bool condition)
{
    if (!condition)
        abort();
}

static p2pi_walk_sums *
new_sums(p2pi_walk_stage stage, size_t dim)
{
    p2pi_walk_sums *sums = malloc(p2pi_walk_sums_bytes(dim, stage));

    require(sums != NULL);
    p2pi_walk_sums_clear(sums, stage, dim, 0);
    return sums;
}

static void
pass_on(const p2pi_walk_sums *sums, p2pi_walk_stage stage, size_t dim)
{
    const size_t len = p2pi_walk_sums_write(sums, NULL);
    p2pi_walk_sums *received = new_sums(stage, dim);
    uint8_t *code = malloc(len);

    require(code != NULL && len <= p2pi_walk_sums_bytes(dim, stage));
    require(p2pi_walk_sums_write(sums, code) == len);
    require(p2pi_walk_sums_add(received, code, len) == !sums->is_void);
    free(code);
    free(received);
}

static void
judge(const p2pi_walk_sums *sums, p2pi_walk_stage stage, size_t dim)
{
    const p2pi_walk_order order = { .stage = stage, .from = 1, .to = 2 };
    const p2pi_walk_limits limits = { .rounding = p2pi_walk_noise(sums, P2P_F64),
                                      .level = p2pi_walk_level(sums, P2P_F64),
                                      .margin = p2pi_walk_quantum(sums, P2P_F64) };

    for (uint32_t k = 0; k < sums->count; k++) {
        const p2pi_walk_course c = p2pi_walk_course_of(sums, order, k, limits);

        if (c.course == P2PI_WALK_FALLS)
            require(p2pi_walk_order_is_valid(p2pi_walk_confirmation(k, c.to), dim));
        if (c.course == P2PI_WALK_LASTS)
            require(p2pi_walk_order_is_valid(p2pi_walk_continuation(1U << k / 2, c.from), dim));
        (void)p2pi_walk_has_rim(sums, k, limits.level, limits.margin);
    }
    if (stage == P2PI_WALK_SECTION) {
        (void)p2pi_walk_confirms(sums, p2pi_walk_roughness(sums));
        return;
    }
    require(p2pi_walk_flattest(sums, dim) < sums->count);
    require(p2pi_walk_order_is_valid(p2pi_walk_survey(sums), dim));
}

int
LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    if (len < 2)
        return 0;
    const p2pi_walk_stage stage = (p2pi_walk_stage)(1 + bytes[0] % P2PI_WALK_SECTION);
    const size_t dim = 1 + (size_t)bytes[1];
    p2pi_walk_sums *sums = new_sums(stage, dim);

    if (p2pi_walk_sums_add(sums, bytes + 2, len - 2))
        judge(sums, stage, dim);
    pass_on(sums, stage, dim);
    free(sums);
    return 0;
}
