/*
 * Flattened one-bit compression. D is the smallest power of two >= d, H is the orthonormal Walsh-Hadamard transform,
 * and s are random signs that are equal at all nodes:
 *
 *     lam   the largest entry of all z_i = H (s o [v_i; 0]), unless it is given
 *     up    b_i = sign(z_i + lam (2 u - 1));   y = mean b_i
 *     down  r = sign(y + 2 u' - 1);   out = the first d of s o H (lam r)
 *
 * The result is unbiased if |z_i| <= lam. Stollenwerk, Jacques, arXiv:2405.11095, 2024.
 */
#include "catalogue/methods/parallel/flat_onebit.h"

#include <math.h>

enum { UP_STREAM = P2P_STREAM_COMPRESS, DOWN_STREAM = P2P_STREAM_COMPRESS + 256 * 64 };

typedef struct {
    p2pi_compose base;
    p2pi_flat flat;
} fo_sgd;

/* ---- rotation and dither */

static void
flip_signs(p2p_vec z, const p2p_method_context *m, double factor)
{
    p2p_random r = p2p_random_open(m->setting->seed, P2P_NODE_SHARED, m->round, P2P_STREAM_SHARED);

    p2p_random_signs(&r, factor, z.dim, z.data);
}

/* z = H (s o [g; 0]) */
static void
rotate(p2p_vec z, const p2p_method_context *m)
{
    p2p_vec_zero(z);
    p2p_vec_convert(p2pi_slice(z, 0, m->g.dim), p2p_view_of(m->g));
    flip_signs(z, m, 1 / sqrt((double)z.dim));
    p2p_hadamard(z.dim, z.data);
}

/* out = the first d entries of s o H (lam r) for the received signs r. */
static void
rotate_back(p2pi_flat *flat, const p2p_method_context *m, p2p_vec out)
{
    p2p_vec_convert(flat->z, p2p_view_of(flat->bits));
    p2p_vec_scale(flat->z, flat->lam / sqrt((double)flat->z.dim));
    p2p_hadamard(flat->z.dim, flat->z.data);
    flip_signs(flat->z, m, 1);
    p2p_vec_convert(out, p2p_view_of(p2pi_slice(flat->z, 0, out.dim)));
}

/* Returns sign(z + lam (2 u - 1)) for uniform dithers u from the given stream, overwriting z. */
static p2p_view
quantise(p2pi_flat *flat, const p2p_method_context *m, double lam, size_t node, uint32_t stream)
{
    p2p_random r = p2p_random_open(m->setting->seed, (uint32_t)node, m->round, stream);

    p2p_random_uniform(&r, flat->z.dim, flat->dither);
    p2p_map(P2P_MAP_DITHERED_SIGN, flat->z, (p2p_operands){ .a = lam, .x = { flat->dither, flat->z.dim, P2P_F64 } });
    p2p_vec_convert(flat->bits, p2p_view_of(flat->z));
    return p2p_view_of(flat->bits);
}

/* ---- links. If the width is automatic, the nodes agree on it in a first exchange. */

static bool
sends_bits(const p2pi_compose *self, const p2p_method_context *m)
{
    return self->exchanges == 1 || m->pass == self->gradients;
}

static p2p_vec
width_of(p2pi_flat *flat)
{
    return (p2p_vec){ &flat->lam, 1, P2P_F64 };
}

static p2p_status
send_up(void *instance, p2p_method_context *m)
{
    p2pi_compose *self = instance;
    p2pi_flat *flat = self->link;

    if (m->pass + 1 == self->gradients)
        rotate(flat->z, m);
    if (sends_bits(self, m))
        return p2p_collective_send(m, self->up, quantise(flat, m, flat->lam, m->setting->rank, UP_STREAM));
    flat->lam = p2p_vec_norminf(p2p_view_of(flat->z));
    if (!isfinite(flat->lam))
        return p2p_fail(P2P_EDIVERGED, "a gradient is not finite");
    flat->lam = fmax(flat->lam, 1e-300); /* P2P_COLLECTIVE_NUMBER is positive */
    return p2p_collective_send(m, flat->lam_up, p2p_view_of(width_of(flat)));
}

static p2p_status
receive_up(void *instance, p2p_method_context *m)
{
    p2pi_compose *self = instance;
    p2pi_flat *flat = self->link;
    p2p_heard one;

    if (sends_bits(self, m))
        return p2p_collective_receive(m, self->up, flat->bits);
    for (size_t i = 0; m->root && p2p_collective_message(m, flat->lam_up, i, &one); i++)
        flat->lam = fmax(flat->lam, p2p_vec_get(one.v, 0));
    return P2P_OK;
}

