/* Encodes and validates the point from which gossip-lbfgs restarts (restart_point.h). */
#include "core/lbfgs/restart_point.h"

#include "core/problem/limits.h"

#include <float.h>
#include <math.h>

enum { TRIPS_BYTES = 4, RANK_BYTES = 1, DIGEST_BYTES = 4 };

typedef struct {
    double b, start, diagonal;
} point_entry;

size_t
p2pi_restart_point_bytes(const p2pi_shared_model *model)
{
    return TRIPS_BYTES + RANK_BYTES + DIGEST_BYTES + model->b.dim * (2 * sizeof(double) + P2PI_COARSE);
}

size_t
p2pi_restart_point_write(const p2pi_shared_model *model, p2pi_point_history history, uint8_t *first)
{
    uint8_t *out = p2pi_field_put(p2pi_field_put(first, history.trips, TRIPS_BYTES), history.rank, RANK_BYTES);

    out = p2pi_field_put(out, history.digest, DIGEST_BYTES);
    for (size_t k = 0; k < model->b.dim; k++) {
        out = p2pi_field_put_double(out, p2pi_doubles_of(model->b)[k]);
        out = p2pi_field_put_double(out, p2pi_doubles_of(model->start)[k]);
        out = p2pi_field_put_real(out, fmax(p2pi_doubles_of(model->inverse.diagonal)[k], DBL_MIN), P2PI_COARSE);
    }
    return (size_t)(out - first);
}

static point_entry
take_entry(p2pi_field_reader *in)
{
    point_entry entry;

    entry.b = p2pi_field_take_double(in);
    entry.start = p2pi_field_take_double(in);
    entry.diagonal = p2pi_field_take_real(in, P2PI_COARSE);
    return entry;
}

/* A user's function must never see a point that is not finite in its type, or lies outside its bounds. */
static bool
has_valid_entries(const p2pi_shared_model *model, p2pi_field_reader in)
{
    const double largest = model->problem->type == P2P_F32 ? (double)FLT_MAX : DBL_MAX;

    for (size_t k = 0; k < model->b.dim; k++) {
        const p2pi_limits l = p2pi_limits_of(model->problem, k);
        const point_entry e = take_entry(&in);
        const bool is_finite = fabs(e.b) <= largest && fabs(e.start) <= largest;

        if (!is_finite || fmin(e.b, e.start) < l.lower || fmax(e.b, e.start) > l.upper || e.diagonal < DBL_MIN)
            return false;
    }
    return !in.has_failed && in.left == 0;
}

p2p_status
p2pi_restart_point_read(p2pi_shared_model *model, p2pi_point_history *history, bool is_first, p2pi_field_reader in)
{
    const size_t len = in.left;
    const uint32_t trips = (uint32_t)p2pi_field_take(&in, TRIPS_BYTES);
    const uint32_t rank = (uint32_t)p2pi_field_take(&in, RANK_BYTES);
    const uint32_t digest = (uint32_t)p2pi_field_take(&in, DIGEST_BYTES);

    if (rank > P2PI_RANK_MAX || !has_valid_entries(model, in))
        return p2p_fail(P2P_EPROTO, "L-BFGS: a restart point of %zu bytes is invalid", len);
    if (digest != history->digest)
        history->digest = 0;
    if (!is_first && trips <= history->trips)
        return P2P_OK;
    history->trips = trips;
    history->rank = rank;
    for (size_t k = 0; k < model->b.dim; k++) {
        const point_entry e = take_entry(&in);

        p2pi_doubles_of(model->b)[k] = e.b;
        p2pi_doubles_of(model->start)[k] = e.start;
        p2pi_doubles_of(model->inverse.diagonal)[k] = e.diagonal;
    }
    return P2P_OK;
}
