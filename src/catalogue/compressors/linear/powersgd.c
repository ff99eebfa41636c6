/*
 * powersgd, powersgd+ and acpsgd: low-rank compression by one step of power iteration per round, warm-started from
 * the previous round's factor.
 *
 *     powersgd    P = orth(V Q), Q = V' P, out = P Q'; Q is kept (warm=1) or drawn again (warm=0)
 *     powersgd+   the same, but every tau rounds all of V is sent and Q is reset to its right singular vectors
 *     acpsgd      even rounds Q = orth(Q), P = V Q; odd rounds P = orth(P), Q = V' P; first=q swaps the two
 *
 * None of them is contractive for every V, because Q may be orthogonal to V. With a warm start, however, Q tracks the
 * dominant subspace.
 *
 * Vogels, Karimireddy, Jaggi, arXiv:1905.13727; Xie, Chen, Yuan, arXiv:2509.11254 (powersgd+); Zhang et al., ICDCS
 * 2023, arXiv:2306.08881 (acpsgd).
 */
#include "catalogue/compressors/linear/low_rank.h"
#include "core/compress/pipeline/pipeline_parts.h"

#include <string.h>

typedef struct {
    p2pi_low_rank_param common;
    int64_t warm, tau, first;
} powersgd_param;

static void
draw_factors(p2pi_low_rank *self, const p2p_message_context *env)
{
    p2pi_low_rank_normals(env, 0, 0, self->rows, self->rank, self->p);
    p2pi_low_rank_normals(env, 1, 0, self->cols, self->rank, self->q);
}

/* ---- a step of power iteration: P, then Q */

static size_t
both_factors(const p2pi_low_rank *self, const p2p_message_context *env, size_t stage)
{
    (void)env;
    if (stage >= 2)
        return 0;
    return self->rank * (stage == 0 ? self->rows : self->cols);
}

static void
emit_step(p2pi_low_rank *self, const p2p_message_context *env, size_t stage, double *out)
{
    const powersgd_param *o = self->param;

    if (stage == 1) {
        p2pi_low_rank_times(self, true, self->p, self->rank, out);
        return;
    }
    if (!o->warm)
        p2pi_low_rank_normals(env, 1, env->round + 1, self->cols, self->rank, self->q);
    p2pi_low_rank_times(self, false, self->q, self->rank, out);
}

static void
absorb_step(p2pi_low_rank *self, const p2p_message_context *env, size_t stage, const double *mean)
{
    memcpy(stage == 0 ? self->p : self->q, mean, both_factors(self, env, stage) * sizeof *mean);
    if (stage == 0)
        p2pi_orthonormalise(self->p, self->rows, self->rank);
}

/* ---- P in even rounds, Q in odd ones, or the other way round */

static bool
renews_p(const p2pi_low_rank *self, const p2p_message_context *env)
{
    const powersgd_param *o = self->param;

    return env->round % 2 == o->first;
}

static size_t
one_factor(const p2pi_low_rank *self, const p2p_message_context *env, size_t stage)
{
    if (stage > 0)
        return 0;
    return self->rank * (renews_p(self, env) ? self->rows : self->cols);
}

static void
emit_factor(p2pi_low_rank *self, const p2p_message_context *env, size_t stage, double *out)
{
    (void)stage;
    if (renews_p(self, env)) {
        p2pi_orthonormalise(self->q, self->cols, self->rank);
        p2pi_low_rank_times(self, false, self->q, self->rank, out);
    } else {
        p2pi_orthonormalise(self->p, self->rows, self->rank);
        p2pi_low_rank_times(self, true, self->p, self->rank, out);
    }
}

static void
absorb_factor(p2pi_low_rank *self, const p2p_message_context *env, size_t stage, const double *mean)
{
    memcpy(renews_p(self, env) ? self->p : self->q, mean, one_factor(self, env, stage) * sizeof *mean);
}

/* ---- whole matrices */

static void
right_basis(p2pi_low_rank *self)
{
    p2pi_svd_of(&self->svd, self, false);
    memcpy(self->q, self->svd.right_t, self->rank * self->cols * sizeof *self->q);
}

static const p2pi_low_rank_vt power = {
    .start = draw_factors, .count = both_factors, .emit = emit_step, .absorb = absorb_step, .refresh = right_basis
};
static const p2pi_low_rank_vt alternating = {
    .start = draw_factors, .count = one_factor, .emit = emit_factor, .absorb = absorb_factor, .ends_in_p = renews_p
};

