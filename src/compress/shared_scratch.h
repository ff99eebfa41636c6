/* Work memory for compressors that never run at the same time. A model with many shapes then needs that of one layer. */
#ifndef P2PI_SHARED_SCRATCH_H
#define P2PI_SHARED_SCRATCH_H

#include "compress/compress_draws.h"
#include "compress/compressor_table.h"

/** Set all members to 0 first. The owner destroys `arena` after the compressors. */
typedef struct {
    p2pi_arena *arena;
    size_t entries; /* of each array */
    void *clean, *value;
    uint32_t *index, *symbol;
    struct p2pi_swap *swaps;
} p2pi_shared_scratch;

/** Let the long pipelines of a new codec use this memory. Their own pages are then never written. P2P_ENOMEM. */
p2p_status p2pi_shared_scratch_lend(p2pi_shared_scratch *self, const p2pi_codec *c);

#endif
