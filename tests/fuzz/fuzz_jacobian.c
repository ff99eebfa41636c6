/*
 * The input is the dimension minus 1 in one byte, and then an encoded Jacobian, which two children send. The sum must
 * stay finite, fit into a message, and not change when the node passes it on.
 */
#include "core/preconditioner/jacobian_sums.h"

#include <math.h>
#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

static void
require(bool condition)
{
    if (!condition)
        abort();
}

int
LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    if (len < 1)
        return 0;
    const p2p_problem problem = { .dim = 1 + (size_t)bytes[0] };
    p2pi_jacobian_sums *node = p2pi_jacobian_sums_new(&problem), *parent = p2pi_jacobian_sums_new(&problem);

    require(node != NULL && parent != NULL);
    if (p2pi_jacobian_sums_add(node, bytes + 1, len - 1))
        p2pi_jacobian_sums_add(node, bytes + 1, len - 1);
    const size_t sent = p2pi_jacobian_sums_write(node, NULL);
    uint8_t *code = malloc(sent > 0 ? sent : 1);

    require(code != NULL && sent <= p2pi_jacobian_bytes_max(problem.dim));
    require(p2pi_jacobian_sums_write(node, code) == sent && p2pi_jacobian_sums_add(parent, code, sent));
    for (size_t i = 0; i < problem.dim * problem.dim; i++)
        require(isfinite(node->sum[i]) && parent->sum[i] == node->sum[i]);
    free(code);
    p2pi_jacobian_sums_destroy(&parent);
    p2pi_jacobian_sums_destroy(&node);
    return 0;
}
