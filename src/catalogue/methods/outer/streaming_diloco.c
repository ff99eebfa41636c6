/*
 * Streaming DiLoCo: a round synchronises one fragment of the model, while the inner steps continue.
 * In round k, the index p selects the entries of fragment k mod fragments.
 *
 *     y_i takes tau - overlap inner steps
 *     v_i = (x - y_i)_p is sent, while y_i takes overlap more steps
 *     the outer optimiser updates x_p along the mean of the v_i
 *     (y_i)_p <- mix (y_i)_p + (1 - mix) x_p
 *
 * The engine computes one gradient while a message is in flight, so a fragment is split into one piece per overlapped
 * step. The state holds x - y rather than y, so that y stays consistent when a node copies x from another node. All
 * state, including the error feedback, changes only on receiving, which lets the application save it while a piece is
 * in flight.
 *
 * Source: Douillard et al., arXiv:2501.18512, Algorithm 2.
 */
#include "core/method/outer/two_levels.h"
#include "core/method/parallel/compose.h"

enum { PIECES_MAX = 256 };

typedef struct {
    p2p_method_options common;
    p2pi_two_levels_options options;
    int64_t fragments, overlap;
    double mix;
    p2pi_two_levels levels;
    size_t pieces; /* of one fragment */
    p2p_vec drift; /* x - y */
    p2p_vec error; /* of a biased compressor, else no data */
    p2p_vec v;     /* scratch for one fragment: v_i, then the mean */
    p2p_collective *mean[PIECES_MAX];
} streaming;

/* ---- fragments; the pieces of all fragments are numbered consecutively */

static size_t
piece_count(const streaming *self)
{
    return (size_t)self->fragments * self->pieces;
}

static size_t
offset_of(const streaming *self, size_t piece)
{
    return (size_t)((uint64_t)self->drift.dim * piece / piece_count(self));
}

static size_t
size_of(const streaming *self, size_t piece, size_t count)
{
    return offset_of(self, piece + count) - offset_of(self, piece);
}

static size_t
first_piece(const streaming *self, const p2p_method_context *m)
{
    return m->round % (size_t)self->fragments * self->pieces;
}

static p2p_vec
fragment_of(const streaming *self, const p2p_method_context *m, p2p_vec whole)
{
    const size_t first = first_piece(self, m);

    return p2pi_slice(whole, offset_of(self, first), size_of(self, first, self->pieces));
}

/* Returns the piece that travels in this pass, counted within its fragment. Negative: none. */
static int64_t
piece_of_pass(const streaming *self, const p2p_method_context *m)
{
    return (int64_t)m->pass - (self->options.tau - self->overlap);
}

static p2p_vec
piece_of(const streaming *self, const p2p_method_context *m, p2p_vec fragment, size_t index)
{
    const size_t first = first_piece(self, m);

    return p2pi_slice(fragment, size_of(self, first, index), size_of(self, first + index, 1));
}

/* ---- a round */

static p2p_status
streaming_send(void *instance, p2p_method_context *m)
{
    const streaming *self = instance;
    const p2p_vec drift = fragment_of(self, m, self->drift), v = p2pi_slice(self->v, 0, drift.dim);
    const int64_t piece = piece_of_pass(self, m);

    if (piece < 0)
        return P2P_OK;
    if (piece == 0)
        p2p_vec_copy(v, p2p_view_of(drift));
    if (piece == 0 && self->error.data != NULL)
        p2p_vec_axpy(v, 1, p2p_view_of(fragment_of(self, m, self->error)));
    return p2p_collective_send(m, self->mean[first_piece(self, m) + (size_t)piece],
                               p2p_view_of(piece_of(self, m, v, (size_t)piece)));
}

static p2p_view
streaming_point(void *instance, p2p_method_context *m)
{
    const streaming *self = instance;

    if (m->pass == self->levels.tau)
        return P2P_NO_VECTOR;
    p2pi_two_levels_draw(&self->levels, m);
    p2p_vec_sub(self->levels.y, p2p_view_of(m->x), p2p_view_of(self->drift));
    return p2p_view_of(self->levels.y);
}

static p2p_status
receive_piece(const streaming *self, p2p_method_context *m, size_t piece)
{
    p2p_collective *mean = self->mean[first_piece(self, m) + piece];
    const p2p_vec v = piece_of(self, m, self->v, piece);

    if (self->error.data != NULL) {
        const p2p_vec error = piece_of(self, m, fragment_of(self, m, self->error), piece);

        P2P_TRY(p2p_collective_own_message(m, mean, error));
        p2p_vec_axpby(error, 1, p2p_view_of(v), -1);
    }
    return p2p_collective_receive(m, mean, v);
}

/* Applies the outer optimiser to this round's fragment, and blends it in: y_p <- mix y_p + (1 - mix) x_p. */
static void
outer_step(streaming *self, p2p_method_context *m)
{
    const p2p_vec x = fragment_of(self, m, m->x), y = fragment_of(self, m, self->levels.y);
    const p2p_layer whole = { .name = "fragment", .rows = x.dim, .cols = 1, .offset = 0, .flags = 0 };
    const uint32_t earlier_updates = m->round / (uint32_t)self->fragments;
    p2pi_optimiser outer = p2pi_optimiser_slice(&self->levels.outer, offset_of(self, first_piece(self, m)), &whole);

    outer.took = earlier_updates;
    p2pi_optimiser_step(&outer, x, p2pi_slice(self->v, 0, x.dim), self->options.outer_step);
    p2p_vec_axpby(y, 1 - self->mix, p2p_view_of(x), self->mix);
}

