/* Encodes and validates a site's column statistics (its "profile") for the wire. profile_bytes.h gives the format. */
#include "tables/data/profile_bytes.h"

#include "tables/data/table/cells.h"
#include "tables/data/table/levels.h"

#include <float.h>
#include <math.h>
#include <sys/param.h>

enum { COLUMN_BYTES = 43 /* minimum */ };
enum { NUMBERS, TEXT, WITH_UNIT }; /* kinds of column */
enum { MEAN_BYTES = 20 };
/* Further means are not sent, so that a profile with P2PI_SIZES_MAX sizes fits into one message. */
enum { MEANS_MAX = 1 << 16 };

/* Squares that overflow are an error only if the scaling needs them. */
static void
write_column(p2pi_writer *w, const p2pi_column_profile *c, p2p_scale scale)
{
    if (c->name != NULL)
        p2pi_write_bytes(w, c->name, strlen(c->name) + 1);
    p2pi_write_uint(w, c->unit != NULL ? WITH_UNIT : c->level_count > 0, 1);
    if (c->unit != NULL)
        p2pi_write_bytes(w, c->unit, strlen(c->unit) + 1);
    p2pi_write_uint(w, c->tally_count, 2);
    for (const p2pi_tally *t = c->tallies; t != NULL && t < c->tallies + c->tally_count; t++) {
        p2pi_write_bytes(w, t->word, strlen(t->word) + 1);
        p2pi_write_uint(w, t->rows, 4);
        p2pi_write_uint(w, t->among, 4);
    }
    p2pi_write_uint(w, c->count, 8);
    p2pi_write_double(w, c->mean);
    p2pi_write_double(w, scale == P2P_SCALE_STANDARD ? c->squares : fmin(c->squares, DBL_MAX));
    p2pi_write_double(w, fmin(c->within, DBL_MAX));
    p2pi_write_double(w, fmin(c->spreads, DBL_MAX));
    if (scale == P2P_SCALE_RANGE) {
        p2pi_write_double(w, c->low);
        p2pi_write_double(w, c->high);
    }
}

static void
write_sizes(p2pi_writer *w, const p2pi_column_sizes *sizes)
{
    p2pi_write_uint(w, sizes->count, 4);
    for (size_t k = 0; k < sizes->count; k++) {
        p2pi_write_uint(w, (uint64_t)(sizes->of[k].of_values - INT8_MIN), 1);
        p2pi_write_uint(w, (uint64_t)(sizes->of[k].of_rows - INT8_MIN), 1);
    }
    p2pi_write_uint(w, MIN(sizes->mean_count, MEANS_MAX), 4);
    for (size_t i = 0; i < MIN(sizes->mean_count, MEANS_MAX); i++) {
        p2pi_write_uint(w, sizes->means[i].feature, 4);
        p2pi_write_double(w, sizes->means[i].mean);
        p2pi_write_double(w, sizes->means[i].variance);
    }
}

/* A sum may have overflowed. */
static void
write_clamped(p2pi_writer *w, double sum)
{
    p2pi_write_double(w, fmax(-DBL_MAX, fmin(sum, DBL_MAX)));
}

static void
write_weighted(p2pi_writer *w, const p2pi_weighted_sums *sums)
{
    write_clamped(w, sums->weight);
    write_clamped(w, sums->values);
    write_clamped(w, sums->squares);
}

static void
write_fit(p2pi_writer *w, const p2pi_profile *profile)
{
    p2pi_write_uint(w, profile->fit.has_measured_label, 1);
    p2pi_write_uint(w, profile->fit.has_own_level, 1);
    write_clamped(w, profile->fit.sites);
    write_clamped(w, profile->fit.freedom);
    write_clamped(w, profile->fit.residuals);
    write_clamped(w, profile->fit.label_squares);
    for (const p2pi_column_profile *c = profile->columns; c < profile->columns + profile->count; c++) {
        p2pi_write_uint(w, c->fit.is_confirmed, 1);
        if (c->count == 0 && c->level_count != 2)
            continue;
        write_clamped(w, c->fit.magnitudes);
        write_weighted(w, &c->fit.sizes);
        write_weighted(w, &c->fit.slopes);
        write_weighted(w, &c->fit.strengths);
    }
}

