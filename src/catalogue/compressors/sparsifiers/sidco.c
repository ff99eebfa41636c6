/*
 * sidco: threshold sparsification, where the threshold for the requested fraction of entries comes from a
 * distribution fitted to their magnitudes. The fit has M stages. The first keeps the fraction `first`, and each later
 * one is fitted to the excess over the current threshold. With mean mu, variance v and L = -ln r, the upper
 * r-quantile is
 *
 *     exp     mu L
 *     gp      (s/xi)(e^(xi L) - 1), xi = (1 - mu^2/v)/2, s = mu (mu^2/v + 1)/2; generalised Pareto
 *     gamma   max(0, (mu/alpha)(L - ln Gamma(alpha))), alpha from q = -mean ln(e/mu); gp in later stages
 *
 * Every `every` calls, M is adjusted according to rho, the mean ratio of kept to requested entries. adapt=1 is the
 * paper's rule, which gets stuck at M = 1 if the tails are heavier than those of the fitted distribution. adapt=2
 * keeps moving M in one direction, and reverses when |ln rho| grows. Neither the number of entries nor a contraction
 * constant is guaranteed.
 *
 * The paper reads the whole vector in each stage. Our variant for long vectors reads it once: the M stages fit a
 * sample, and aim at several times k entries. These entries are collected, and a last fit reduces them to about k.
 *
 * Abdelmoniem, Elzanaty, Alouini, Canini, MLSys 2021, arXiv:2101.10761.
 */
#include "core/base/numeric/sum.h"
#include "core/base/os/os_math.h"
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/kernels/top_collect.h"
#include "core/compress/pipeline/pipeline_parts.h"

#include <math.h>

enum { LAW_EXP, LAW_GAMMA, LAW_GP };
enum { SUM, CALLS, DIRECTION, LAST, CONTROLS };

enum {
    SAMPLED_FROM = 16, /* a vector is sampled if it is this many times as long as the sample */
    RUN = 8,           /* consecutive entries in the sample, which share a cache line */
    FITS_MAX = 32,     /* of the collected entries */
    MARGIN = 4         /* the stages on a sample aim at MARGIN k entries */
};

typedef struct {
    p2p_count k, sample;
    double first, tol;
    int64_t dist, every, adapt, stages, index, vt;
} sidco_param;

typedef struct {
    double m;                 /* stages, one number */
    double control[CONTROLS]; /* what decides the next change */
    double share;
    p2p_vec tail;      /* the entries above the threshold of an early stage */
    uint32_t *picked;  /* places in the tail */
    p2p_vec sample;    /* no entries: the stages fit the whole vector */
    uint32_t *sampled; /* places of the sample */
} fitting;

/* An odd stride visits all columns of most matrices. */
static p2p_status
open_sample(p2pi_sparsifier *self, size_t n)
{
    const size_t runs = (n + RUN - 1) / RUN, stride = (self->shape.dim / runs - 1) | 1;
    fitting *w = self->work;

    w->sample = (p2p_vec){ p2pi_arena_array(self->arena, n, p2p_dtype_size(self->shape.type)), n, self->shape.type };
    if ((w->sampled = p2pi_arena_array(self->arena, n, sizeof *w->sampled)) == NULL)
        return P2P_ENOMEM;
    for (size_t j = 0; j < n; j++)
        w->sampled[j] = (uint32_t)(j / RUN * stride + j % RUN);
    return P2P_OK;
}

static p2p_status
sidco_open(p2pi_sparsifier *self)
{
    const sidco_param *o = self->param;
    const size_t d = self->shape.dim, sample = p2p_count_of(o->sample, d);
    fitting *w = self->work;

    w->m = (double)o->stages;
    w->control[DIRECTION] = 1;
    w->control[LAST] = INFINITY;
    w->share = (double)p2p_count_of(o->k, d) / (double)d;
    w->tail = (p2p_vec){ p2pi_arena_array(self->arena, d, p2p_dtype_size(self->shape.type)), 0, self->shape.type };
    w->picked = p2pi_arena_array(self->arena, d, sizeof *w->picked);
    self->most = d;
    self->sent = self->picks_raw = true;
    self->states = 2;
    self->state[0] = (p2pi_codec_state){ "M", { &w->m, 1, P2P_F64 } };
    self->state[1] = (p2pi_codec_state){ "control", { w->control, CONTROLS, P2P_F64 } };
    self->constants.traits = P2P_COMPRESSOR_STATEFUL | P2P_COMPRESSOR_ADAPTIVE;
    /* With a larger share, the copy of the tail costs more than the sample saves. */
    return sample <= d / SAMPLED_FROM && w->share <= 0.03 ? open_sample(self, sample) : P2P_OK;
}

/* ---- quantiles */

