/*
 * Compares a site's new rows with its earlier ones (reloaded_rows.h). The main test is that between sites
 * (contradictions.h). Two versions of one file are more alike than two sites, so some changes count here that would
 * only cause a warning there: a column that has lost its values, exchanged columns, and the loss of most rows.
 */
#include "tables/data/reloaded_rows.h"

#include "tables/data/new_rows.h"
#include "tables/data/profile_bytes.h"
#include "tables/data/profile_sum.h"
#include "tables/data/site_comparison.h"

#include <math.h>
#include <stdio.h>

/* The limits are choices. Those on the misfit follow contradictions.c, with a margin for the many pairs of columns. */
static const double GAIN_MIN = 50, REDUCTION_MIN = 10;
static const double SIGNIFICANT = 9, FACTOR_MIN = 1.6;
static const double SHIFT_MAX = 0.5;    /* standard deviations by which a feature's mean counts as unchanged */
static const double CHANCE = 6;         /* the misfit of two columns in their means, spreads and slopes */
static const double GAP_MAX = 100;      /* of one column, so that a constant one has a finite gap */
static const double FACTOR_CERTAIN = 8; /* counts as another unit if there is no regression to judge it */
static const double CORRECTED = 0.5;    /* a correction multiplies the gap to the swarm by at most this */
static const double PERIOD_SPAN = 0.02; /* the relative range of a column of years or of dates such as 20270131 */
enum { ROWS_MIN = 10 };                 /* for a usable spread */
enum { SHRINKAGE_MAX = 4 };             /* factor by which a file may become shorter */
enum { USUAL_PERCENT_MIN = 80 };        /* of the earlier rows. Fewer are a sign of a cut */

/* ---- the record */

static uint32_t
checksum_of(const p2pi_scan *scan)
{
    return p2pi_row_checksum_end(&scan->checksum, scan->salt);
}

/* A restart with the same file must not displace a version. */
static void
write_checksums(p2pi_writer *w, uint32_t newest, const p2pi_earlier_rows *earlier)
{
    uint32_t all[P2PI_VERSIONS_MAX] = { newest };

    for (size_t k = 0, count = 1; earlier != NULL && k < P2PI_VERSIONS_MAX && count < P2PI_VERSIONS_MAX; k++)
        if (earlier->checksums[k] != newest)
            all[count++] = earlier->checksums[k];
    for (size_t k = 0; k < P2PI_VERSIONS_MAX; k++)
        p2pi_write_uint(w, all[k], 4);
}

void
p2pi_earlier_rows_write(p2pi_writer *w, const p2pi_scan *scan, const p2pi_earlier_rows *earlier)
{
    const p2pi_profile *profile = &scan->profile;

    write_checksums(w, checksum_of(scan), earlier);
    p2pi_write_uint(w, scan->marks.count, 2);
    for (size_t k = 0; k < scan->marks.count; k++)
        p2pi_write_uint(w, scan->marks.of[k], 4);
    p2pi_writer length = *w;

    p2pi_write_uint(w, 0, 4);
    const uint8_t *start = w->at;

    p2pi_profile_write(w, profile);
    p2pi_write_uint(&length, (uint64_t)(w->at - start), 4);
    for (size_t i = 0; i < profile->count; i++)
        p2pi_write_double(w, profile->columns[i].low);
}

p2p_status
p2pi_earlier_rows_read(p2pi_earlier_rows *out, p2pi_reader *r, p2pi_arena *arena)
{
    for (size_t k = 0; k < P2PI_VERSIONS_MAX; k++)
        out->checksums[k] = (uint32_t)p2pi_read_uint(r, 4);
    out->marks.count = (size_t)p2pi_read_uint(r, 2);
    r->failed |= out->marks.count > P2PI_MARKS_MAX;
    for (size_t k = 0; k < out->marks.count && !r->failed; k++)
        out->marks.of[k] = (uint32_t)p2pi_read_uint(r, 4);
    const size_t len = (size_t)p2pi_read_uint(r, 4);
    const uint8_t *bytes = p2pi_read_bytes(r, len);

    if (bytes != NULL)
        P2P_TRY(p2pi_profile_read(&out->profile, bytes, len, arena));
    for (size_t i = 0; bytes != NULL && i < out->profile.count; i++) {
        out->profile.columns[i].low = p2pi_read_double(r);
        out->profile.columns[i].fit.is_confirmed = false; /* a confirmation covers one change */
    }
    return r->failed ? p2p_fail(P2P_EPROTO, "the statistics of the earlier rows are incomplete") : P2P_OK;
}

