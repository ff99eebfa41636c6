/* A category with very few rows at a site (categories.h) can identify a person, so its sums must not leave that site. */
#ifndef P2PI_RARE_LEVELS_H
#define P2PI_RARE_LEVELS_H

#include "data/scan.h"
#include "data/table/cells.h"

/** The limit of a site for its categories. */
typedef struct {
    size_t rows; /* minimum, unless a category has none. 1: no limit */
    const char
        *allowed; /* exempt columns with '/' between them: names, numbers from 1, "label", "header". NULL: none */
} p2pi_level_limit;

typedef struct {
    p2pi_title column; /* as the list of allowed columns names it; "": no level is rare */
    char level[80];    /* one of the rare categories, as p2pi_category_mention writes it */
    int is_header;     /* instead of a level, the names of the columns look like a row */
    int is_missing;    /* the category is that of the missing values */
} p2pi_rare_level;

/** Returns 1 if the limit applies to this column of the grid of a table. */
int p2pi_level_limit_covers(p2pi_level_limit limit, const p2pi_scan *scan, size_t column);
/** Returns 1 if the limit applies to column i of the profile. */
int p2pi_level_limit_applies(p2pi_level_limit limit, const p2pi_scan *scan, size_t i);

/** Find a category below the limit. Call this before the second pass. */
void p2pi_rare_level_find(p2pi_rare_level *out, const p2pi_scan *scan, p2pi_level_limit limit);

/** Returns P2P_EREFUSED. The message has the column and the remedy, but not the level, so other sites may read it. */
p2p_status p2pi_rare_level_refuse(const p2pi_rare_level *self, p2pi_level_limit limit);

/** Remove the tallies of codes below the limit. They serve only warnings. */
void p2pi_rare_codes_forget(p2pi_profile *profile, p2pi_level_limit limit);

#endif