/* y is computed again, because the node may have copied x while it waited for the messages. */
static void
inner_step(streaming *self, p2p_method_context *m)
{
    p2p_vec_sub(self->levels.y, p2p_view_of(m->x), p2p_view_of(self->drift));
    if (m->pass < self->levels.tau)
        p2pi_optimiser_step(&self->levels.inner, self->levels.y, m->g, m->step);
}

static p2p_status
streaming_receive(void *instance, p2p_method_context *m)
{
    streaming *self = instance;
    const int64_t piece = piece_of_pass(self, m);

    if (piece >= 0)
        P2P_TRY(receive_piece(self, m, (size_t)piece));
    inner_step(self, m);
    if (piece + 1 == (int64_t)self->pieces)
        outer_step(self, m);
    p2p_vec_sub(self->drift, p2p_view_of(m->x), p2p_view_of(self->levels.y));
    return P2P_OK;
}

/* ---- automatic parameters */

static p2p_status
choose_pieces(streaming *self, const p2p_run_info *at)
{
    const size_t most = at->dim < PIECES_MAX ? at->dim : PIECES_MAX;

    self->pieces = self->overlap > 0 ? (size_t)self->overlap : 1;
    if (self->fragments == P2P_AUTO_INT)
        self->fragments = 4 * self->pieces <= most ? 4 : 1;
    if (self->overlap > self->options.tau)
        return p2p_fail(P2P_EINVAL, "method \"%s\": overlap=%lld: expected at most tau=%zu", at->method,
                        (long long)self->overlap, self->levels.tau);
    if (piece_count(self) > most)
        return p2p_fail(P2P_EINVAL,
                        "method \"%s\": fragments=%lld and overlap=%lld give %zu pieces: expected at most %zu",
                        at->method, (long long)self->fragments, (long long)self->overlap, piece_count(self), most);
    return P2P_OK;
}

/* ---- start */

/* Pieces have at most two sizes. Those of one size share their buffers, unless the compressor has a state. */
static p2p_collective *
shared_collective(const streaming *self, const p2p_compressor_constants *c, size_t piece)
{
    for (size_t i = 0; i < piece && !(c->traits & P2P_COMPRESSOR_STATEFUL); i++)
        if (size_of(self, i, 1) == size_of(self, piece, 1))
            return self->mean[i];
    return NULL;
}

static p2p_status
open_pieces(streaming *self, p2p_method_context *m)
{
    p2p_collective_config config = { .route = P2P_ROUTE_ALL_REDUCE, .stream = 1 };
    const p2p_compressor_constants *c;
    bool biased;

    P2P_TRY(p2pi_is_biased(m, NULL, &biased));
    if (biased) {
        P2P_TRY(p2pi_check_feedback(m, m->setting->compressor, false));
        P2P_TRY(p2p_state_vector(m, "e", P2P_STATE_LOCAL, 0, &self->error));
    }
    P2P_TRY(p2p_method_compressor_constants(m, NULL, 0, &c, NULL));
    config.flags = (m->setting->roots == 0 ? P2P_COLLECTIVE_SUMMED | P2P_COLLECTIVE_ONE_MODEL : 0) |
                   (biased ? 0 : P2P_COLLECTIVE_SUM_ONLY);
    for (size_t i = 0; i < piece_count(self); i++) {
        config.dim = size_of(self, i, 1);
        if ((self->mean[i] = shared_collective(self, c, i)) == NULL)
            P2P_TRY(p2p_collective_open(m, &self->mean[i], &config));
    }
    return P2P_OK;
}

/* Without overlap, the fragment travels in one more pass, which has no inner step. */
static p2p_status
streaming_start(void *instance, p2p_method_context *m)
{
    streaming *self = instance;

    P2P_TRY(p2pi_two_levels_start(&self->levels, m, &self->options, NULL));
    P2P_TRY(choose_pieces(self, m->setting));
    if (self->levels.y.data == NULL)
        P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->levels.y));
    P2P_TRY(p2p_state_vector(m, "drift", P2P_STATE_LOCAL, 0, &self->drift));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, m->x.dim / (size_t)self->fragments + 1, &self->v));
    if (self->levels.outer.work.data != NULL)
        return p2p_fail(P2P_ENOTSUP, "method \"%s\": outer=muon requires whole matrices, but fragments split them",
                        m->setting->method);
    p2p_method_set_passes(m, self->levels.tau + (self->overlap == 0));
    return open_pieces(self, m);
}

/* ---- the tables */

static const p2p_stage stages[] = { { NULL, streaming_send, streaming_point, streaming_receive } };
static const p2p_option options[] = {
    P2PI_LEVELS_OPTIONS(streaming, "nesterov", "0.4"),
    P2PI_INT("fragments", "auto", "1", "256", "number of fragments; one is sent per round", streaming, fragments),
    P2PI_INT("overlap", "1", "0", "256", "number of inner steps while a fragment is in transit", streaming, overlap),
    P2PI_REAL("mix", "0.5", "0", "1)", "weight of the local model when a fragment arrives", streaming, mix),
    P2PI_CLIP,
    P2PI_END
};
P2PI_METHOD(streaming_diloco, streaming, levels, "streaming-diloco",
            "Streaming DiLoCo: sends one fragment of the model while the next local steps run", "arXiv:2501.18512",
            options, .start = streaming_start, .compressor = "identity", P2PI_STAGES(stages));
