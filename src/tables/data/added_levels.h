/*
 * Lists of the levels and classes that a pooled profile lacks, by which the columns of a continuous swarm grow. Each
 * item is the index of a column (4 bytes; 0 is the label) and a NUL-terminated word. A class of numeric labels is
 * written as an integer. Lists can be concatenated.
 */
#ifndef P2PI_ADDED_LEVELS_H
#define P2PI_ADDED_LEVELS_H

#include "core/base/cursor.h"
#include "core/base/span.h"
#include "tables/data/profile.h"

/** Write the list of a site, whose profile has passed p2pi_profile_compare with `pooled`. */
void p2pi_added_levels_write(p2pi_writer *w, const p2pi_profile *pooled, const p2pi_profile *site);

/** Returns true if untrusted bytes are a list. */
bool p2pi_added_levels_are_valid(p2pi_span list);

/**
 * Copy a profile, and add the items of a valid list to it, without rows. Of two spellings, the first one stays.
 *
 * @param out    points into `pooled`, the list and the arena.
 * @param digest identifies the resulting levels and classes. It is 0 if none were added.
 * @return P2P_OK; P2P_EREFUSED: a column would have too many levels, or has none; P2P_ENOMEM.
 */
p2p_status p2pi_added_levels_apply(p2pi_profile *out, uint32_t *digest, const p2pi_profile *pooled, p2pi_span list,
                                   p2pi_arena *arena);

#endif
