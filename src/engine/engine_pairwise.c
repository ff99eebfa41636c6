/* P2P_PAIRWISE: two nodes move towards each other by the same amount, so the sum over the swarm does not change. */
#include "engine/engine_state.h"

#include "base/fail.h"

#include <p2popt/unstable/compressor_frames.h>

static p2p_status
read_vector(p2pi_engine *self, const uint8_t *bytes, size_t len)
{
    const p2pi_transfer *t = p2pi_first_part(self)->collectives->transfers;
    const p2p_env env = p2pi_transfer_env(t, t->group->rank, 0);

    return p2p_compressor_decode(t->compressor, &env, bytes, len, self->exchanged);
}

static p2p_status
write_vector(p2pi_engine *self, p2p_vec v, uint8_t *out, size_t *len)
{
    p2pi_part *part = p2pi_first_part(self);
    const p2pi_transfer *t = part->collectives->transfers;
    const p2p_env env = p2pi_transfer_env(t, t->group->rank, 0);
    const p2p_status st = p2p_compressor_encode(t->compressor, p2p_view_of(v), &env, out, t->bound, len);

    if (st != P2P_OK)
        return p2pi_diverged_if_refused(st);
    part->comm.hop.counts.bits += 8 * *len;
    part->comm.hop.counts.bits_nominal += p2p_compressor_nominal_bits(t->compressor, out, *len);
    return P2P_OK;
}

p2p_status
p2pi_engine_pair_reply(p2pi_engine *self, double fraction, const uint8_t *bytes, size_t size, uint8_t *out,
                       size_t *len)
{
    const p2p_vec d = self->exchanged;
    const p2p_status st = read_vector(self, bytes, size);

    if (st != P2P_OK)
        return st;
    p2p_vec_combine(d, fraction, p2p_view_of(d), -fraction, p2p_view_of(self->x));
    if (write_vector(self, d, out, len) != P2P_OK)
        return p2pi_fail_context(P2P_EPROTO, "the distance to its vector is too large");
    p2p_vec_axpy(self->x, 1, p2p_view_of(d));
    return P2P_OK;
}

p2p_status
p2pi_engine_pair_finish(p2pi_engine *self, const uint8_t *bytes, size_t size)
{
    const p2p_status st = read_vector(self, bytes, size);

    if (st == P2P_OK)
        p2p_vec_axpy(self->x, -1, p2p_view_of(self->exchanged));
    return st;
}

p2p_status
p2pi_engine_pair_request(p2pi_engine *self, uint8_t *out, size_t *len)
{
    return p2pi_engine_explain(self, write_vector(self, self->x, out, len));
}

double
p2pi_engine_pair_distance(const p2pi_engine *self)
{
    const double norm = p2p_vec_norm2(p2p_view_of(self->x));

    return norm > 0 ? p2p_vec_norm2(p2p_view_of(self->exchanged)) / norm : 0;
}
