#include "core/proof/site_post.h"

#include "core/base/cursor.h"
#include "core/proof/hessian_factor.h"

#include <math.h>

/* No number of a post is larger, so the sum of the squares of all numbers is finite. */
static const double LARGEST = 1e100;
/* The shares of the classes may miss the sum 1 by this rounding error. */
static const double SHARES_ERROR = 1e-6;

size_t
p2pi_site_post_matrix_size(const p2pi_site_post_shape *shape)
{
    if (shape->kind == P2PI_BY_LOSSES)
        return 0;
    return shape->kind == P2PI_BY_JACOBIAN ? shape->dim * shape->dim : p2pi_triangle(shape->dim);
}

size_t
p2pi_site_post_size(const p2pi_site_post_shape *shape)
{
    return p2pi_site_post_matrix_at(shape) + p2pi_site_post_matrix_size(shape);
}

static bool
has_valid_head(const p2pi_site_post_shape *shape, const double *post)
{
    if (post[P2PI_POST_WEIGHT] <= 0 || post[P2PI_POST_SLACK] < 0 || post[P2PI_POST_MASS] < 0)
        return false;
    return shape->loss == P2PI_NO_LABELS || (post[P2PI_POST_LOSS] >= 0 && post[P2PI_POST_BASE] >= 0);
}

static bool
has_valid_means(const p2pi_site_post_shape *shape, const double *post)
{
    const bool are_shares = shape->loss == P2PI_CROSS_ENTROPY || shape->loss == P2PI_HINGE;
    double sum = 0;

    for (size_t k = 0; k < shape->means; k++) {
        if (post[P2PI_POST_MEANS + k] < 0 && (are_shares || shape->loss == P2PI_COUNTS))
            return false;
        sum += post[P2PI_POST_MEANS + k];
    }
    return !are_shares || post[P2PI_POST_MASS] == 0 || fabs(sum - 1) <= SHARES_ERROR;
}

bool
p2pi_site_post_read(const p2pi_site_post_shape *shape, const uint8_t *bytes, size_t len, double *post)
{
    const size_t size = p2pi_site_post_size(shape);
    p2pi_reader r = p2pi_reader_of(bytes, len);

    if (len != size * sizeof *post)
        return false;
    for (size_t k = 0; k < size; k++) {
        post[k] = p2pi_read_double(&r);
        if (!(fabs(post[k]) <= LARGEST))
            return false;
    }
    return has_valid_head(shape, post) && has_valid_means(shape, post);
}
