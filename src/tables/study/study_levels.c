/* Names are NUL-terminated, and an empty name ends each column. Four bytes are packed into each entry of the sum. */
#include "tables/study/study_levels.h"

#include "core/base/text.h"
#include "tables/data/table/table_rows.h"

#include <math.h>
#include <stdlib.h>

enum { ENTRY_BYTES = 4, ALL_BYTES_MAX = 1 << 20 };

static bool
is_pooled(const p2p_study *self, size_t column)
{
    return self->plan->columns[column].kind == P2PI_DECLARED_POOLED;
}

/* Add the bytes of this site to the entries from byte `at` on, unless they are NULL. Returns their end. */
static size_t
write_names(const p2p_study *self, double *entries, size_t at)
{
    for (size_t i = 0; i < self->plan->column_count; at += (size_t)is_pooled(self, i++))
        for (size_t k = 0; k < self->site->levels[i].count && is_pooled(self, i); k++, at++)
            for (const char *c = self->site->levels[i].names[k]; *c != '\0'; c++, at++)
                if (entries != NULL)
                    entries[at / ENTRY_BYTES] += (uint32_t)(unsigned char)*c << 8 * (at % ENTRY_BYTES);
    return at;
}

static size_t
bytes_before(const p2p_study *self, size_t rank)
{
    size_t bytes = 0;

    while (rank-- > 0)
        bytes += self->level_bytes[rank];
    return bytes;
}

size_t
p2pi_levels_count_sizes(const p2p_study *self)
{
    return write_names(self, NULL, 0) > 0 ? self->setup.sites : 0;
}

p2p_status
p2pi_levels_fill_sizes(p2p_study *self, double *share)
{
    share[self->setup.rank] = (double)write_names(self, NULL, 0);
    return P2P_OK;
}

p2p_status
p2pi_levels_use_sizes(p2p_study *self, const double *sums)
{
    for (size_t rank = 0; rank < self->setup.sites; rank++)
        self->level_bytes[rank] = (size_t)fmin(fmax(sums[rank], 0), ALL_BYTES_MAX + 1);
    if (bytes_before(self, self->setup.sites) > ALL_BYTES_MAX)
        return p2p_fail(P2P_EPROTO, "the names of the levels are too long: expected at most %d bytes", ALL_BYTES_MAX);
    if (self->level_bytes[self->setup.rank] != write_names(self, NULL, 0))
        return p2p_fail(P2P_EPROTO, "the sum lists different levels for this site than its data set has");
    return P2P_OK;
}

/* There is always an entry, so that the use follows. */
size_t
p2pi_levels_count_names(const p2p_study *self)
{
    return bytes_before(self, self->setup.sites) / ENTRY_BYTES + 1;
}

p2p_status
p2pi_levels_fill_names(p2p_study *self, double *share)
{
    write_names(self, share, bytes_before(self, self->setup.rank));
    return P2P_OK;
}

static int
by_name(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Take the next column of each site. The bytes end with a NUL at `end`. */
static p2p_status
unite(p2p_study *self, const char **next, const char *end, p2pi_level_names *out, bool *differs)
{
    const char **names = p2pi_arena_array(self->arena, P2PI_LEVELS_MAX, sizeof *names);
    size_t count = 0, total = 0;

    if (names == NULL)
        return P2P_ENOMEM;
    for (const char **at = next; at < next + self->setup.sites; *at += *at < end, at++)
        for (; **at != '\0'; *at += strlen(*at) + (*at + strlen(*at) < end), total++) {
            if (p2pi_level_index(names, count, *at) != P2PI_NO_INDEX)
                continue;
            if (count == P2PI_LEVELS_MAX || !p2pi_text_is_printable(*at))
                return p2p_fail(P2P_EPROTO, "expected at most %d printable levels at all sites", P2PI_LEVELS_MAX);
            names[count++] = *at;
        }
    qsort(names, count, sizeof *names, by_name);
    *out = (p2pi_level_names){ .count = count, .names = names };
    *differs = total < count * self->setup.sites;
    return P2P_OK;
}

p2p_status
p2pi_levels_use_names(p2p_study *self, const double *sums)
{
    const size_t len = bytes_before(self, self->setup.sites);
    unsigned char *bytes = p2pi_arena_take(self->arena, len + 1);
    const char **next = p2pi_arena_array(self->arena, self->setup.sites, sizeof *next);
    p2pi_level_names *levels = p2pi_arena_array(self->arena, self->plan->column_count, sizeof *levels);

    P2P_TRY(p2pi_arena_status(self->arena));
    for (size_t at = 0; at < len; at++)
        bytes[at] =
            (unsigned char)((uint32_t)fmin(fmax(sums[at / ENTRY_BYTES], 0), UINT32_MAX) >> 8 * (at % ENTRY_BYTES));
    for (size_t rank = 0; rank < self->setup.sites; rank++)
        next[rank] = (const char *)bytes + bytes_before(self, rank);
    for (size_t i = 0; i < self->plan->column_count; i++)
        if (is_pooled(self, i))
            P2P_TRY(unite(self, next, (const char *)bytes + len, &levels[i], &self->differs[i]));
        else if (self->plan->columns[i].kind == P2PI_DECLARED_SITE)
            levels[i] = (p2pi_level_names){ .count = self->setup.sites, .names = self->setup.names };
    return p2pi_study_site_pool(self->site, levels);
}
