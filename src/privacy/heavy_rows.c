#include "privacy/heavy_rows.h"

#include "data/row_groups.h"
#include "data/table/auxiliary_columns.h"

#include <math.h>

typedef struct {
    const p2pi_scan *scan;
    p2pi_link_function link;
    int counts[P2PI_AUXILIARIES]; /* 1: this kind of number is a factor of w */
    size_t seen;
    double top;          /* logarithm of the largest w */
    double sum, squares; /* in units of the largest w, because exp(offset) may overflow */
} balance;

static double
log_factor(const balance *self, size_t kind, double value)
{
    if (kind != P2PI_OFFSETS)
        return log(value);
    return self->link == P2PI_LOG_LINK ? value : -fabs(value) - 2 * log1p(exp(-fabs(value)));
}

static p2p_status
add_row(void *user, const p2pi_record *row)
{
    balance *self = user;
    const size_t j = self->seen++;
    double log_w = 0, w;

    if (j >= self->scan->rows || (self->scan->groups != NULL && self->scan->groups[j] == P2PI_HELD_OUT))
        return P2P_OK;
    for (size_t kind = 0; kind < P2PI_AUXILIARIES; kind++)
        log_w += self->counts[kind] ? log_factor(self, kind, row->auxiliary[kind]) : 0;
    if (log_w > self->top) {
        const double shrink = exp(self->top - log_w);

        self->sum *= shrink;
        self->squares *= shrink * shrink;
        self->top = log_w;
    }
    w = exp(log_w - self->top);
    self->sum += w;
    self->squares += w * w;
    return P2P_OK;
}

p2p_status
p2pi_heavy_rows_find(p2pi_title *out, p2pi_scan *scan, p2pi_link_function link, p2pi_level_limit limit)
{
    const p2pi_roles *roles = &scan->table.roles;
    balance self = { .scan = scan, .link = link, .top = -INFINITY };
    size_t blamed = P2PI_NO_COLUMN;
    p2p_status st;

    *out = (p2pi_title){ "" };
    for (size_t option = 0; roles->has_auxiliary && option < P2PI_AUXILIARY_OPTIONS; option++) {
        const size_t kind = p2pi_auxiliary_kind(option), column = roles->auxiliary[option];

        if (column == P2PI_NO_COLUMN || kind == P2PI_TIMES || (kind == P2PI_OFFSETS && link <= P2PI_IDENTITY_LINK))
            continue;
        self.counts[kind] = 1;
        blamed = p2pi_level_limit_covers(limit, scan, column) ? column : blamed;
    }
    if (blamed == P2PI_NO_COLUMN)
        return P2P_OK;
    if ((st = p2pi_scan_read(scan, add_row, &self)) == P2P_OK &&
        self.sum * self.sum < (double)limit.rows * self.squares)
        *out = p2pi_column_title(&scan->table.grid, blamed);
    return st;
}
