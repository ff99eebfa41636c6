/*
 * The input is the dimension minus 1 in two bytes, and then an encoded Jacobian, which two children send. The sum must
 * stay finite, fit into a message, and not change when the node passes it on.
 */
#include "core/preconditioner/jacobian/jacobian_sums.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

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
    if (len < 2)
        return 0;
    const size_t dim = 1 + (size_t)(bytes[0] | bytes[1] << 8);
    p2pi_jacobian_sums node = { .dim = dim }, parent = { .dim = dim };

    p2pi_jacobian_sums_add(&node, bytes + 2, len - 2);
    p2pi_jacobian_sums_add(&node, bytes + 2, len - 2);
    const size_t sent = p2pi_jacobian_sums_write(&node, NULL);
    uint8_t *code = malloc(sent);

    require(code != NULL && sent <= p2pi_jacobian_bytes_max(dim) && p2pi_jacobian_sums_write(&node, code) == sent);
    p2pi_jacobian_sums_add(&parent, code, sent);
    require(parent.is_void == node.is_void && parent.count == node.count && parent.price == node.price);
    for (size_t i = 0; i < node.count; i++) {
        const p2pi_nonzero *e = &node.entries[i];

        require(e->row < dim && e->column < dim && isfinite(e->value) &&
                memcmp(e, &parent.entries[i], sizeof *e) == 0);
        require(i == 0 || e[-1].column * dim + e[-1].row < e->column * dim + e->row);
    }
    free(code);
    p2pi_jacobian_sums_clear(&parent);
    p2pi_jacobian_sums_clear(&node);
    return 0;
}