/* ---- distances */

/* Returns the column of `other` that corresponds to column i of `rows`. */
static const p2pi_column_profile *
partner(const p2pi_profile *rows, size_t i, const p2pi_profile *other)
{
    return &other->columns[i > 0 ? p2pi_profile_find(other, rows->columns[i].name, i) : 0];
}

static double
spread_of(const p2pi_column_profile *c)
{
    return c->spreads / (double)c->count;
}

static double
noise_of(const p2pi_profile *p)
{
    return p->fit.residuals / p->fit.freedom;
}

/* The number of rows that turns a gap into a chi-square statistic. */
static double
effective_rows(const p2pi_profile *a, const p2pi_profile *b)
{
    return 1 / (1 / (double)a->rows + 1 / (double)b->rows);
}

/* Returns the squared differences in the mean, the spread and the slope, each divided by its variance for one row. */
static double
gap_of(const p2pi_profile *a, size_t i, const p2pi_profile *b, const p2pi_column_profile *d)
{
    const p2pi_column_profile *c = &a->columns[i];
    const p2pi_weighted_sums *here = &c->fit.slopes, *there = &d->fit.slopes;
    double gap = 0;

    if (c->count > 0 && d->count > 0 && spread_of(c) + spread_of(d) > 0)
        gap = 2 * pow((c->mean - d->mean) / hypot(spread_of(c), spread_of(d)), 2) +
              pow(log(spread_of(c) / spread_of(d)), 2);
    if (here->weight > 0 && there->weight > 0) {
        const double variance = noise_of(a) / here->weight + noise_of(b) / there->weight;

        gap += pow(here->values / here->weight - there->values / there->weight, 2) / variance / effective_rows(a, b);
    }
    return fmin(gap, GAP_MAX);
}

static double
total_gap(const p2pi_profile *a, const p2pi_profile *b)
{
    double sum = 0;

    for (size_t i = 0; i < a->count; i++)
        sum += gap_of(a, i, b, partner(a, i, b));
    return sum;
}

/* ---- the findings */

typedef struct {
    const p2pi_scan *scan;
    const p2pi_profile *now, *before, *pooled; /* `now` has the columns of the scan */
    bool is_replaced;
    uint32_t rank;
    p2pi_differences found; /* between `now` and `before`, whose columns they count */
} file_versions;

static bool
is_confirmed(const file_versions *v, size_t i)
{
    const p2pi_roles *roles = &v->scan->table.roles;

    return roles->used[i] != P2PI_NO_COLUMN && roles->differs[roles->used[i]];
}

static bool
has(const file_versions *v, size_t i, p2pi_difference_kind kind)
{
    const uint32_t column = (uint32_t)(partner(v->now, i, v->before) - v->before->columns);

    return p2pi_differences_has(&v->found, (p2pi_difference){ column, kind, v->rank });
}

/* Returns true if column i and another one resemble each other's earlier values, but not their own. */
static bool
is_exchanged(const file_versions *v, size_t i)
{
    const p2pi_profile *now = v->now, *before = v->before;
    const double rows = effective_rows(now, before), own = rows * gap_of(now, i, before, partner(now, i, before));

    if (now->columns[i].count < ROWS_MIN || before->rows < ROWS_MIN || 2 * own < GAIN_MIN)
        return false;
    for (size_t j = 0; j < now->count; j++) {
        const p2pi_column_profile *other = partner(now, j, before);
        const double was = own + rows * gap_of(now, j, before, other);
        const double remains =
            rows * (gap_of(now, i, before, other) + gap_of(now, j, before, partner(now, i, before)));

        if (now->columns[j].count == 0 || other->count == 0 || is_confirmed(v, j))
            continue;
        if (was - remains >= GAIN_MIN && was >= REDUCTION_MIN * (remains - CHANCE))
            return true;
    }
    return false;
}

/*
 * A sliding window leaves the old year behind, and would then be refused until the next one begins. Test:
 * a_file_may_cover_only_the_latest_period.
 */
static bool
is_latest_period(const p2pi_column_profile *c, const p2pi_column_profile *was)
{
    return c->mean == floor(c->mean) && c->mean > was->mean && c->mean <= (1 + PERIOD_SPAN) * was->low;
}

