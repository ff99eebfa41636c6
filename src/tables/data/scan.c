/*
 * The first pass over a data file (scan.h). It collects the "profile", which holds the statistics of each column with
 * the label first, a digest of the rows, and what is needed to partition them.
 */
#include "tables/data/scan.h"

#include "core/base/decimal.h"
#include "core/base/grow.h"
#include "core/base/text.h"
#include "tables/data/passes.h"
#include "tables/data/table/cells.h"
#include "tables/data/table/column_verdict.h"
#include "tables/data/table/markers.h"

#include <math.h>

/* ---- the digest */

/* The digest detects a wrong copy of a file. It does not resist an attacker. */
static void
stir_row(uint64_t *digest, const p2pi_record *row)
{
    p2pi_stir_number(digest, row->label);
    for (size_t i = 0; row->auxiliary != NULL && i < P2PI_AUXILIARIES; i++)
        p2pi_stir_number(digest, row->auxiliary[i]);
    for (size_t i = 0; i < row->count; i++)
        if (row->values[i] != 0) {
            p2pi_stir(digest, row->columns ? row->columns[i] : i);
            p2pi_stir_number(digest, row->values[i]);
        }
}

/* ---- rows */

static inline void
add_value(p2pi_scan *self, size_t i, double value)
{
    if (isnan(value) || p2pi_scan_levels(self, i)->count > 0)
        return;
    p2pi_profile_add(&self->profile.columns[i], value);
    if (self->codes[i].count <= P2PI_CODES_MAX)
        p2pi_codes_add(&self->codes[i], value);
}

/* Returns the number of entries. */
static size_t
add_features(p2pi_scan *self, const p2pi_record *row)
{
    size_t entries = 0;

    if (!p2pi_scan_is_table(self)) {
        if (row->count > 0 && row->columns[row->count - 1] >= self->profile.width)
            self->profile.width = (size_t)row->columns[row->count - 1] + 1;
        return row->count;
    }
    for (size_t i = 0; i < row->count; i++) {
        add_value(self, i + 1, row->values[i]);
        entries += (row->values[i] != 0) | p2pi_scan_keeps_zero(self, i + 1);
    }
    return entries;
}

static void
add_mark(p2pi_scan *self)
{
    const bool is_due = self->rows >> __builtin_ctzll(self->rows) >> P2PI_MARK_BITS == 0;

    if (is_due && self->marks.count < P2PI_MARKS_MAX)
        self->marks.of[self->marks.count++] = (uint32_t)self->checksum.sum;
}

static p2p_status
add_row(void *user, const p2pi_record *row)
{
    p2pi_scan *self = user;
    const char *path = self->origin.input.path;
    const size_t j = self->rows++;

    if (p2pi_grow(path, &self->labels, &self->label_capacity, j + 1, sizeof *self->labels) != P2P_OK ||
        p2pi_grow(path, &self->counts, &self->count_capacity, j + 1, sizeof *self->counts) != P2P_OK)
        return P2P_ENOMEM;
    if (p2pi_scan_is_table(self) && self->table.roles.site != P2PI_NO_COLUMN) {
        P2P_TRY(p2pi_grow(path, &self->sites, &self->site_capacity, j + 1, sizeof *self->sites));
        self->sites[j] = row->site;
    }
    self->labels[j] = row->label;
    add_value(self, 0, row->label);
    p2pi_site_fit_add(self->fit, row);
    self->entries += self->counts[j] = (uint32_t)add_features(self, row);
    if (!self->table.for_schema) { /* only the rows of a training are compared between nodes */
        stir_row(&self->digest, row);
        p2pi_row_checksum_add(&self->checksum, row);
        add_mark(self);
    }
    return p2pi_scan_is_table(self) ? P2P_OK : p2pi_column_sums_add(&self->sums, row);
}

p2p_status
p2pi_scan_read(p2pi_scan *self, p2pi_visit_row *visit, void *user)
{
    if (p2pi_scan_is_table(self))
        return p2pi_table_read(&self->table, visit, user);
    return self->origin.format->read_rows(&self->origin.input, visit, user);
}

typedef struct {
    p2pi_row_checksum checksum;
    size_t rows;
} first_rows;

static p2p_status
add_if_early(void *user, const p2pi_record *row)
{
    first_rows *first = user;

    if (first->checksum.rows < first->rows)
        p2pi_row_checksum_add(&first->checksum, row);
    return P2P_OK;
}

