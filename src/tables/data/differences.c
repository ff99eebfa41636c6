/* The list of columns that differ suspiciously between sites (differences.h). */
#include "tables/data/differences.h"

#include "core/base/fail.h"
#include "core/base/text.h"

#include <string.h>

enum { LISTED = 6 }; /* levels in a warning */

static bool
is_contradiction(const p2pi_difference *d)
{
    return d->kind == P2PI_CONTRADICTS_UNITS || d->kind == P2PI_CONTRADICTS_CODES;
}

/* A full list must not drop a contradiction. */
static int
order(const p2pi_difference *a, const p2pi_difference *b)
{
    if (is_contradiction(a) != is_contradiction(b))
        return is_contradiction(a) ? -1 : 1;
    if (a->column != b->column)
        return a->column < b->column ? -1 : 1;
    if (a->kind != b->kind)
        return a->kind < b->kind ? -1 : 1;
    return (a->rank > b->rank) - (a->rank < b->rank);
}

/* Inserts into the sorted list, dropping its last entry if it is full. Returns true if the list changed. */
bool
p2pi_differences_add(p2pi_differences *self, p2pi_difference difference)
{
    size_t at = 0;

    while (at < self->count && order(&self->of[at], &difference) < 0)
        at++;
    if (at == P2PI_DIFFERENCES_MAX || (at < self->count && order(&self->of[at], &difference) == 0))
        return false;
    self->count += self->count < P2PI_DIFFERENCES_MAX;
    memmove(self->of + at + 1, self->of + at, (self->count - at - 1) * sizeof difference);
    self->of[at] = difference;
    return true;
}

bool
p2pi_differences_has(const p2pi_differences *self, p2pi_difference difference)
{
    for (size_t i = 0; i < self->count; i++)
        if (order(&self->of[i], &difference) == 0)
            return true;
    return false;
}

/* ---- contradictions */

const p2pi_difference *
p2pi_differences_contradiction(const p2pi_differences *self)
{
    return self != NULL && self->count > 0 && is_contradiction(&self->of[0]) ? &self->of[0] : NULL;
}

static void
append_column(char text[P2PI_NOTICE_MAX], const char *name, uint32_t column)
{
    if (name != NULL)
        p2pi_text_append(text, P2PI_NOTICE_MAX, "column \"%.64s\": ", name);
    else if (column > 0)
        p2pi_text_append(text, P2PI_NOTICE_MAX, "feature %u: ", (unsigned)column);
    else
        p2pi_text_append(text, P2PI_NOTICE_MAX, "the label: ");
}

p2p_status
p2pi_contradiction_refuse(const p2pi_difference *contradiction, const char *column, const char *site)
{
    const bool is_enclosed = column != NULL && strpbrk(column, ",/:") != NULL;
    const char *opening = is_enclosed ? "(" : "", *closing = is_enclosed ? ")" : "";
    char text[P2PI_NOTICE_MAX] = "";

    append_column(text, column, contradiction->column);
    p2pi_text_append(text, sizeof text, "node %u", (unsigned)contradiction->rank);
    if (site != NULL)
        p2pi_text_append(text, sizeof text, " (%.64s)", site);
    return p2p_fail(
        P2P_EREFUSED,
        "%s fits the other sites only %s: correct its data, or confirm a real difference with the data "
        "option differs=%s%.64s%s",
        text, contradiction->kind == P2PI_CONTRADICTS_CODES ? "with its codes swapped" : "in other units or codes",
        opening, column != NULL ? column : "COLUMN", closing);
}

static const p2p_column *
column_of(const p2pi_difference *d, const p2p_schema *schema)
{
    return d->column > 0 ? &schema->columns[d->column - 1] : &schema->label;
}

p2p_status
p2pi_differences_refuse(const p2pi_differences *self, const p2p_schema *schema)
{
    const p2pi_difference *d = p2pi_differences_contradiction(self);

    if (d == NULL)
        return P2P_OK;
    return p2pi_contradiction_refuse(d, column_of(d, schema)->name,
                                     schema->site_names != NULL ? schema->site_names[d->rank] : NULL);
}

/* ---- bytes */

void
p2pi_differences_write(p2pi_writer *w, const p2pi_differences *self)
{
    for (size_t i = 0; i < self->count; i++) {
        p2pi_write_uint(w, self->of[i].column, 4);
        p2pi_write_uint(w, self->of[i].kind, 1);
        p2pi_write_uint(w, self->of[i].rank, 4);
    }
}

bool
p2pi_differences_read(p2pi_reader *r, p2pi_differences *out, size_t columns, size_t nodes)
{
    out->count = 0;
    while (p2pi_reader_left(r) > 0) {
        p2pi_difference d;

        d.column = (uint32_t)p2pi_read_uint(r, 4);
        d.kind = (uint32_t)p2pi_read_uint(r, 1);
        d.rank = (uint32_t)p2pi_read_uint(r, 4);
        if (r->failed || d.column >= columns || d.kind >= P2PI_DIFFERS_NOT || d.rank >= nodes)
            return false;
        if (out->count == P2PI_DIFFERENCES_MAX || !p2pi_differences_add(out, d))
            return false;
    }
    return true;
}