void
p2pi_profile_write(p2pi_writer *w, const p2pi_profile *profile)
{
    p2pi_write_uint(w, profile->rows, 8);
    p2pi_write_uint(w, profile->incomplete, 4);
    p2pi_write_uint(w, profile->width, 4);
    p2pi_write_uint(w, profile->scale, 1);
    p2pi_write_uint(w, profile->missing, 1);
    p2pi_write_uint(w, profile->columns[0].name != NULL, 1);
    p2pi_write_uint(w, profile->classes.count, 2);
    for (size_t i = 0; i < profile->classes.count; i++)
        p2pi_write_double(w, profile->classes.values[i]);
    p2pi_write_uint(w, profile->count, 4);
    for (size_t i = 0; i < profile->count; i++)
        write_column(w, &profile->columns[i], i > 0 ? profile->scale : P2P_SCALE_NONE);
    p2pi_write_uint(w, profile->options, 4);
    if (profile->width > 0)
        write_sizes(w, &profile->sizes);
    else if (profile->fit.is_known)
        write_fit(w, profile);
}

/* ---- reading: an invalid value makes the reader fail */

static uint64_t
read_count(p2pi_reader *r, size_t width, uint64_t most)
{
    const uint64_t count = p2pi_read_uint(r, width);

    r->failed |= count > most;
    return r->failed ? 0 : count;
}

static double
read_finite(p2pi_reader *r)
{
    const double value = p2pi_read_double(r);

    r->failed |= !isfinite(value);
    return value;
}

/* A word is valid only if it could have been read from a data file. */
static const char *
read_word(p2pi_reader *r)
{
    const char *text = (const char *)p2pi_read_bytes(r, strnlen((const char *)r->at, p2pi_reader_left(r)) + 1);
    char word[P2PI_WORD];

    r->failed |= text == NULL || !p2pi_word_copy(word, text) || strcmp(word, text) != 0;
    return r->failed ? "" : text;
}

static void
read_tallies(p2pi_reader *r, p2pi_column_profile *c, uint64_t rows, p2pi_arena *arena)
{
    const uint64_t kind = read_count(r, 1, WITH_UNIT);

    c->unit = kind == WITH_UNIT ? read_word(r) : NULL;
    c->tally_count = (size_t)read_count(r, 2, P2PI_LEVELS_MAX);
    r->failed |= (c->tallies = p2pi_arena_array(arena, c->tally_count, sizeof *c->tallies)) == NULL;
    for (size_t i = 0; i < c->tally_count && !r->failed; i++) {
        p2pi_tally *t = &c->tallies[i];

        t->word = read_word(r);
        t->rows = read_count(r, 4, rows);
        t->among = read_count(r, 4, rows);
        r->failed |= t->rows == 0 || t->rows > t->among || (i > 0 && p2pi_tally_order(t - 1, t) >= 0);
    }
    if (kind == TEXT && !r->failed)
        r->failed |= p2pi_profile_set_levels(c, arena) != P2P_OK;
}

static void
read_numbers(p2pi_reader *r, p2pi_column_profile *c, uint64_t rows, p2p_scale scale)
{
    c->count = read_count(r, 8, c->level_count > 0 ? 0 : rows);
    c->mean = read_finite(r);
    c->squares = read_finite(r);
    c->within = read_finite(r);
    c->spreads = read_finite(r);
    if (scale == P2P_SCALE_RANGE) {
        c->low = read_finite(r);
        c->high = read_finite(r);
    }
    const bool has_negative_sum = c->squares < 0 || c->within < 0;
    r->failed |= has_negative_sum || (c->count == 0 && c->tally_count > c->level_count) || c->low > c->high;
}

static void
read_classes(p2pi_reader *r, p2pi_class_list *out)
{
    const size_t count = (size_t)read_count(r, 2, P2PI_CLASSES_MAX);

    for (size_t i = 0; i < count; i++)
        p2pi_class_list_add(out, &(double){ read_finite(r) }, 1);
    r->failed |= out->count != count;
}

static void
read_means(p2pi_reader *r, p2pi_column_sizes *sizes, p2pi_arena *arena)
{
    sizes->mean_count = (size_t)read_count(r, 4, MIN(MEANS_MAX, p2pi_reader_left(r) / MEAN_BYTES));
    r->failed |= (sizes->means = p2pi_arena_array(arena, sizes->mean_count, sizeof *sizes->means)) == NULL;
    for (size_t i = 0; i < sizes->mean_count && !r->failed; i++) {
        p2pi_column_mean *m = &sizes->means[i];

        m->feature = (size_t)p2pi_read_uint(r, 4);
        m->mean = p2pi_read_double(r);
        m->variance = p2pi_read_double(r);
        r->failed |= m->feature >= sizes->count || (i > 0 && m->feature <= sizes->means[i - 1].feature);
        r->failed |= !isfinite(m->mean) || !isfinite(m->variance) || m->variance < 0;
    }
}