p2p_status
p2pi_scan_checksum(p2pi_scan *self, size_t rows, uint32_t *out)
{
    first_rows first = { self->checksum, rows };

    if (rows < self->rows) {
        P2P_TRY(p2pi_row_checksum_begin(&first.checksum, &self->table, self->arena));
        P2P_TRY(p2pi_scan_read(self, add_if_early, &first));
    }
    *out = p2pi_row_checksum_end(&first.checksum, self->salt);
    return P2P_OK;
}

typedef struct {
    const p2pi_scan *scan;
    size_t column, found;
    double level;
    p2p_text rows;
} level_search;

static p2p_status
note_row(void *user, const p2pi_record *row)
{
    enum { LISTED = 5 };
    level_search *s = user;

    if ((s->column == 0 ? row->label : row->values[s->column - 1]) != s->level)
        return P2P_OK;
    p2pi_text_append(s->rows.s, sizeof s->rows.s, "%s%zu", s->found > 0 ? ", " : "row ", s->scan->table.counts.rows);
    return ++s->found < LISTED ? P2P_OK : P2PI_ENOUGH;
}

p2p_text
p2pi_scan_rows_of_level(p2pi_scan *self, size_t i, const char *level)
{
    level_search search = { .scan = self,
                            .column = i,
                            .level = (double)p2pi_levels_find(p2pi_scan_levels(self, i), level) };

    p2pi_scan_read(self, note_row, &search);
    return search.rows;
}

/* ---- after the last row */

static p2p_status
tally_levels(p2pi_scan *self, const p2pi_levels *levels, p2pi_column_profile *c)
{
    uint64_t values = 0;

    if ((c->tallies = p2pi_arena_array(self->arena, levels->count, sizeof *c->tallies)) == NULL)
        return P2P_ENOMEM;
    for (size_t k = 0; k < levels->count; k++)
        values += levels->sorted[k].added;
    for (size_t k = 0; k < levels->count; k++) {
        c->tallies[c->tally_count++] = (p2pi_tally){ levels->sorted[k].word, levels->sorted[k].added, values };
        p2pi_stir(&self->digest, levels->sorted[k].number);
    }
    return p2pi_profile_set_levels(c, self->arena);
}

/*
 * Add what the comparison of sites needs to column i: its name, its spread, and the frequencies of its levels or of
 * its "codes", which are integers that probably stand for categories.
 */
static p2p_status
complete_column(p2pi_scan *self, size_t i)
{
    const p2pi_levels *levels = p2pi_scan_levels(self, i);
    const p2pi_table *table = &self->table;
    p2pi_column_profile *c = &self->profile.columns[i];

    if (table->grid.names != NULL && table->roles.used[i] != P2PI_NO_COLUMN)
        c->name = table->grid.names[table->roles.used[i]];
    if (c->count > 0 && p2pi_scan_is_table(self) && p2pi_table_unit(table, table->roles.used[i])[0] != '\0')
        c->unit = p2pi_table_unit(table, table->roles.used[i]);
    p2pi_profile_set_within_site_spread(c);
    return levels->count > 0 ? tally_levels(self, levels, c) : p2pi_codes_tally(&self->codes[i], c, self->arena);
}

/* Orders numeric site names by value, so that 2 precedes 10, and then the other names alphabetically. */
static int
by_site(const void *a, const void *b)
{
    const char *s = *(const char *const *)a, *t = *(const char *const *)b;
    double x, y;

    if (!p2pi_cell_number(s, &x))
        x = INFINITY;
    if (!p2pi_cell_number(t, &y))
        y = INFINITY;
    return x != y ? (x > y) - (x < y) : strcmp(s, t);
}

/* Sort the site names, and renumber the site of each row to match. */
static p2p_status
order_sites(p2pi_scan *self)
{
    const p2pi_levels *levels = &self->table.levels[self->table.roles.site];
    uint32_t *place = p2pi_arena_array(self->arena, levels->count, sizeof *place);

    self->site_count = levels->count;
    if (place == NULL || (self->site_names = p2pi_arena_array(self->arena, levels->count, sizeof(char *))) == NULL)
        return P2P_ENOMEM;
    for (size_t i = 0; i < levels->count; i++)
        self->site_names[i] = levels->sorted[i].word;
    qsort(self->site_names, levels->count, sizeof *self->site_names, by_site);
    for (size_t i = 0; i < levels->count; i++)
        place[p2pi_levels_find(levels, self->site_names[i])] = (uint32_t)i;
    for (size_t j = 0; j < self->rows; j++) {
        self->sites[j] = place[self->sites[j]];
        p2pi_stir(&self->digest, self->sites[j]);
    }
    return P2P_OK;
}

