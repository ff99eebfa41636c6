/*
 * Three-point compressors (3PC). A worker's reference vector h tracks its gradient x. The new h is a function of
 * three points: h, x and the previous round's gradient y. The search direction is the mean of the new reference
 * vectors.
 *
 *     ef21-bc  h + C(x - h)
 *     lag      h if lazy, else x                                   lazy: ||x - h||^2 <= zeta ||x - y||^2
 *     clag     h if lazy, else h + C(x - h)
 *     3pcv1    y + C(x - y)                                        y is sent uncompressed
 *     3pcv2    b + C(x - b),  b = h + Q(x - y)                     Q is unbiased
 *     3pcv3    b + C(x - b),  b = h if lazy, else x
 *     3pcv4    b + C(x - b),  b = h + C(x - h)
 *     3pcv5    x with probability p at all nodes, else h + C(x - y)
 *     adacgd   h if lazy, else h' = h + C_j(x - h) for the first level j with ||x - h'||^2 <= zeta ||x - y||^2
 *
 * In round 0 the gradients are sent uncompressed. Lazy workers send nothing.
 *
 * Sources: Richtarik, Sokolov, Gasanov, Fatkhullin, Li, Gorbunov, "3PC", ICML 2022, arXiv:2202.00998; Makarenko,
 * Gasanov, Islamov, Sadiev, Richtarik, "Adaptive compression for communication-efficient distributed training", TMLR
 * 2023, arXiv:2211.00188; Fatkhullin, Sokolov, Gorbunov, Li, Richtarik, "EF21 with bells & whistles",
 * arXiv:2110.03294.
 */
#include "core/method/parallel/compose.h"

#include <stdio.h>

enum { EF21, LAG, CLAG, V1, V2, V3, V4, V5, ADAPTIVE };
enum { LEVELS_MAX = 6 };

typedef struct {
    p2pi_compose base; /* up is the first collective; all others share its references */
    double zeta, p;
    p2p_text q_spec, level_specs;
    p2p_collective *whole;        /* replaces h */
    p2p_collective *first, *last; /* add to h: the piece that leads to b, and the piece C */
    p2p_collective *level[LEVELS_MAX];
    size_t levels;
    p2p_vec y, change, q; /* q is the decoded change */
} three_point;

/* ---- messages */

/* ||a - b||^2 <= zeta ||x - y||^2 */
static bool
is_close(const three_point *self, const p2p_method_context *m, p2p_view a, p2p_view b)
{
    const double error = p2p_vec_distance(a, b), moved = p2p_vec_distance(p2p_view_of(m->g), p2p_view_of(self->y));

    return error * error <= self->zeta * (moved * moved);
}

/* Send C(x - from). */
static p2p_status
send_from(three_point *self, p2p_method_context *m, p2p_collective *c, p2p_view from)
{
    p2p_vec_sub(self->change, p2p_view_of(m->g), from);
    return p2p_collective_send_innovation(m, c, p2p_view_of(self->change));
}

/* Send b uncompressed, or nothing for b = h. Then send C(x - b). */
static p2p_status
send_after_whole(three_point *self, p2p_method_context *m, p2p_view b, p2p_view h)
{
    const p2p_view from = b.data != NULL ? b : h;

    P2P_TRY(p2p_collective_send(m, self->whole, b));
    return send_from(self, m, self->last, from);
}

/* Send q = Q(x - from), then C(x - h - q). */
static p2p_status
send_in_two(three_point *self, p2p_method_context *m, p2p_view from, p2p_view h)
{
    P2P_TRY(send_from(self, m, self->first, from));
    P2P_TRY(p2p_collective_own_message(m, self->first, self->q));
    p2p_vec_axpy(self->q, 1, h);
    return send_from(self, m, self->last, p2p_view_of(self->q));
}

/*
 * Tries the compressors from coarse to fine, and keeps the first message that is accurate enough. The others are
 * replaced by empty ones. The nominal bit count includes the level's index, as in the literature.
 */