/* The comparison of sites reports a constant that is none of the earlier codes as another code book. */
static bool
has_become_constant(const file_versions *v, size_t i)
{
    const p2pi_column_profile *c = &v->now->columns[i], *was = partner(v->now, i, v->before);
    const bool has_one_number = c->count > 0 && c->squares == 0 && was->squares > 0;

    if (i == 0 && has(v, i, P2PI_DIFFERS_CONSTANT))
        return true;
    if (!has_one_number || is_latest_period(c, was))
        return false;
    return has(v, i, P2PI_DIFFERS_CONSTANT) || has(v, i, P2PI_DIFFERS_LEVELS);
}

/*
 * A batch of appended rows may well have one date, or no rain. Zeros are suspect there only in a measurement whose
 * minimum was not 0.
 */
static bool
has_lost_values(const file_versions *v, size_t i)
{
    const p2pi_column_profile *c = &v->now->columns[i], *was = partner(v->now, i, v->before);
    const bool has_only_zeros = c->count >= ROWS_MIN && c->mean == 0 && c->squares == 0;
    const bool was_measured = was->count >= ROWS_MIN && was->tally_count == 0 && was->squares > 0;

    if (has_only_zeros && was_measured && was->low != 0)
        return true;
    return v->is_replaced && (has(v, i, P2PI_DIFFERS_EMPTY) || has_become_constant(v, i));
}

/* A new level joins the others. If all of them are new, the file has another code book. */
static bool
has_only_new_levels(const file_versions *v, size_t i)
{
    const p2pi_column_profile *c = &v->now->columns[i], *was = partner(v->now, i, v->before);

    for (size_t k = 0; k < c->level_count; k++)
        if (p2pi_profile_find_level(was, c, k) != P2PI_NO_WORD ||
            p2pi_profile_find_level(partner(v->now, i, v->pooled), c, k) != P2PI_NO_WORD)
            return false;
    return v->is_replaced && c->level_count > 1 && was->level_count > 1;
}

/* A wide table or a label with many classes has no slopes, so only a large common factor of mean and spread counts. */
static bool
is_rescaled_without_fit(const file_versions *v, size_t i)
{
    const p2pi_column_profile *c = &v->now->columns[i], *was = partner(v->now, i, v->before);

    if ((v->now->fit.sites > 0 && v->before->fit.sites > 0) || !has(v, i, P2PI_DIFFERS_UNITS))
        return false;
    const double of_spreads = log(spread_of(c) / spread_of(was)), of_means = log(c->mean / was->mean);

    return fabs(of_spreads) >= log(FACTOR_CERTAIN) && fabs(of_spreads - of_means) < log(2);
}

/*
 * Returns true if the label's spread, its residuals and its slopes have changed by one factor, although the features
 * that predict it have not moved. The test between sites misses this if the fit is very close, or the mean is near 0.
 */
static bool
is_label_rescaled(const file_versions *v)
{
    const p2pi_profile *now = v->now, *before = v->before;
    double products = 0, squares = 0;

    if (now->fit.sites == 0 || before->fit.sites == 0 || !now->fit.has_measured_label)
        return false;
    for (size_t i = 1; i < now->count; i++) {
        const p2pi_column_profile *c = &now->columns[i], *was = partner(now, i, before);
        const p2pi_weighted_sums *here = &c->fit.slopes, *there = &was->fit.slopes;

        if (here->weight == 0 || !(there->squares >= SIGNIFICANT * noise_of(before)))
            continue;
        if (c->count > 0 && fabs(c->mean - was->mean) > SHIFT_MAX * spread_of(was))
            return false;
        products += there->values * here->values / here->weight;
        squares += there->squares;
    }
    const double factor = log(products / squares), slack = fabs(factor) / 3;
    const double misfit = squares * pow(products / squares - 1, 2) /
                          (noise_of(before) + noise_of(now) * (double)before->rows / (double)now->rows);

    return misfit >= GAIN_MIN && fabs(factor) >= log(FACTOR_MIN) &&
           fabs(log(spread_of(now->columns) / spread_of(before->columns)) - factor) < slack &&
           fabs(log(noise_of(now) / noise_of(before)) / 2 - factor) < slack;
}

/* Returns what is wrong with column i, or NULL. */
static const char *
finding_in(const file_versions *v, size_t i)
{
    if (is_confirmed(v, i))
        return NULL;
    if (has_lost_values(v, i))
        return "have only one value or none, unlike its earlier rows";
    if (is_exchanged(v, i))
        return "fit its earlier rows only if this column is exchanged with another one";
    if (has(v, i, P2PI_CONTRADICTS_CODES))
        return "fit its earlier rows only with their codes swapped";
    if (has(v, i, P2PI_CONTRADICTS_UNITS) || is_rescaled_without_fit(v, i) || (i == 0 && is_label_rescaled(v)))
        return "fit its earlier rows only in other units or codes";
    return has_only_new_levels(v, i) ? "have none of the levels of its earlier rows" : NULL;
}