/* The gamma quantile above, for L = l. alpha approximates the maximum-likelihood estimate of the shape. */
static double
gamma_quantile(p2p_view x, double mean, double l)
{
    double q, alpha;

    P2PI_SUM(q, x.dim, i, log(fabs(p2p_vec_get(x, i)) / mean + 0x1p-52));
    q = -q / (double)x.dim;
    if (q <= 0)
        return mean * l;
    alpha = (3 - q + sqrt((q - 3) * (q - 3) + 24 * q)) / (12 * q);
    return fmax(0, mean / alpha * (l - p2pi_os_log_gamma(alpha)));
}

/*
 * Returns the upper exp(-l)-quantile of the distribution fitted to the excess. The exponential distribution is used
 * if the variance is only a rounding error.
 */
static double
fitted_quantile(p2pi_excess e, bool pareto, double l)
{
    const double mean = e.sum / (double)e.count;
    const double variance = e.count > 1 ? (e.squares - mean * e.sum) / (double)(e.count - 1) : 0;
    double xi, scale;

    if (!pareto || !isfinite(variance) || !(variance > 1e-9 * mean * mean))
        return mean * l;
    xi = 0.5 * (1 - mean * mean / variance);
    scale = 0.5 * mean * (mean * mean / variance + 1);
    return fabs(xi) <= 1e-9 ? mean * l : scale / xi * (exp(xi * l) - 1);
}

/* The first stage fits all entries, including the zeros. Returns NaN if an entry is not finite. */
static double
first_threshold(p2p_view x, int64_t law, double share)
{
    p2pi_excess e = p2pi_excess_over(x, 0);

    if (!isfinite(e.sum))
        return NAN;
    e.count = x.dim;
    if (law == LAW_GAMMA && e.sum > 0)
        return gamma_quantile(x, e.sum / (double)x.dim, -log(share));
    return fitted_quantile(e, law == LAW_GP, -log(share));
}

/* Copy the entries that reach eta to the tail, and their places to index. */
static p2p_view
collect_tail(fitting *w, p2p_view x, double eta, uint32_t *index)
{
    w->tail.dim = p2pi_reaching(x, eta, index);
    p2pi_gather(x, index, 1, w->tail);
    return p2p_view_of(w->tail);
}

/* Returns the threshold for a share of the entries. Once few entries remain, *x becomes the tail. */
static double
staged_threshold(fitting *w, const sidco_param *o, p2p_view *x, double share, uint32_t *index)
{
    const int stages = share >= o->first ? 1 : (int)w->m;
    const double few = 1.0 / 12, l = log(o->first / share) / fmax(1, stages - 1);
    double eta = first_threshold(*x, o->dist, stages == 1 ? share : o->first);

    for (int stage = 1; stage < stages; stage++) {
        p2pi_excess e;

        if (x->data != w->tail.data && o->first * exp(-l * (stage - 1)) < few)
            *x = collect_tail(w, *x, eta, index);
        if ((e = p2pi_excess_over(*x, eta)).count < 2)
            break;
        eta += fitted_quantile(e, o->dist != LAW_EXP, l);
    }
    return eta;
}

/* Raise eta until about k entries of the tail exceed it. One fit is enough unless the sample was misleading. */
static double
last_threshold(p2p_view tail, const sidco_param *o, double eta, double k)
{
    double surplus = INFINITY;

    for (int fit = 0; fit < FITS_MAX && surplus > 2 * MARGIN; fit++) {
        const p2pi_excess e = p2pi_excess_over(tail, eta);

        if ((surplus = (double)e.count / k) > 1)
            eta += fitted_quantile(e, o->dist != LAW_EXP, log(surplus > 2 * MARGIN ? MARGIN : surplus));
    }
    return eta;
}

/* ---- the number of stages */

static double
turned(double m, double *direction, double top)
{
    if (m + *direction < 1 || m + *direction > top)
        *direction = -*direction;
    return m + *direction;
}

/*
 * Changes the number of stages when the mean of `ratio` over `every` calls is more than `tol` from 1. With adapt=1
 * the sign of the deviation gives the direction; otherwise the direction reverses whenever |ln ratio| has grown.
 */
static void
adapt_stage_count(fitting *w, const sidco_param *o, double ratio)
{
    const double ratio_min = 1e-9; /* keeps the logarithm finite */
    double *c = w->control, stages_max, log_error;

    c[SUM] += ratio;
    if (o->adapt == 0 || ++c[CALLS] < (double)o->every)
        return;
    ratio = c[SUM] / c[CALLS];
    stages_max = fmax(1, ceil(log(w->share) / log(0.5)));
    if (o->adapt == 1)
        w->m += (ratio < 1 - o->tol) - (ratio > 1 + o->tol);
    else {
        log_error = fabs(log(fmax(ratio, ratio_min)));
        if (log_error > c[LAST])
            c[DIRECTION] = -c[DIRECTION];
        if (fabs(ratio - 1) > o->tol)
            w->m = turned(w->m, &c[DIRECTION], stages_max);
        c[LAST] = log_error;
    }
    w->m = fmax(1, fmin(w->m, stages_max));
    c[SUM] = c[CALLS] = 0;
}