static p2p_status
send_level(three_point *self, p2p_method_context *m, p2p_view h)
{
    bool done = is_close(self, m, p2p_view_of(m->g), h);

    m->bits += ceil(log2((double)self->levels + 1));
    for (size_t j = 0; j < self->levels; j++) {
        if (!done) {
            P2P_TRY(send_from(self, m, self->level[j], h));
            P2P_TRY(p2p_collective_own_message(m, self->level[j], self->q));
            done = j + 1 == self->levels || is_close(self, m, p2p_view_of(self->change), p2p_view_of(self->q));
            if (done)
                continue;
        }
        P2P_TRY(p2p_collective_send(m, self->level[j], P2P_NO_VECTOR));
    }
    return P2P_OK;
}

static p2p_status
send_map(three_point *self, p2p_method_context *m)
{
    const p2p_view h = p2p_collective_memory(m, self->base.up), x = p2p_view_of(m->g), y = p2p_view_of(self->y);

    switch (self->base.row.variant) {
    case LAG:
        return p2p_collective_send(m, self->whole, is_close(self, m, x, h) ? P2P_NO_VECTOR : x);
    case CLAG:
        return is_close(self, m, x, h) ? p2p_collective_send(m, self->last, P2P_NO_VECTOR)
                                       : send_from(self, m, self->last, h);
    case V1:
        return send_after_whole(self, m, y, h);
    case V2:
        return send_in_two(self, m, y, h);
    case V3:
        return send_after_whole(self, m, is_close(self, m, x, h) ? P2P_NO_VECTOR : x, h);
    case V4:
        return send_in_two(self, m, h, h);
    case V5:
        return p2p_method_bernoulli(m, P2P_NODE_SHARED, 0, self->p) ? p2p_collective_send(m, self->whole, x)
                                                                    : send_from(self, m, self->last, y);
    case ADAPTIVE:
        return send_level(self, m, h);
    default:
        return send_from(self, m, self->last, h);
    }
}

static p2p_status
map_send(void *instance, p2p_method_context *m)
{
    three_point *self = instance;
    p2p_status st =
        m->round == 0 ? p2p_collective_send(m, self->base.up_dense, p2p_view_of(m->g)) : send_map(self, m);

    p2p_vec_copy(self->y, p2p_view_of(m->g));
    return st;
}

/* ---- automatic parameters */

/* The automatic levels are top-k with 1/32, 1/16, ..., 1/2 of the bits of the swarm's compressor. */
static p2p_status
choose_levels(p2p_method_context *m, p2p_text *specs)
{
    const p2p_compressor_constants *finest, *entry;
    size_t len = 0;

    P2P_TRY(p2p_method_compressor_constants(m, NULL, 0, &finest, NULL));
    P2P_TRY(p2p_method_compressor_constants(m, "topk:k=1", 0, &entry, NULL));
    specs->s[0] = '\0';
    for (int halvings = LEVELS_MAX - 1; halvings > 0; halvings--) {
        const double k = ldexp(finest->bits_nominal / entry->bits_nominal, -halvings);

        if (k >= 1 && k < (double)m->setting->dim)
            len += (size_t)snprintf(specs->s + len, sizeof specs->s - len, "%stopk:k=%zu", len ? ";" : "", (size_t)k);
    }
    return P2P_OK;
}

/*
 * Returns the step size times L for a map with E||h' - x||^2 <= (1 - A) ||h - y||^2 + B ||x - y||^2. It is
 * min(1 / (1 + sqrt(2 B / A)), A L / (2 mu)), for which the 3PC paper proves linear convergence.
 */
static double
step_of(double A, double B, const p2p_run_info *at)
{
    return p2pi_tracking_step(at, A, 2 * B / A);
}

/* A and B of 3pcv5 follow from Young's inequality with the parameter s, which is chosen to minimise B / A. */
static double
step_of_v5(double p, double lost, const p2p_run_info *at)
{
    const double s = p < 1 ? 1 / sqrt(1 - p) - 1 : 1;

    return step_of(1 - (1 - p) * (1 + s), (1 - p) * lost * (1 + 1 / s), at);
}

