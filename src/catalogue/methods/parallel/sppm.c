/*
 * SPPM-AS: a stochastic proximal point method, in which a sampled cohort of workers computes each proximal step over
 * several communication rounds.
 *
 *     every K rounds    all nodes draw the same cohort C of r workers, and z = x
 *     in each round     g_i(x) from the workers of C;  x <- x - step (mean g_i(x) + (x - z) / gamma)
 *
 * This is gradient descent on the proximal problem, which is (L + 1/gamma)-smooth. After K rounds x is near
 * prox_{gamma f_C}(z), with f_C the mean over the cohort. These rounds are cheap if the cohort is near its root. A
 * large gamma needs few cohorts.
 *
 * Source: Yi, Kharisov, Sokolov, Richtarik, "Cohort squeeze: beyond a single communication round per cohort in
 * cross-device federated learning", arXiv:2406.01115.
 */
#include "core/method/parallel/compose.h"

#include <string.h>

enum { NICE, BLOCK, STRATIFIED };

typedef struct {
    p2pi_compose base;
    double gamma;
    int64_t inner, part, cohort;
    p2p_vec z;
    unsigned char *member; /* 1 for each node of the cohort */
} sppm;

/* ---- a round */

/* Returns true if this node is in the cohort that begins in the round. */
static bool
draw_cohort(sppm *self, p2p_method_context *m, uint32_t round)
{
    const size_t count = (size_t)self->part, choices = m->setting->nodes / count;
    p2p_random r = p2p_random_open(m->setting->seed, P2P_NODE_SHARED, round, P2P_STREAM_TOPOLOGY);
    size_t which;
    double u = 0;

    if (self->cohort == NICE)
        return p2p_method_sample_participants(m, count, round);
    memset(self->member, 0, m->setting->nodes);
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || self->cohort == STRATIFIED)
            p2p_random_uniform(&r, 1, &u);
        which = (size_t)(u * (double)choices);
        self->member[self->cohort == BLOCK ? which * count + i : i * choices + which] = 1;
    }
    return p2p_method_set_participants(m, self->member);
}

static p2p_view
cohort_point(void *instance, p2p_method_context *m)
{
    sppm *self = instance;
    const uint32_t since = m->round % (uint32_t)self->inner;

    if (since == 0)
        p2p_vec_copy(self->z, p2p_view_of(m->x));
    self->base.absent = self->part > 0 && !draw_cohort(self, m, m->round - since);
    return self->base.absent ? P2P_NO_VECTOR : p2p_view_of(m->x);
}

/* x <- x - step (mean g_i + (x - z) / gamma) */
static p2p_status
proximal_step(void *instance, p2p_method_context *m)
{
    sppm *self = instance;

    p2p_vec_axpy(self->base.out, 1 / self->gamma, p2p_view_of(m->x));
    p2p_vec_axpy(self->base.out, -1 / self->gamma, p2p_view_of(self->z));
    p2p_vec_axpy(m->x, -m->step, p2p_view_of(self->base.out));
    return P2P_OK;
}

/* ---- automatic parameters */

/* Returns L times the step size 1 / (L + 1 / gamma), reduced for the variance of the compressed mean. */
static double
choose(void *instance, const p2p_run_info *at, const p2p_compressor_constants *c)
{
    sppm *self = instance;
    const double unbiased =
        1 / (1 + 2 * p2pi_omega(c) /
                     p2pi_independent_senders(c, (double)(self->part > 0 ? (size_t)self->part : at->nodes)));

    p2pi_if_auto(&self->gamma, 10 / at->smoothness);
    return unbiased / (1 + 1 / (self->gamma * at->smoothness));
}

/* ---- start */

static p2p_status
cohort_start(void *instance, p2p_method_context *m)
{
    sppm *self = instance;
    const size_t nodes = m->setting->nodes;

    P2P_TRY(p2pi_check_part(m, self->part));
    if (self->cohort != NICE && self->part > 0 && nodes % (size_t)self->part != 0)
        return p2p_fail(
            P2P_EINVAL,
            "method \"sppm\": part=%lld: with cohort=block or stratified it must divide the number of nodes, %zu",
            (long long)self->part, nodes);
    self->member = p2p_method_alloc(m, nodes);
    return self->member != NULL ? p2p_state_vector(m, "z", P2P_STATE_REPLICATED, 0, &self->z) : P2P_ENOMEM;
}

/* ---- the tables */

static const p2pi_source cohort = { .start = cohort_start, .point = cohort_point, .step = proximal_step };

static const p2p_option sppm_options[] = {
    P2PI_STEP,
    P2PI_POSITIVE("gamma", "auto", "proximal step size", sppm, gamma),
    P2PI_INT("inner", "10", "1", "1000000", "number of rounds per cohort", sppm, inner),
    P2PI_INT("part", "0", "0", NULL, "number of workers per cohort; 0: all", sppm, part),
    P2PI_CHOICE("cohort", "nice", "nice|block|stratified",
                "sampling: any workers, consecutive ranks, or one worker per group", sppm, cohort),
    P2PI_END
};

P2PI_ROW(sppm, sppm, "sppm", "stochastic proximal point method with cohorts of workers", "arXiv:2406.01115",
         sppm_options, 0, NULL, .source = &cohort, .up = &p2pi_up_mean, .down = &p2pi_down_model,
         P2PI_NEEDS(P2P_COMPRESSOR_UNBIASED, "unbiased"), .choose = choose);
