/* The data option `reference`, as in reference=smoker=no/ward=B. */
#ifndef P2PI_REFERENCE_LEVELS_H
#define P2PI_REFERENCE_LEVELS_H

#include "core/base/arena.h"

#include <p2popt/schema.h>

/**
 * Find the levels that the option names.
 *
 * @param out an index into the levels for each column of the schema, 0 by default, in the arena. NULL: the option is
 *            "".
 * @return P2P_OK; P2P_EINVAL: there is no such column of text, or no such level; P2P_ENOMEM.
 */
p2p_status p2pi_reference_levels(const size_t **out, const char *option, const p2p_schema *schema, p2pi_arena *arena);

#endif