/* Returns the step size times L, from the variant's constants A and B; see step_of(). */
static double
choose(void *instance, const p2p_run_info *at, const p2p_compressor_constants *c)
{
    three_point *self = instance;
    const double error_share = 1 - p2pi_delta(c), theta = 1 - sqrt(error_share);

    switch (self->base.row.variant) {
    case EF21:
        return step_of(theta, error_share / theta, at) / 4;
    case LAG:
        return step_of(1, self->zeta, at);
    case V1:
        return step_of(1, error_share, at);
    case V2: /* with the dimension as a bound on omega of Q */
        return step_of(p2pi_delta(c), error_share * (double)at->dim, at);
    case V3:
        return step_of(1, error_share * self->zeta, at);
    case V4:
        return step_of(1 - error_share, error_share * error_share / (1 - error_share), at);
    case V5:
        p2pi_if_auto(&self->p, fmin(0.5, p2pi_payload_share(at, c)));
        return step_of_v5(self->p, error_share, at);
    default:
        return step_of(theta, fmax(error_share / theta, self->zeta), at);
    }
}

/* ---- start */

static p2p_status
open_piece(three_point *self, p2p_method_context *m, p2p_collective **out, const char *spec, unsigned flags,
           unsigned stream)
{
    P2P_TRY(p2p_collective_open(
        m, out,
        P2PI_GATHER(spec, P2PI_REFERENCES(1), .name = "h", .of = self->base.up, .flags = flags, .stream = stream)));
    if (self->base.up == NULL)
        self->base.up = *out;
    return P2P_OK;
}

/* *bits: size of a message of the previous level, and then of this one. */
static p2p_status
open_level(three_point *self, p2p_method_context *m, const char *spec, double *bits)
{
    const p2p_compressor_constants *c;

    P2P_TRY(p2p_method_compressor_constants(m, spec, 0, &c, NULL));
    if (self->levels == LEVELS_MAX)
        return p2p_fail(P2P_EINVAL, "method \"%s\": levels: expected at most %d", m->setting->method, LEVELS_MAX - 1);
    if (c->bits_nominal < *bits)
        return p2p_fail(P2P_EINVAL,
                        "method \"%s\": level %zu costs less than the one before: expected levels from coarse to "
                        "fine, the compressor \"%s\" last",
                        m->setting->method, self->levels + 1, m->setting->compressor);
    *bits = c->bits_nominal;
    return open_piece(self, m, &self->level[self->levels++], spec, P2P_COLLECTIVE_OPTIONAL, 1);
}

/* End the text at its first ';' outside of parentheses. Returns the rest. */
static char *
split_level(char *text)
{
    for (int depth = 0; *text != '\0' && (*text != ';' || depth > 0); text++)
        depth += (*text == '(') - (*text == ')');
    if (*text == ';')
        *text++ = '\0';
    return text;
}

/* The compressor of the swarm is the last level. */
static p2p_status
open_levels(three_point *self, p2p_method_context *m)
{
    if (strcmp(self->level_specs.s, "auto") == 0)
        P2P_TRY(choose_levels(m, &self->level_specs));
    p2p_text specs = self->level_specs;
    double bits = 0;

    for (char *spec = specs.s, *next; *spec != '\0'; spec = next) {
        next = split_level(spec);
        if (*spec == '\0')
            return p2p_fail(P2P_EPARSE, "method \"%s\": levels: expected a compressor before each ;",
                            m->setting->method);
        P2P_TRY(open_level(self, m, spec, &bits));
    }
    return open_level(self, m, NULL, &bits);
}

/*
 * Opens the collectives that this variant needs. For lag, clag and 3pcv5, P2P_COLLECTIVE_SILENT follows the
 * literature in counting one bit for the choice of message.
 */
static p2p_status
open_map(three_point *self, p2p_method_context *m)
{
    const int map = self->base.row.variant;
    const unsigned silent = map == LAG || map == CLAG || map == V5 ? P2P_COLLECTIVE_SILENT : 0;

    if (map == ADAPTIVE)
        return open_levels(self, m);
    if (map != LAG)
        P2P_TRY(open_piece(self, m, &self->last, NULL, silent, map == V3 ? 2 : 1));
    if (map == EF21 || map == CLAG)
        return P2P_OK;
    if (map == V5)
        P2P_TRY(p2pi_need_gradients(m));
    if (map == V2)
        P2P_TRY(p2pi_need_unbiased(m, "q", &self->q_spec, NULL));
    if (map == V2 || map == V4)
        return open_piece(self, m, &self->first, self->q_spec.s, 0, 2);
    return open_piece(self, m, &self->whole, "identity",
                      P2P_COLLECTIVE_REPLACES | (map == V3 ? P2P_COLLECTIVE_OPTIONAL : silent), 0);
}

