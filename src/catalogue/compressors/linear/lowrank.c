/*
 * lowrank and greedylore: low-rank compressors based on the singular value decomposition.
 *
 *     lowrank      sends the best approximation of the given rank: P = U S, Q = W.
 *                  Contractive with delta = rank / min(rows, cols)
 *     greedylore   sends all of V every tau rounds, and stores the singular basis B of its shorter side. Other
 *                  rounds project V onto the `rank` columns b_j of B with the largest (<b_j' V, w_j>)^2, where
 *                  the w_j are Gaussian vectors shared by all nodes
 *
 * Eckart, Young 1936; Chen, He, Li, Jia, Yuan, arXiv:2507.08784 (greedylore; the choice of test vectors is ours).
 */
#include "catalogue/compressors/linear/low_rank.h"
#include "core/compress/kernels/top_selection.h"
#include "core/compress/pipeline/pipeline_parts.h"

#include <p2popt/random.h>
#include <string.h>

typedef struct {
    p2pi_low_rank_param common;
    int64_t tau, start, drops;
} lowrank_param;

/* ---- lowrank */

static void
best_factors(p2pi_low_rank *self, const p2p_message_context *env)
{
    p2pi_svd *svd = &self->svd;

    (void)env;
    p2pi_svd_of(svd, self, false);
    memcpy(self->q, svd->right_t, self->rank * self->cols * sizeof *self->q);
    for (size_t j = 0; j < self->rank; j++)
        for (size_t i = 0; i < self->rows; i++)
            self->p[j * self->rows + i] = svd->left_t[j * self->rows + i] * svd->value[j];
}

static const p2pi_low_rank_vt best = { .factor = best_factors };

static p2p_status
lowrank_open(p2pi_codec *c, p2pi_arena *arena)
{
    p2pi_low_rank *self = p2pi_low_rank_open(c, arena, &best);
    const size_t least = self->rows < self->cols ? self->rows : self->cols;

    /* No memory: an approximation of each vector by itself. */
    self->memory = P2PI_MEMORY_NONE;
    self->whole = false;
    c->info.states = 0;
    c->info.constants.traits = P2P_COMPRESSOR_CONTRACTIVE; /* and not stateful */
    c->info.constants.delta = (double)self->rank / (double)least;
    c->info.constants.bits_nominal =
        (double)self->factors.count * 8 * (double)p2pi_real_bytes(self->factors.head.real);
    return p2pi_svd_open(&self->svd, self, arena);
}

/* ---- greedylore */

typedef struct {
    p2pi_low_rank base;
    size_t side, length; /* shorter and longer side */
    double *basis;       /* side columns of side entries */
    double *seen;        /* B' V: side rows of length entries */
    double *probe, *score;
    uint32_t *picked;
    p2pi_top top;
} greedy;

static bool
is_wide(const p2pi_low_rank *self)
{
    return self->rows < self->cols;
}

/* The singular vectors of the shorter side. */
static void
keep_basis(p2pi_low_rank *self)
{
    greedy *g = (greedy *)self;

    p2pi_svd_of(&self->svd, self, is_wide(self));
    memcpy(g->basis, is_wide(self) ? self->svd.left_t : self->svd.right_t, g->side * g->side * sizeof *g->basis);
}

/* Stage 0 emits the score <b_j' V, w_j> of every basis column, and stage 1 emits b_j' V for the chosen columns. */
static void
emit_greedily(p2pi_low_rank *self, const p2p_message_context *env, size_t stage, double *out)
{
    greedy *g = (greedy *)self;
    p2p_random r = p2p_random_open(env->seed, 0, env->round, P2P_STREAM_SHARED);

    if (stage == 1) {
        for (size_t j = 0; j < self->rank; j++)
            memcpy(out + j * g->length, g->seen + g->picked[j] * g->length, g->length * sizeof *g->seen);
        return;
    }
    p2pi_low_rank_times(self, is_wide(self), g->basis, g->side, g->seen);
    p2p_random_normal(&r, g->side * g->length, g->probe);
    for (size_t j = 0; j < g->side; j++)
        out[j] = p2p_vec_dot((p2p_view){ g->seen + j * g->length, g->length, P2P_F64 },
                             (p2p_view){ g->probe + j * g->length, g->length, P2P_F64 });
}

static size_t
scores_and_factor(const p2pi_low_rank *self, const p2p_message_context *env, size_t stage)
{
    const greedy *g = (const greedy *)self;

    (void)env;
    if (stage == 0)
        return g->side;
    return stage == 1 ? self->rank * g->length : 0;
}

/*
 * Stage 0 builds one factor from the basis columns with the largest squared mean scores. The mean of stage 1 is the
 * other factor.
 */