static p2p_status
send_down(void *instance, p2p_method_context *m)
{
    p2pi_compose *self = instance;
    p2pi_flat *flat = self->link;

    if (!sends_bits(self, m))
        return m->setting->roots < m->setting->nodes
                   ? p2p_collective_send(m, flat->lam_down, p2p_view_of(width_of(flat)))
                   : P2P_OK;
    if (!m->root)
        return p2p_collective_send(m, self->down, P2P_NO_VECTOR);
    p2p_vec_convert(flat->z, p2p_view_of(flat->bits));
    return p2p_collective_send(m, self->down, quantise(flat, m, 1, m->setting->nodes, DOWN_STREAM));
}

static p2p_status
receive_down(void *instance, p2p_method_context *m)
{
    p2pi_compose *self = instance;
    p2pi_flat *flat = self->link;

    if (!sends_bits(self, m))
        return m->root ? P2P_OK : p2p_collective_receive(m, flat->lam_down, width_of(flat));
    P2P_TRY(p2p_collective_receive(m, self->down, flat->bits));
    rotate_back(flat, m, self->out);
    return p2pi_descend(self, m);
}

/* ---- automatic parameters */

/*
 * Returns the step size times L, about |g|^2 / |result|^2. Each of the D entries of the result has the size lam, so
 * the result is much longer than the gradient g. The largest of n D entries that are nearly normal has lam^2 = 2
 * ln(2 n D) |g|^2 / D at most, on average.
 */
static double
choose(void *instance, const p2p_run_info *at, const p2p_compressor_constants *c)
{
    (void)instance, (void)c;
    return 1 / (2 * log(2 * (double)at->nodes * (double)at->dim));
}

/* ---- start */

static p2p_status
open_both_ways(p2p_method_context *m, p2p_collective **up, p2p_collective **down, p2p_collective_config config)
{
    config.route = P2P_ROUTE_GATHER;
    P2P_TRY(p2p_collective_open(m, up, &config));
    config.route = P2P_ROUTE_BROADCAST;
    return p2p_collective_open(m, down, &config);
}

static p2p_status
flat_start(void *instance, p2p_method_context *m)
{
    p2pi_compose *self = instance;
    p2pi_flat *flat = self->link;
    const p2p_collective_config number = { .compressor = "identity", .flags = P2P_COLLECTIVE_NUMBER };
    p2p_collective_config signs = { .compressor = "sign:norm=none", .dim = 2 };

    while (signs.dim < m->setting->dim)
        signs.dim *= 2;
    self->exchanges = p2p_is_auto(flat->width) ? 2 : 1;
    flat->lam = flat->width;
    flat->z = (p2p_vec){ p2p_method_alloc(m, signs.dim * sizeof(double)), signs.dim, P2P_F64 };
    flat->dither = p2p_method_alloc(m, signs.dim * sizeof(double));
    if (flat->z.data == NULL || flat->dither == NULL)
        return P2P_ENOMEM;
    P2P_TRY(open_both_ways(m, &flat->lam_up, &flat->lam_down, number));
    P2P_TRY(open_both_ways(m, &self->up, &self->down, signs));
    return p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, signs.dim, &flat->bits);
}

/* ---- the tables */

const p2pi_compose_link p2pi_up_flat = { .start = flat_start, .send = send_up, .receive = receive_up };
const p2pi_compose_link p2pi_down_flat = { .send = send_down, .receive = receive_down };

static const p2p_option fo_sgd_options[] = {
    P2PI_LR("auto"),
    P2PI_POSITIVE("lam", "auto", "width of the dither; auto: the largest entry of all nodes", fo_sgd, flat.width),
    P2PI_OPTIMISER("sgd"), P2PI_CLIP, P2PI_END
};

static p2p_status
fo_sgd_start(void *instance, p2p_method_context *m)
{
    static const p2pi_row row = {
        .options = fo_sgd_options, .up = &p2pi_up_flat, .down = &p2pi_down_flat, .choose = choose
    };
    fo_sgd *self = instance;

    self->base.link = &self->flat;
    return p2pi_compose_start(&self->base, m, &row);
}

P2PI_COMPOSED(fo_sgd, fo_sgd, "fo-sgd", "FO-SGD: one unbiased bit per entry in both directions", "arXiv:2405.11095",
              fo_sgd_options, 0, "auto");