static p2p_status
finish_profile(p2pi_scan *self)
{
    p2pi_profile *p = &self->profile;

    if ((p->rows = self->rows) == 0)
        return p2p_fail(P2P_EPARSE, "%s: contains no rows", self->origin.input.path);
    p->incomplete = self->table.counts.dropped;
    P2P_TRY(p2pi_column_sums_sizes(&self->sums, self->arena, &p->sizes));
    for (size_t i = 0; i < p->count; i++)
        if (complete_column(self, i) != P2P_OK)
            return P2P_ENOMEM;
    p2pi_site_fit_finish(self->fit, p);
    P2P_TRY(p2pi_profile_index_names(p, self->arena));
    if (self->origin.input.param.trials.s[0] != '\0') /* success counts are not classes */
        p2pi_profile_forget_classes(p);
    else if (p->columns[0].level_count == 0)
        p2pi_class_list_add(&p->classes, self->labels, self->rows);
    p2pi_stir(&self->digest, p->scale);
    return self->sites != NULL ? order_sites(self) : P2P_OK;
}

/* ---- the scan */

p2p_text
p2pi_scan_class(const p2pi_scan *self, size_t k)
{
    p2p_text word;

    if (self->profile.columns[0].level_count > 0)
        p2pi_print(word.s, sizeof word.s, "%s", self->profile.columns[0].levels[k]);
    else
        p2pi_print(word.s, sizeof word.s, "%.15g", self->profile.classes.values[k]);
    return word;
}

p2p_status
p2pi_scan_check(const p2pi_origin *origin, const char *site)
{
    if (site[0] == '\0' || origin->format->open != NULL)
        return P2P_OK;
    return p2p_fail(P2P_EINVAL, "%s: shard column:%s: LIBSVM text has no columns: expected a CSV file",
                    origin->input.path, site);
}

static p2p_status
open_file(p2pi_scan *self, const char *site, const p2p_schema *schema)
{
    const p2pi_origin *o = &self->origin;
    const p2pi_table_param *param = &o->input.param;
    p2pi_profile *p = &self->profile;

    P2P_TRY(p2pi_origin_open(&self->origin));
    if (o->format->open != NULL) {
        p2pi_markers_resolve(&self->origin, site, schema, &self->guesses);
        P2P_TRY(p2pi_table_open(&self->table, o->format, &o->input, site, schema, &self->guesses));
    }
    if (p2pi_origin_is_user_table(o))
        P2P_TRY(p2pi_table_find_identifiers(&self->table, &self->identifiers));
    P2P_TRY(p2pi_arena_new(&self->arena));
    p->scale = param->scale > P2P_SCALE_RANGE ? P2P_SCALE_RANGE : (p2p_scale)param->scale; /* minmax is range */
    p->missing = (p2p_missing)param->missing;
    p->options = p2pi_auxiliary_digest(param);
    p->count = p2pi_scan_is_table(self) ? self->table.roles.count : 1;
    p->columns = p2pi_arena_array(self->arena, p->count, sizeof *p->columns);
    self->codes = p2pi_arena_array(self->arena, p->count, sizeof *self->codes);
    P2P_TRY(p2pi_row_checksum_begin(&self->checksum, &self->table, self->arena));
    if (self->is_site && p2pi_scan_is_table(self))
        P2P_TRY(p2pi_site_fit_new(&self->fit, &self->table, self->arena));
    return p2pi_arena_status(self->arena);
}

static bool
lists_class(const char *columns, const char *word)
{
    static const char start[] = "\nclass ";
    char listed[P2PI_WORD];

    while ((columns = strstr(columns, start)) != NULL) {
        columns += strlen(start);
        p2pi_print(listed, sizeof listed, "%.*s", (int)strcspn(columns, "\n"), columns);
        if (p2pi_words_match(listed, word))
            return true;
    }
    return false;
}

