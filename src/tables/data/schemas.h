/* Validates and copies schemas. */
#ifndef P2PI_SCHEMAS_H
#define P2PI_SCHEMAS_H

#include "core/base/arena.h"

#include <p2popt/schema.h>

/** Copy and validate a caller's schema, up to its `size`. On P2P_EINVAL, the message names the invalid member. */
p2p_status p2pi_schema_take(p2p_schema *out, const p2p_schema *given);

/** Replace the columns and the classes by copies in the arena. P2P_ENOMEM. */
p2p_status p2pi_schema_keep(p2p_schema *self, p2pi_arena *arena);

#endif
