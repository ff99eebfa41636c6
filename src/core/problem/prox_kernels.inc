/* Proximal steps for one element type. The including file defines REAL and FN(name). */

static void
FN(shrink)(size_t n, REAL t, REAL *x)
{
    for (size_t i = 0; i < n; i++)
        if (x[i] > t)
            x[i] -= t;
        else
            x[i] = x[i] < -t ? x[i] + t : 0;
}

static void
FN(clip)(size_t n, REAL lo, REAL hi, REAL *x)
{
    for (size_t i = 0; i < n; i++)
        if (x[i] < lo)
            x[i] = lo;
        else
            x[i] = x[i] > hi ? hi : x[i];
}

static void
FN(clip_each)(const double *lower, const double *upper, p2p_vec x)
{
    for (size_t i = 0; i < x.dim; i++)
        FN(clip)(1, (REAL)lower[i], (REAL)upper[i], (REAL *)x.data + i);
}

/*
 * Projections on the simplex and on the ball of the 1-norm, for points outside of it: the threshold tau such that
 * what is left of the entries (for the ball, of their magnitudes) above it sums to total. Entries that end at 0 are
 * left out one pass after the other; tau only grows, so it settles after at most n passes, in practice a few.
 * The result is tau - *largest, which stays accurate if the entries are much larger than total.
 * Source: Michelot, "A finite algorithm for finding the projection of a point onto the canonical simplex", JOTA 1986.
 */
static double
FN(threshold)(size_t n, double total, const REAL *x, bool is_l1_ball, double *largest)
{
    double tau = -total;
    size_t kept = n + 1;

    *largest = -INFINITY;
    for (size_t i = 0; i < n; i++)
        *largest = fmax(*largest, is_l1_ball ? fabs((double)x[i]) : (double)x[i]);
    for (;;) {
        double sum = 0;
        size_t count = 0;

        for (size_t i = 0; i < n; i++) {
            double at = (is_l1_ball ? fabs((double)x[i]) : (double)x[i]) - *largest;

            if (at > tau) {
                sum += at;
                count++;
            }
        }
        if (count >= kept) /* rounding can bring an entry back */
            return tau;
        kept = count;
        tau = (sum - total) / (double)count;
    }
}

static void
FN(simplex)(size_t n, double total, REAL *x, bool is_l1_ball)
{
    double largest;
    const double tau = FN(threshold)(n, total, x, is_l1_ball, &largest);

    for (size_t i = 0; i < n; i++) {
        const double rest = (is_l1_ball ? fabs((double)x[i]) : (double)x[i]) - largest - tau;

        if (rest <= 0)
            x[i] = 0;
        else
            x[i] = (REAL)(is_l1_ball && x[i] < 0 ? -rest : rest);
    }
}

static void
FN(apply)(const p2pi_prox *self, double step, p2p_vec x)
{
    double norm;

    if (self->kind == L1)
        FN(shrink)(x.dim, (REAL)(step * self->a), x.data);
    else if (self->kind == BOX)
        FN(clip)(x.dim, (REAL)self->a, (REAL)self->b, x.data);
    else if (self->kind == ORTHANT)
        FN(clip)(x.dim, 0, INFINITY, x.data);
    else if (self->kind == BALL && (norm = p2p_vec_norm2(p2p_view_of(x))) > self->a)
        p2p_vec_scale(x, self->a / norm);
    else if (self->kind == L1_BALL && !(p2p_vec_norm1(p2p_view_of(x)) <= self->a))
        FN(simplex)(x.dim, self->a, x.data, true);
    else if (self->kind == SIMPLEX)
        FN(simplex)(x.dim, self->a, x.data, false);
}