/* ---- warnings */

/* The list ends before a level that does not fit. */
static void
list_levels(const p2p_column *column, char text[P2PI_NOTICE_MAX])
{
    for (size_t k = 0; k < column->level_count; k++) {
        if (k == LISTED || strlen(text) + strlen(column->levels[k]) > P2PI_NOTICE_MAX - 40) {
            p2pi_text_append(text, P2PI_NOTICE_MAX, "%s", k > 0 ? " and others" : "");
            return;
        }
        p2pi_text_append(text, P2PI_NOTICE_MAX, "%s\"%s\"", k > 0 ? ", " : "; the sites have ", column->levels[k]);
    }
}

static bool
is_unprotected(const p2pi_differences *self, uint32_t column)
{
    for (size_t i = 0; i < self->count; i++)
        if (self->of[i].column == column && self->of[i].kind == P2PI_DIFFERS_ALONE)
            return true;
    return false;
}

/* The entries of this kind for one column are adjacent, and share one warning. */
static void
list_changed_sites(const p2pi_difference *first, const p2pi_difference *end, size_t sites, char text[P2PI_NOTICE_MAX])
{
    size_t count = 0;

    while (first + count < end && first[count].column == first->column)
        count++;
    p2pi_text_append(text, P2PI_NOTICE_MAX, "the values have changed markedly since the first start, at %s",
                     count == sites ? "all sites" : "");
    for (size_t k = 0; count < sites && k < count && k < LISTED; k++)
        p2pi_text_append(text, P2PI_NOTICE_MAX, "%snode %u", k > 0 ? ", " : "", (unsigned)first[k].rank);
    p2pi_text_append(text, P2PI_NOTICE_MAX, "%s: if that is unexpected, check the units and the codes",
                     count < sites && count > LISTED ? " and others" : "");
}

/* Writes the warning for entry i. Returns false if another entry for the same column makes it redundant. */
bool
p2pi_differences_explain(const p2pi_differences *self, size_t i, const p2p_schema *schema, char text[P2PI_NOTICE_MAX])
{
    static const char *const findings[] = {
        [P2PI_DIFFERS_EMPTY] = "has few or no values, unlike the other sites",
        [P2PI_DIFFERS_CASE] = "has a level that differs from another one only in case or separators",
        [P2PI_DIFFERS_LEVELS] =
            "has different levels or codes from the other sites: check their spelling and meaning",
        [P2PI_DIFFERS_CONSTANT] = "has the same value in all rows, unlike the other sites",
        [P2PI_DIFFERS_CLASSES] = "has a class much more or less often than the other sites: check for swapped codes",
        [P2PI_DIFFERS_UNITS] = ("has values of a different magnitude from the other sites: check the units and the "
                                "codes for missing values"),
        [P2PI_DIFFERS_GROUPS] =
            "the magnitude of the values differs between sites: check the units and the codes for missing values",
        [P2PI_DIFFERS_ALONE] = ("has values that too few other sites have, so their coefficient is not protected: an "
                                "attacker can set it"),
        [P2PI_DIFFERS_EXCLUDED] = "fits the other sites only in other units or codes, so it counts as a faulty site",
    };
    const p2pi_difference *d = &self->of[i];
    const p2p_column *column = column_of(d, schema);

    text[0] = '\0';
    if (is_contradiction(d))
        return false;
    if (d->kind == P2PI_DIFFERS_GROUPS && i > 0 && d[-1].column == d->column && d[-1].kind != P2PI_DIFFERS_EMPTY)
        return false;
    if (d->kind == P2PI_DIFFERS_CONSTANT && is_unprotected(self, d->column))
        return false;
    if (d->kind == P2PI_DIFFERS_COPY) {
        p2pi_text_append(
            text, P2PI_NOTICE_MAX,
            "node %u and another site have identical column statistics: check that each reads its own file",
            (unsigned)d->rank);
        return true;
    }
    if (d->kind == P2PI_DIFFERS_PAST && i > 0 && d[-1].column == d->column && d[-1].kind == d->kind)
        return false;
    append_column(text, column->name, d->column);
    if (d->kind == P2PI_DIFFERS_PAST) {
        list_changed_sites(d, self->of + self->count, schema->site_count, text);
        return true;
    }
    if (d->kind != P2PI_DIFFERS_GROUPS)
        p2pi_text_append(text, P2PI_NOTICE_MAX, "node %u ", (unsigned)d->rank);
    p2pi_text_append(text, P2PI_NOTICE_MAX, "%s", findings[d->kind]);
    if (d->kind == P2PI_DIFFERS_CASE || d->kind == P2PI_DIFFERS_LEVELS)
        list_levels(column, text);
    return true;
}