static p2p_status
refuse(const p2pi_profile *rows, size_t i, const char *finding)
{
    const char *name = rows->columns[i].name != NULL ? rows->columns[i].name : "COLUMN";
    const bool is_enclosed = strpbrk(name, ",/:") != NULL;

    return p2p_fail(P2P_EREFUSED,
                    "%s: correct the data, or confirm a real change with the data option differs=%s%.64s%s", finding,
                    is_enclosed ? "(" : "", name, is_enclosed ? ")" : "");
}

static p2p_status
check_columns(file_versions *v)
{
    char text[256];

    if (p2pi_site_compare(&v->found, v->now, v->rank, v->before, false) == P2P_ENOMEM)
        return P2P_ENOMEM;
    for (size_t i = 0; i < v->now->count; i++) {
        const char *finding = finding_in(v, i);

        if (finding == NULL)
            continue;
        snprintf(text, sizeof text, "%s: the new rows of node %u %s", p2pi_profile_mention(v->now, i).s, v->rank,
                 finding);
        return refuse(v->now, i, text);
    }
    return P2P_OK;
}

static bool
is_known_version(const p2pi_scan *scan, const p2pi_earlier_rows *earlier)
{
    for (size_t k = 0; k < P2PI_VERSIONS_MAX; k++)
        if (earlier->checksums[k] == checksum_of(scan))
            return true;
    return false;
}

/*
 * A shorter file has three signs of a cut, of which two must agree, because each is harmless alone. It is the beginning
 * of the earlier file, as after the deletion of the last rows. It ends within a line, as while a logger writes it. It
 * has lost many rows, as a sliding window may. The return to an earlier version is no cut, so that the operator can
 * roll back. Test: a_cut_is_told_from_a_deletion.
 */
static p2p_status
check_length(const file_versions *v, const p2pi_earlier_rows *earlier)
{
    const p2pi_row_marks *marks = &v->scan->marks;
    const size_t rows = (size_t)v->now->rows, before = (size_t)v->before->rows, last = marks->count - 1;
    const bool is_beginning = last < earlier->marks.count && marks->of[last] == earlier->marks.of[last];
    const int signs = is_beginning + v->scan->is_unfinished + (100 * rows < USUAL_PERCENT_MIN * before);
    char text[192];

    if (rows >= before || is_confirmed(v, 0) || is_known_version(v->scan, earlier))
        return P2P_OK;
    if (signs < 2 && SHRINKAGE_MAX * rows >= before)
        return P2P_OK;
    snprintf(text, sizeof text, "node %u has only %s%zu rows in place of %zu%s, so its file may be cut off", v->rank,
             is_beginning ? "the first " : "", rows, before,
             v->scan->is_unfinished ? ", and a last line without a line end" : "");
    return refuse(v->now, 0, text);
}

static p2p_status
check_replacement(file_versions *v, const p2pi_earlier_rows *earlier)
{
    P2P_TRY(check_length(v, earlier));
    return total_gap(v->now, v->pooled) < CORRECTED * total_gap(v->before, v->pooled) ? P2P_OK : check_columns(v);
}

p2p_status
p2pi_reloaded_rows_check(p2pi_scan *scan, const p2pi_earlier_rows *earlier, const p2pi_profile *pooled, uint32_t rank)
{
    const size_t rows = (size_t)earlier->profile.rows;
    file_versions v = { .scan = scan, .now = &scan->profile, .before = &earlier->profile, .pooled = pooled };
    p2pi_profile *parts;
    uint32_t checksum;

    /* Other columns have their own error, from the comparison with the swarm. */
    if (!p2pi_scan_is_table(scan) || p2pi_profile_compare(pooled, "", v.now, "") != P2P_OK ||
        p2pi_profile_compare(v.before, "", v.now, "") != P2P_OK)
        return P2P_OK;
    P2P_TRY(p2pi_scan_checksum(scan, rows, &checksum));
    v.rank = rank;
    v.is_replaced = rows > scan->rows || checksum != earlier->checksums[0];
    if (v.is_replaced)
        return check_replacement(&v, earlier);
    if (rows == scan->rows)
        return P2P_OK;
    P2P_TRY(p2pi_new_rows_split(&parts, scan, rows, &scan->profile));
    v.now = &parts[P2PI_NEW_ROWS];
    v.before = &parts[P2PI_EARLIER_ROWS];
    return check_columns(&v);
}