static p2pi_low_rank *
open_with(p2pi_codec *c, p2pi_arena *arena, const p2pi_low_rank_vt *vt)
{
    p2pi_low_rank *self = p2pi_low_rank_open(c, arena, vt);

    p2pi_keep_common(c, "Q", (p2p_vec){ self->q, self->cols * self->rank, P2P_F64 });
    p2pi_keep_common(c, "begun", (p2p_vec){ &self->begun, 1, P2P_F64 });
    return self;
}

static p2p_status
powersgd_open(p2pi_codec *c, p2pi_arena *arena)
{
    const powersgd_param *o = c->part[0].param;
    p2pi_low_rank *self = open_with(c, arena, &power);

    self->tau = (size_t)o->tau; /* only powersgd+ has this option */
    return self->tau > 0 ? p2pi_svd_open(&self->svd, self, arena) : P2P_OK;
}

static p2p_status
acpsgd_open(p2pi_codec *c, p2pi_arena *arena)
{
    p2pi_low_rank *self = open_with(c, arena, &alternating);

    p2pi_keep_common(c, "P", (p2p_vec){ self->p, self->rows * self->rank, P2P_F64 });
    return P2P_OK;
}

#define OPTION_WARM                                                                                                  \
    {                                                                                                                \
        "warm", P2P_OPT_BOOL, "1", NULL, NULL, "start from the factor of the previous round",                        \
            offsetof(powersgd_param, warm)                                                                           \
    }

static const p2p_option powersgd_options[] = { P2PI_OPTIONS_LOW_RANK, OPTION_WARM, P2PI_OPTION_MEMORY,
                                               P2PI_OPTION_VT(p2pi_low_rank_param, vt), P2PI_OPTIONS_END };

static const p2p_option powersgd_plus_options[] = { P2PI_OPTIONS_LOW_RANK,
                                                    OPTION_WARM,
                                                    { "tau", P2P_OPT_INT, "50", "1", "1000000",
                                                      "rounds between uncompressed matrices",
                                                      offsetof(powersgd_param, tau) },
                                                    P2PI_OPTION_MEMORY,
                                                    P2PI_OPTION_VT(p2pi_low_rank_param, vt),
                                                    P2PI_OPTIONS_END };

static const p2p_option acpsgd_options[] = { P2PI_OPTIONS_LOW_RANK,
                                             { "first", P2P_OPT_CHOICE, "p", "p|q", NULL,
                                               "the factor that is updated in even rounds",
                                               offsetof(powersgd_param, first) },
                                             P2PI_OPTION_MEMORY,
                                             P2PI_OPTION_VT(p2pi_low_rank_param, vt),
                                             P2PI_OPTIONS_END };

const p2pi_compressor_vt p2pi_compressor_powersgd = {
    .entry = { .name = "powersgd",
               .help = "low-rank factorisation by one step of power iteration",
               .source = "arXiv:1905.13727",
               .options = powersgd_options,
               .param_size = sizeof(powersgd_param) },
    .family = 40,
    .scheme = &p2pi_low_rank_scheme,
    .open = powersgd_open,
    .work = sizeof(p2pi_low_rank),
    .traits = P2PI_NEEDS_ROWS,
};

const p2pi_compressor_vt p2pi_compressor_powersgd_plus = {
    .entry = { .name = "powersgd+",
               .help = "powersgd that sends the uncompressed matrix every tau rounds",
               .source = "arXiv:2509.11254",
               .options = powersgd_plus_options,
               .param_size = sizeof(powersgd_param) },
    .family = 40,
    .scheme = &p2pi_low_rank_scheme,
    .open = powersgd_open,
    .work = sizeof(p2pi_low_rank),
    .traits = P2PI_NEEDS_ROWS,
};

const p2pi_compressor_vt p2pi_compressor_acpsgd = {
    .entry = { .name = "acpsgd",
               .help = "low-rank factorisation whose two factors are updated alternately",
               .source = "arXiv:2306.08881",
               .options = acpsgd_options,
               .param_size = sizeof(powersgd_param) },
    .family = 41,
    .scheme = &p2pi_low_rank_scheme,
    .open = acpsgd_open,
    .work = sizeof(p2pi_low_rank),
    .traits = P2PI_NEEDS_ROWS,
};
