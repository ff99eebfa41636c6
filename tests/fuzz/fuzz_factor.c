/*
 * The input is the dimension minus 1 in two bytes, low byte first, and then the code of a preconditioner's factor.
 * An accepted factor must be finite and non-singular, and must not change when a node passes it on.
 */
#include "core/preconditioner/factor_code.h"
#include "core/preconditioner/precond.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

/* The code treats all dimensions alike, so larger ones would only cost time. */
static double scratch[P2PI_CHEAP_MATRIX_DIM_MAX];

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

static void
require(bool condition)
{
    if (!condition)
        abort();
}

static void
pass_on(size_t dim, const double *factor)
{
    const size_t bytes = p2pi_triangle(dim) * sizeof *factor;
    uint8_t *code = malloc(bytes), *received = malloc(bytes);

    require(code != NULL && received != NULL);
    const size_t len = p2pi_factor_encode(dim, factor, code, bytes);

    if (len > 0)
        require(p2pi_factor_decode(dim, code, len, received, scratch) && memcmp(factor, received, bytes) == 0);
    free(received);
    free(code);
}

int
LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    if (len < 2)
        return 0;
    const size_t dim = 1 + (size_t)(bytes[0] | bytes[1] << 8) % P2PI_CHEAP_MATRIX_DIM_MAX;
    double *factor = malloc(p2pi_triangle(dim) * sizeof *factor);

    require(factor != NULL);
    if (p2pi_factor_decode(dim, bytes + 2, len - 2, factor, scratch)) {
        for (size_t i = 0; i < p2pi_triangle(dim); i++)
            require(isfinite(factor[i]));
        for (size_t k = 0; k < dim; k++)
            require(factor[p2pi_triangle_at(dim, k, k)] > 0);
        pass_on(dim, factor);
    }
    free(factor);
    return 0;
}
