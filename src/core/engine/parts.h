/* Divides the vectors of an engine into parts (part.h), and starts an instance of the method on each. */
#ifndef P2PI_PARTS_H
#define P2PI_PARTS_H

#include "core/engine/engine_config.h"
#include "core/engine/part.h"

/** From this length on, the automatic parameters of a chunked vector are computed on just two chunks. */
enum { P2PI_LONG_VECTOR = 1 << 22 };

typedef struct {
    p2pi_part **at; /* in the order of sending: the part with the last layers comes first */
    size_t count;
    const char *wrapped; /* the compressor that P2P_COLLECTIVE_SCALED or P2PI_ROTATED has made, or NULL */
    const p2p_problem *whole;
    p2pi_pool *shared_pool;
    size_t threads; /* part i shares its scratch pool with part i - threads */
} p2pi_parts;

/** Start the method on the borrowed x and g. config->pool is required. Call p2pi_parts_clear even after an error. */
p2p_status p2pi_parts_init(p2pi_parts *self, const p2pi_engine_config *config, p2p_vec x, p2p_vec g,
                           p2pi_arena *arena);
void p2pi_parts_clear(p2pi_parts *self);

#endif
