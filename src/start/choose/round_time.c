/* Estimates transmission times, which on slow links can exceed both the timeouts and the cost of many gradients. */
#include "start/choose/round_time.h"

#include "core/transport/traffic.h"
#include "core/wire/short_header.h"

#include <math.h>
#include <p2popt/compressor.h>

enum {
    GRADIENT_OPERATIONS = 4, /* for each entry of a row: two products with the matrix */
    ENTRY_OPERATIONS = 10,   /* to encode or decode an entry, and to mix it; an estimate */
    SAMPLE_ENTRIES = 65536   /* a longer vector has the same bytes for each entry */
};

static const double operations_per_second = 1e9; /* of one core; an estimate */

/* Returns the compressed bytes per entry, or the uncompressed size if the compressor has no nominal size. */
static double
entry_bytes(const p2pi_situation *is, const char *spec)
{
    const p2p_vector_shape shape = { (size_t)fmin(is->dim, SAMPLE_ENTRIES), is->entry < 8 ? P2P_F32 : P2P_F64, 1 };
    p2p_compressor *compressor;
    double bits = NAN;

    if (p2p_compressor_new(&compressor, spec, &shape) == P2P_OK)
        bits = p2p_compressor_constants_of(compressor)->bits_nominal;
    p2p_compressor_destroy(&compressor);
    return bits > 0 ? bits / 8 / (double)shape.dim : is->entry;
}

/* Returns the time to send a vector to all neighbours. `bandwidth` limits each link, and `line` their total rate. */
static double
message_seconds(const p2pi_situation *is, size_t neighbours, const char *compressor)
{
    const size_t payload = (size_t)ceil(is->dim * entry_bytes(is, compressor));
    const size_t header = payload <= P2PI_SHORT_PAYLOAD_MAX ? P2PI_SHORT_HEADER_USUAL : P2PI_HEADER_BYTES;
    const double bytes = (double)p2pi_line_bytes(header + payload, is->is_encrypted);

    if (neighbours == 0)
        return 0;
    return is->links.latency + fmax(bytes / is->links.bandwidth, (double)neighbours * bytes / is->links.line);
}

/*
 * Estimate the duration of a round: the slowest node's gradients and coding, plus sending one vector to each
 * neighbour.
 */
double
p2pi_round_seconds(const p2pi_situation *is, size_t neighbours, const char *compressor, unsigned local_steps)
{
    const double gradient = GRADIENT_OPERATIONS * is->samples * is->row_entries / operations_per_second;
    const double coding = ENTRY_OPERATIONS * (double)(neighbours + 1) * is->dim / operations_per_second;
    const double computing = local_steps * (gradient + is->links.compute) + coding;

    return computing * fmax(1, is->links.slow) + message_seconds(is, neighbours, compressor);
}