/* ---- picking */

/* x is the vector or its tail. Entries that are not finite are always picked, so that the pipeline refuses them. */
static size_t
pick_above(fitting *w, p2p_view x, double eta, uint32_t *index)
{
    const double least = x.type == P2P_F32 ? (double)nextafterf((float)eta, INFINITY) : nextafter(eta, INFINITY);
    const size_t n = p2pi_reaching(x, isnan(eta) ? (double)INFINITY : least, w->picked);

    for (size_t j = 0; j < n; j++)
        index[j] = x.data == w->tail.data ? index[w->picked[j]] : w->picked[j];
    return n;
}

static size_t
pick_by_all(fitting *w, const sidco_param *o, p2p_view x, uint32_t *index)
{
    p2p_view rest = x;
    const double eta = staged_threshold(w, o, &rest, w->share, index);
    const size_t n = pick_above(w, rest, eta, index);

    if (!isnan(eta))
        adapt_stage_count(w, o, (double)n / (double)x.dim / w->share);
    return n;
}

/* Returns the threshold of the sample for a share of the entries, and collects the tail of x above it. */
static double
collect_by_sample(fitting *w, const sidco_param *o, p2p_view x, double share, uint32_t *index)
{
    p2p_view sample = p2p_view_of(w->sample);
    const double eta = share < 1 ? staged_threshold(w, o, &sample, share, index) : 0;

    collect_tail(w, x, eta, index);
    return eta;
}

/* If fewer than k entries reach the threshold of the sample, the vector is read again with a lower threshold. */
static size_t
pick_by_sample(fitting *w, const sidco_param *o, p2p_view x, uint32_t *index)
{
    const double k = w->share * (double)x.dim;
    double share = MARGIN * fmax(w->share, 1 / (double)w->sample.dim), eta, ratio;

    p2pi_gather(x, w->sampled, 1, w->sample);
    eta = collect_by_sample(w, o, x, share, index);
    ratio = (double)w->tail.dim / (double)x.dim / share;
    while ((double)w->tail.dim < k && eta > 0)
        eta = collect_by_sample(w, o, x, share *= MARGIN, index);
    eta = last_threshold(p2p_view_of(w->tail), o, eta, k);
    if (isfinite(eta))
        adapt_stage_count(w, o, ratio);
    return pick_above(w, p2p_view_of(w->tail), eta, index);
}

static size_t
sidco_pick(p2pi_sparsifier *self, p2p_view x, uint32_t *index)
{
    fitting *w = self->work;

    return (w->sample.dim > 0 ? pick_by_sample : pick_by_all)(w, self->param, x, index);
}

static const p2pi_sparsifier_vt sidco_sparsifier = { .open = sidco_open, .pick = sidco_pick };

static const p2p_option sidco_options[] = {
    { "k", P2P_OPT_COUNT, "1%", "1", "100%", "target number or percentage of entries", offsetof(sidco_param, k) },
    { "dist", P2P_OPT_CHOICE, "gp", "exp|gamma|gp", NULL, "distribution of the magnitudes",
      offsetof(sidco_param, dist) },
    { "first", P2P_OPT_REAL, "0.25", "0.01", "0.9", "fraction of the entries kept by the first of several stages",
      offsetof(sidco_param, first) },
    { "every", P2P_OPT_INT, "5", "1", "1000", "number of calls between adjustments of the number of stages",
      offsetof(sidco_param, every) },
    { "tol", P2P_OPT_REAL, "0.2", "0.01", "0.9", "relative deviation from k that is tolerated without an adjustment",
      offsetof(sidco_param, tol) },
    { "adapt", P2P_OPT_INT, "2", "0", "2", "rule for the number of stages; 0: constant",
      offsetof(sidco_param, adapt) },
    { "stages", P2P_OPT_INT, "1", "1", "32", "initial number of stages", offsetof(sidco_param, stages) },
    { "sample", P2P_OPT_COUNT, "4096", "1", "100%", "number of entries of a long vector that are used for the fit",
      offsetof(sidco_param, sample) },
    P2PI_OPTION_INDEX(sidco_param, index),
    P2PI_OPTION_VT(sidco_param, vt),
    P2PI_OPTIONS_END
};

const p2pi_compressor_vt p2pi_compressor_sidco = {
    .entry = { .name = "sidco",
               .help = "keep about k entries, using a threshold from a fitted distribution",
               .source = "arXiv:2101.10761",
               .options = sidco_options,
               .param_size = sizeof(sidco_param) },
    .family = 11,
    .sparsifier = &sidco_sparsifier,
    .work = sizeof(fitting),
};
