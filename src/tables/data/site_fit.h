/*
 * Regresses a site's label on its numeric and two-level columns by least squares, during a pass over its rows. The slopes become
 * part of its profile, so that contradictions.h can compare the sites before the first round.
 */
#ifndef P2PI_SITE_FIT_H
#define P2PI_SITE_FIT_H

#include "tables/data/profile.h"
#include "tables/data/table/table_rows.h"

/** Wider tables are not fitted, because the cost per row is quadratic and would exceed that of parsing. */
enum { P2PI_FIT_FEATURES_MAX = 100 };

typedef struct p2pi_site_fit p2pi_site_fit;

/** Sets *out to NULL if the table is too wide. The table is borrowed. P2P_ENOMEM. */
p2p_status p2pi_site_fit_new(p2pi_site_fit **out, const p2pi_table *table, p2pi_arena *arena);

/** Add a row of the table. self may be NULL. */
void p2pi_site_fit_add(p2pi_site_fit *self, const p2pi_record *row);

/** Call once, after the last row, to store the fit in the profile of the same rows. self may be NULL. */
void p2pi_site_fit_finish(p2pi_site_fit *self, p2pi_profile *profile);

/** Returns true if the first of two levels counts as 1 in the fit, whatever the case in which a site writes them. */
bool p2pi_site_fit_is_event(const char *label, const char *other);

#endif