static p2p_status
map_start(void *instance, p2p_method_context *m)
{
    three_point *self = instance;

    p2pi_unwrap(&self->level_specs);
    P2P_TRY(open_map(self, m));
    P2P_TRY(open_piece(self, m, &self->base.up_dense, "identity", P2P_COLLECTIVE_REPLACES, 0));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->change));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->q));
    return p2p_state_vector(m, "y", P2P_STATE_LOCAL, 0, &self->y);
}

/* ---- the tables */

static const p2pi_compose_link uplink = { .start = map_start, .send = map_send, .updated = p2pi_receive_up };

#define ZETA                                                                                                         \
    P2PI_REAL("zeta", "1", "0", NULL, "threshold of the trigger; a larger value skips more messages", three_point,   \
              zeta)
#define P P2PI_FRACTION("p", "auto", "probability of a round without compression", three_point, p)
#define Q P2PI_TEXT("q", "randk:k=10%", "unbiased compressor of the first piece", three_point, q_spec)
#define LEVELS                                                                                                       \
    P2PI_TEXT("levels", "auto", "compressors to try first, from coarse to fine, separated by ;", three_point,        \
              level_specs)

static const p2p_option step_options[] = { P2PI_STEP, P2PI_DOWN_MODE, P2PI_END };
static const p2p_option lazy_options[] = { P2PI_STEP, ZETA, P2PI_DOWN_MODE, P2PI_END };
static const p2p_option v2_options[] = { P2PI_STEP, Q, P2PI_DOWN_MODE, P2PI_END };
static const p2p_option v5_options[] = { P2PI_STEP, P, P2PI_DOWN_MODE, P2PI_END };
static const p2p_option adaptive_options[] = { P2PI_STEP, ZETA, LEVELS, P2PI_DOWN_MODE, P2PI_END };
static const p2p_option both_ways_options[] = { P2PI_STEP, P2PI_DOWN_SAME, P2PI_END };

#define MAP(map, downlink) .up = &uplink, .down = &downlink, .choose = choose, .variant = map
#define ROW(id, name, help, paper, options, map)                                                                     \
    P2PI_ROW(id, three_point, name, help, paper, options, P2P_METHOD_EXACT, "topk:k=1%", MAP(map, p2pi_down_model),  \
             P2PI_NEEDS_CONTRACTIVE)

P2PI_ROW(lag, three_point, "lag", "LAG: a worker sends only if its gradient has changed enough; exact",
         "arXiv:2202.00998", lazy_options, P2P_METHOD_EXACT, "identity", MAP(LAG, p2pi_down_model));
P2PI_ROW(ef21_bc, three_point, "ef21-bc", "ef21 in both directions; exact", "arXiv:2110.03294", both_ways_options,
         P2P_METHOD_EXACT, "topk:k=1%", MAP(EF21, p2pi_down_ef21),
         P2PI_NEEDS(P2P_COMPRESSOR_CONTRACTIVE, "contractive"));
ROW(clag, "clag", "CLAG: lag with compressed differences; exact", "arXiv:2202.00998", lazy_options, CLAG);
ROW(threepc_v1, "3pcv1", "compresses the difference from the previous gradient, which is also sent; exact",
    "arXiv:2202.00998", step_options, V1);
ROW(threepc_v2, "3pcv2", "an unbiased correction, followed by a contractive correction; exact", "arXiv:2202.00998",
    v2_options, V2);
ROW(threepc_v3, "3pcv3", "lag, followed by a compressed correction; exact", "arXiv:2202.00998", lazy_options, V3);
ROW(threepc_v4, "3pcv4", "ef21 with two corrections per round; exact", "arXiv:2202.00998", step_options, V4);
ROW(threepc_v5, "3pcv5", "marina with a contractive compressor; exact", "arXiv:2202.00998", v5_options, V5);
P2PI_ROW(adacgd, three_point, "adacgd", "AdaCGD: clag with the coarsest compressor that is accurate enough; exact",
         "arXiv:2211.00188", adaptive_options, P2P_METHOD_EXACT, "topk:k=50%", MAP(ADAPTIVE, p2pi_down_model),
         P2PI_NEEDS_CONTRACTIVE);
