/* The first pass over a data file, which collects its profile and the information needed to partition it. */
#ifndef P2PI_SCAN_H
#define P2PI_SCAN_H

#include "tables/data/codes.h"
#include "tables/data/origin.h"
#include "tables/data/profile.h"
#include "tables/data/row_checksum.h"
#include "tables/data/site_fit.h"
#include "tables/data/table/table_rows.h"

/**
 * A *mark* is a checksum of the first n rows, for each n with at most P2PI_MARK_BITS significant bits. A file therefore
 * has its last mark within its last 3 %, and shares all its marks with any file that continues it.
 */
enum { P2PI_MARK_BITS = 6, P2PI_MARKS_MAX = 32 << (P2PI_MARK_BITS - 1) };

typedef struct {
    size_t count;
    uint32_t of[P2PI_MARKS_MAX];
} p2pi_row_marks;

typedef struct p2pi_scan {
    p2pi_origin origin;
    p2pi_table table; /* zeroed for a non-tabular format */
    p2pi_guesses guesses;
    p2pi_identifiers identifiers;
    p2pi_arena *arena;
    p2pi_profile profile;
    p2pi_codes *codes; /* of the columns of the profile */
    uint64_t digest;   /* of the rows and of the options that change them. It is independent of the format */
    p2pi_row_checksum checksum;
    p2pi_row_marks marks;
    uint32_t salt;      /* of the checksum; the owner of the scan may set it */
    bool is_site;       /* the file is a site's own */
    bool is_unfinished; /* its last line has no end, and was ignored (p2pi_input.may_grow) */
    p2pi_site_fit *fit; /* only of such a file; NULL: none */
    size_t rows, entries;
    p2pi_column_sums sums; /* zeroed for a tabular format */

    /* one for each row */
    double *labels;   /* as in the records */
    uint32_t *counts; /* entries */
    uint32_t *sites;  /* index into site_names; NULL if there is no partitioning column */
    size_t label_capacity, count_capacity, site_capacity;

    size_t site_count;
    const char **site_names; /* numbers in ascending order, then words in the order of strcmp */
} p2pi_scan;

/** Fails with P2P_EINVAL if the shard spec names a column but the format has no columns. */
p2p_status p2pi_scan_check(const p2pi_origin *origin, const char *site);

/**
 * Read a file once. It stays open for p2pi_scan_read.
 *
 * @param path         as for p2p_data_read.
 * @param site, schema as for p2pi_table_open.
 */
p2p_status p2pi_scan_new(p2pi_scan **out, const char *path, const char *site, const p2p_schema *schema);
/** The same for columns in memory. `spec` is "csv:OPTIONS:NAME", with a name for the messages. */
p2p_status p2pi_scan_of_frame(p2pi_scan **out, const char *spec, const struct p2p_frame *frame,
                              const p2p_schema *schema);

typedef struct {
    const char *name;                                 /* of the site */
    const char *columns;                              /* the site's `columns` setting (borrowed), or NULL */
    char culprit[sizeof((p2pi_guesses *)0)->culprit]; /* is set after an error, as in p2pi_guesses */
    bool may_grow;                                    /* as in p2pi_input */
} p2pi_table_owner;

/** Like p2pi_scan_new, for a site's local file. */
p2p_status p2pi_scan_of_site(p2pi_scan **out, const char *path, p2pi_table_owner *owner);
void p2pi_scan_destroy(p2pi_scan **self);

/** Returns the numbers of the first rows with this level in column i of the profile, as in "row 7, 12". */
p2p_text p2pi_scan_rows_of_level(p2pi_scan *self, size_t i, const char *level);

/** Returns class k of the label as text. */
p2p_text p2pi_scan_class(const p2pi_scan *self, size_t k);

/** Get the checksum of the first rows. Unless these are all, the file is read again. Errors of p2pi_scan_read. */
p2p_status p2pi_scan_checksum(p2pi_scan *self, size_t rows, uint32_t *out);

/** Visit all rows again. */
p2p_status p2pi_scan_read(p2pi_scan *self, p2pi_visit_row *visit, void *user);

static inline bool
p2pi_scan_is_table(const p2pi_scan *self)
{
    return self->table.format != NULL;
}

/** The levels of column i of the profile. */
static inline const p2pi_levels *
p2pi_scan_levels(const p2pi_scan *self, size_t i)
{
    static const p2pi_levels none;
    const size_t k = p2pi_scan_is_table(self) ? self->table.roles.used[i] : P2PI_NO_COLUMN;

    return k != P2PI_NO_COLUMN ? &self->table.levels[k] : &none;
}

/** Returns true if a 0 in column i of the profile can become another number. It then counts as an entry. */
static inline bool
p2pi_scan_keeps_zero(const p2pi_scan *self, size_t i)
{
    return self->profile.scale != P2P_SCALE_NONE || self->table.for_schema || p2pi_scan_levels(self, i)->count > 0;
}

#endif
