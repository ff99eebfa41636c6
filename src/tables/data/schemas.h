/* Checks and copies of a schema. */
#ifndef P2PI_SCHEMAS_H
#define P2PI_SCHEMAS_H

#include "core/base/arena.h"

#include <p2popt/schema.h>

/** Take the schema of a program, up to its size. P2P_EINVAL names the wrong member. */
p2p_status p2pi_schema_take(p2p_schema *out, const p2p_schema *given);

/** Replace the columns and the classes by copies in the arena. P2P_ENOMEM. */
p2p_status p2pi_schema_keep(p2p_schema *self, p2pi_arena *arena);

#endif