static void
absorb_greedily(p2pi_low_rank *self, const p2p_message_context *env, size_t stage, const double *mean)
{
    greedy *g = (greedy *)self;
    double *of_basis = is_wide(self) ? self->p : self->q, *of_matrix = is_wide(self) ? self->q : self->p;

    if (stage == 1) {
        memcpy(of_matrix, mean, scores_and_factor(self, env, stage) * sizeof *mean);
        return;
    }
    for (size_t j = 0; j < g->side; j++)
        g->score[j] = mean[j] * mean[j];
    p2pi_top_select(&g->top, (p2p_view){ g->score, g->side, P2P_F64 }, self->rank, g->picked);
    for (size_t j = 0; j < self->rank; j++)
        memcpy(of_basis + j * g->side, g->basis + g->picked[j] * g->side, g->side * sizeof *g->basis);
}

static bool
matrix_is_p(const p2pi_low_rank *self, const p2p_message_context *env)
{
    (void)env;
    return !is_wide(self);
}

static const p2pi_low_rank_vt greedily = { .count = scores_and_factor,
                                           .emit = emit_greedily,
                                           .absorb = absorb_greedily,
                                           .ends_in_p = matrix_is_p,
                                           .refresh = keep_basis };

static p2p_status
allocate_greedy(greedy *g, const p2pi_low_rank *self, p2pi_arena *arena)
{
    g->side = is_wide(self) ? self->rows : self->cols;
    g->length = is_wide(self) ? self->cols : self->rows;
    g->basis = p2pi_arena_array(arena, g->side * g->side, sizeof *g->basis);
    g->seen = p2pi_arena_array(arena, g->side * g->length, sizeof *g->seen);
    g->probe = p2pi_arena_array(arena, g->side * g->length + 1, sizeof *g->probe);
    g->score = p2pi_arena_array(arena, g->side, sizeof *g->score);
    g->picked = p2pi_arena_array(arena, g->side, sizeof *g->picked);
    return p2pi_top_open(&g->top, g->side, arena);
}

static p2p_status
greedylore_open(p2pi_codec *c, p2pi_arena *arena)
{
    const lowrank_param *o = c->part[0].param;
    greedy *g = c->work;
    p2pi_low_rank *self = p2pi_low_rank_open(c, arena, &greedily);

    P2P_TRY(allocate_greedy(g, self, arena));
    self->tau = (size_t)o->tau;
    self->start = (size_t)o->start;
    self->drops = o->drops != 0;
    p2pi_keep_common(c, "basis", (p2p_vec){ g->basis, g->side * g->side, P2P_F64 });
    return p2pi_svd_open(&self->svd, self, arena);
}

static const p2pi_scheme lowrank_scheme = {
    .encode = p2pi_low_rank_encode,
    .decode = p2pi_low_rank_decode,
    .nominal = p2pi_low_rank_nominal,
};

static const p2p_option lowrank_options[] = { P2PI_OPTIONS_LOW_RANK, P2PI_OPTION_VT(p2pi_low_rank_param, vt),
                                              P2PI_OPTIONS_END };

static const p2p_option greedylore_options[] = {
    P2PI_OPTIONS_LOW_RANK,
    { "tau", P2P_OPT_INT, "50", "1", "1000000", "rounds between uncompressed matrices",
      offsetof(lowrank_param, tau) },
    { "start", P2P_OPT_INT, "0", "0", "1e9", "number of initial rounds without compression",
      offsetof(lowrank_param, start) },
    { "carry", P2P_OPT_CHOICE, "flush", "flush|drop", NULL,
      "whether an uncompressed matrix includes or discards the accumulated compression error",
      offsetof(lowrank_param, drops) },
    P2PI_OPTION_MEMORY,
    P2PI_OPTION_VT(p2pi_low_rank_param, vt),
    P2PI_OPTIONS_END
};

const p2pi_compressor_vt p2pi_compressor_lowrank = {
    .entry = { .name = "lowrank",
               .help = "best low-rank approximation",
               .source = "Eckart, Young 1936",
               .options = lowrank_options,
               .param_size = sizeof(lowrank_param) },
    .family = 43,
    .scheme = &lowrank_scheme,
    .open = lowrank_open,
    .work = sizeof(p2pi_low_rank),
};

const p2pi_compressor_vt p2pi_compressor_greedylore = {
    .entry = { .name = "greedylore",
               .help = "low-rank factorisation in which one factor consists of stored singular vectors",
               .source = "arXiv:2507.08784",
               .options = greedylore_options,
               .param_size = sizeof(lowrank_param) },
    .family = 42,
    .scheme = &p2pi_low_rank_scheme,
    .open = greedylore_open,
    .work = sizeof(greedy),
    .traits = P2PI_NEEDS_ROWS,
};