static void
read_sizes(p2pi_reader *r, p2pi_profile *out, p2pi_arena *arena)
{
    p2pi_column_sizes *sizes = &out->sizes;

    sizes->count = (size_t)read_count(r, 4, MIN(out->width, p2pi_reader_left(r) / 2));
    r->failed |= (sizes->of = p2pi_arena_array(arena, sizes->count, sizeof *sizes->of)) == NULL;
    for (size_t k = 0; k < sizes->count && !r->failed; k++) {
        sizes->of[k].of_values = (int8_t)((int)p2pi_read_uint(r, 1) + INT8_MIN);
        sizes->of[k].of_rows = (int8_t)((int)p2pi_read_uint(r, 1) + INT8_MIN);
    }
    read_means(r, sizes, arena);
}

static double
read_sum(p2pi_reader *r)
{
    const double sum = read_finite(r);

    r->failed |= sum < 0;
    return sum;
}

static void
read_weighted(p2pi_reader *r, p2pi_weighted_sums *out)
{
    out->weight = read_sum(r);
    out->values = read_finite(r);
    out->squares = read_sum(r);
}

static void
read_fit(p2pi_reader *r, p2pi_profile *out)
{
    out->fit.is_known = true;
    out->fit.has_measured_label = read_count(r, 1, 1) != 0;
    out->fit.has_own_level = read_count(r, 1, 1) != 0;
    out->fit.sites = read_sum(r);
    out->fit.freedom = read_sum(r);
    out->fit.residuals = read_sum(r);
    out->fit.label_squares = read_sum(r);
    for (p2pi_column_profile *c = out->columns; c < out->columns + out->count && !r->failed; c++) {
        c->fit.is_confirmed = read_count(r, 1, 1) != 0;
        if (c->count == 0 && c->level_count != 2)
            continue;
        c->fit.magnitudes = read_sum(r);
        read_weighted(r, &c->fit.sizes);
        read_weighted(r, &c->fit.slopes);
        read_weighted(r, &c->fit.strengths);
    }
}

p2p_status
p2pi_profile_read(p2pi_profile *out, const uint8_t *bytes, size_t len, p2pi_arena *arena)
{
    p2pi_reader r = p2pi_reader_of(bytes, len);
    bool named;

    *out = (p2pi_profile){ .rows = read_count(&r, 8, SIZE_MAX) };
    out->incomplete = p2pi_read_uint(&r, 4);
    out->width = (size_t)read_count(&r, 4, INT32_MAX);
    out->scale = (p2p_scale)read_count(&r, 1, P2P_SCALE_RANGE);
    out->missing = (p2p_missing)read_count(&r, 1, P2P_MISSING_DROP);
    named = read_count(&r, 1, 1) != 0;
    read_classes(&r, &out->classes);
    out->count = (size_t)read_count(&r, 4, len / COLUMN_BYTES);
    r.failed |= out->rows == 0 || out->count == 0 || (out->count > 1 ? out->width > 0 : named);
    r.failed |= (out->columns = p2pi_arena_array(arena, out->count, sizeof *out->columns)) == NULL;
    for (size_t i = 0; i < out->count && !r.failed; i++) {
        out->columns[i].name = named ? read_word(&r) : NULL;
        read_tallies(&r, &out->columns[i], out->rows, arena);
        read_numbers(&r, &out->columns[i], out->rows, i > 0 ? out->scale : P2P_SCALE_NONE);
    }
    r.failed = r.failed || p2pi_profile_index_names(out, arena) != P2P_OK;
    out->options = (uint32_t)p2pi_read_uint(&r, 4);
    if (out->width > 0)
        read_sizes(&r, out, arena);
    else if (!r.failed && p2pi_reader_left(&r) > 0)
        read_fit(&r, out);
    if (p2pi_arena_status(arena) == P2P_OK && (r.failed || p2pi_reader_left(&r) > 0))
        return p2p_fail(P2P_EPROTO, "column statistics: invalid at byte %zu of %zu", len - p2pi_reader_left(&r), len);
    return p2pi_arena_status(arena);
}