/* Rejects a label that is not among the classes listed in the configuration. A single misspelt label would add a
 * class, and the problem would then reject the data at every site. */
static p2p_status
check_classes(p2pi_scan *self)
{
    const char *columns = self->origin.input.columns;
    const p2pi_column_profile *label = &self->profile.columns[0];
    const size_t count = label->level_count > 0 ? label->level_count : self->profile.classes.count;

    if (columns == NULL || label->name == NULL || strstr(columns, "\nclass ") == NULL)
        return P2P_OK;
    for (size_t k = 0; k < count || k == 0; k++) {
        const p2p_text word = k < count ? p2pi_scan_class(self, k) : (p2p_text){ "many numbers" };

        if (lists_class(columns, word.s))
            continue;
        p2pi_guess_blame(&self->guesses, p2pi_span_of(label->name));
        return p2p_fail(P2P_EPARSE,
                        "%s: %s has \"%.60s\"%s%s: expected a class listed in the configuration's columns setting",
                        self->origin.input.path, p2pi_profile_mention(&self->profile, 0).s, word.s,
                        label->level_count > 0 ? " in " : "",
                        label->level_count > 0 ? p2pi_scan_rows_of_level(self, 0, word.s).s : "");
    }
    return P2P_OK;
}

static p2p_status
first_pass(p2pi_scan *self, const char *site, const p2p_schema *schema)
{
    p2p_status st;

    p2pi_pass_begin(self->origin.input.path, 1);
    st = open_file(self, site, schema);
    self->origin.input.is_unfinished = &self->is_unfinished;
    if (st == P2P_OK)
        st = p2pi_scan_read(self, add_row, self);
    self->origin.input.is_unfinished = NULL; /* the file may grow before a later pass */
    if (st == P2P_OK)
        st = finish_profile(self);
    if (st == P2P_OK)
        st = check_classes(self);
    p2pi_pass_end();
    return st;
}

static p2p_status
scan_file(p2pi_scan **out, const char *path, const char *site, const p2p_schema *schema, p2pi_table_owner *owner)
{
    p2pi_scan *self = *out = calloc(1, sizeof *self);
    p2p_status st;

    if (self == NULL)
        return p2pi_fail_memory("data", sizeof *self);
    st = p2pi_origin_find(&self->origin, path);
    if (st == P2P_OK && owner != NULL) {
        self->is_site = true;
        p2pi_origin_name_site(&self->origin, owner->name);
        self->origin.input.columns = owner->columns;
        self->origin.input.may_grow = owner->may_grow;
    }
    if (st == P2P_OK)
        st = p2pi_scan_check(&self->origin, site);
    if (st == P2P_OK)
        st = first_pass(self, site, schema);
    self->origin.input.columns = NULL; /* the scan may outlive the configuration */
    if (owner != NULL)
        memcpy(owner->culprit, self->guesses.culprit, sizeof owner->culprit);
    if (st != P2P_OK)
        p2pi_scan_destroy(out);
    return st;
}

p2p_status
p2pi_scan_new(p2pi_scan **out, const char *path, const char *site, const p2p_schema *schema)
{
    return scan_file(out, path, site, schema, NULL);
}

p2p_status
p2pi_scan_of_frame(p2pi_scan **out, const char *spec, const struct p2p_frame *frame, const p2p_schema *schema)
{
    p2pi_scan *self = *out = calloc(1, sizeof *self);
    p2p_status st;

    if (self == NULL)
        return p2pi_fail_memory("data", sizeof *self);
    st = p2pi_origin_find(&self->origin, spec);
    self->origin.format = &p2pi_format_frame;
    self->origin.input.frame = frame;
    if (st == P2P_OK)
        st = first_pass(self, "", schema);
    if (st != P2P_OK)
        p2pi_scan_destroy(out);
    return st;
}

p2p_status
p2pi_scan_of_site(p2pi_scan **out, const char *path, p2pi_table_owner *owner)
{
    return scan_file(out, path, "", NULL, owner);
}

void
p2pi_scan_destroy(p2pi_scan **out)
{
    p2pi_scan *self = *out;

    if (self == NULL)
        return;
    p2pi_table_close(&self->table);
    p2pi_origin_close(&self->origin);
    p2pi_arena_destroy(&self->arena);
    free(self->sums.of);
    free(self->labels);
    free(self->counts);
    free(self->sites);
    free(self);
    *out = NULL;
}
