/* Partitioning schemes. Most of them order the N rows and cut the sequence into nearly equal pieces, so that node i
 * of n receives entries floor(i N / n) to floor((i + 1) N / n) - 1. Dirichlet partitioning (Hsu, Qi, Brown,
 * arXiv:1909.06335) instead draws each node's proportion of every class. Validation rows are held out first, and only
 * the remaining rows are partitioned. In the result, node i has the rows order[cut[i]] to order[cut[i + 1] - 1], and
 * the validation rows follow as piece n. */
#include "tables/data/partition.h"

#include "core/base/fail.h"
#include "core/base/option_value.h"
#include "core/base/spec.h"
#include "core/base/spec_reader.h"
#include "core/base/text.h"

#include <math.h>
#include <p2popt/random.h>
#include <stdlib.h>
#include <string.h>

typedef struct {
    double alpha;
    int64_t seed;
    p2p_count validation;
    int64_t rows, features;
    p2p_text name;
} partition_param;

typedef struct {
    p2p_component_info entry;
    p2p_status (*partition)(const partition_param *param, const p2pi_deck *m, p2pi_partition *out);
    unsigned traits; /* of a p2p_spec */
} rule_vt;

/* floor(i rows / nodes) = i floor(rows / nodes) + floor(i (rows mod nodes) / nodes) */
size_t
p2pi_partition_even_cut(size_t i, size_t nodes, size_t rows)
{
    return i * (rows / nodes) + (size_t)((uint64_t)i * (rows % nodes) / nodes);
}

static void
cut_evenly(p2pi_partition *out, size_t rows)
{
    for (size_t i = 0; i <= out->nodes; i++)
        out->cut[i] = p2pi_partition_even_cut(i, out->nodes, rows);
}

static p2p_status
contiguous(const partition_param *param, const p2pi_deck *m, p2pi_partition *out)
{
    (void)param;
    for (size_t j = 0; j < m->rows; j++)
        out->order[j] = j;
    cut_evenly(out, m->rows);
    return P2P_OK;
}

static p2p_status
shuffled(const partition_param *param, const p2pi_deck *m, p2pi_partition *out)
{
    p2p_random r = p2p_random_open((uint64_t)param->seed, 0, 0, P2P_STREAM_DATA);

    p2p_random_permutation(&r, m->rows, out->order);
    cut_evenly(out, m->rows);
    return P2P_OK;
}

/* repeat_rows completes this scheme once the validation rows have been held out. */
static p2p_status
all(const partition_param *param, const p2pi_deck *m, p2pi_partition *out)
{
    return contiguous(param, m, out);
}

/* Give each node the rows of all nodes. */
static p2p_status
repeat_rows(p2pi_partition *self)
{
    const size_t n = self->nodes, kept = self->cut[n], rows = self->cut[n + 1];
    size_t *order = calloc(n, rows * sizeof *order);

    if (order == NULL)
        return p2pi_fail_memory("shard", n * rows * sizeof *order);
    for (size_t i = 0; i < n; i++) {
        memcpy(order + i * kept, self->order, (i + 1 < n ? kept : rows) * sizeof *order);
        self->cut[i + 1] = (i + 1) * kept;
    }
    self->cut[n + 1] = self->cut[n] + rows - kept;
    free(self->order);
    self->order = order;
    return P2P_OK;
}

typedef struct {
    double label;
    size_t row;
} labelled;

static int
by_label_then_row(const void *a, const void *b)
{
    const labelled *x = a, *y = b;

    if (x->label != y->label)
        return x->label < y->label ? -1 : 1;
    return (x->row > y->row) - (x->row < y->row);
}

static p2p_status
sort_by_label(const p2pi_deck *m, size_t *order)
{
    labelled *list = calloc(m->rows, sizeof *list);

    if (list == NULL)
        return p2pi_fail_memory("shard", m->rows * sizeof *list);
    for (size_t j = 0; j < m->rows; j++)
        list[j] = (labelled){ m->labels[j], j };
    qsort(list, m->rows, sizeof *list, by_label_then_row);
    for (size_t j = 0; j < m->rows; j++)
        order[j] = list[j].row;
    free(list);
    return P2P_OK;
}

static p2p_status
by_label(const partition_param *param, const p2pi_deck *m, p2pi_partition *out)
{
    (void)param;
    cut_evenly(out, m->rows);
    return sort_by_label(m, out->order);
}

/* log of a Gamma(shape) variate, shape > 1: Marsaglia, Tsang, ACM TOMS 26 (2000). */
static double
log_gamma_variate(p2p_random *r, double shape)
{
    const double d = shape - 1.0 / 3, c = 1 / sqrt(9 * d);

    for (;;) {
        double x[1], u, v;

        p2p_random_normal(r, 1, x);
        p2p_random_uniform(r, 1, &u);
        v = 1 + c * x[0];
        v = v * v * v;
        if (v > 0 && log(1 - u) < 0.5 * x[0] * x[0] + d - d * v + d * log(v))
            return log(d) + log(v);
    }
}

/*
 * Shares of one class, from round 1 of the data stream with the class's number as node. Gamma(alpha) is
 * Gamma(alpha + 1) U^(1/alpha); logarithms keep a small alpha from underflowing to no share at all.
 */
static void
draw_shares(const partition_param *param, uint32_t class, size_t nodes, double *share)
{
    p2p_random r = p2p_random_open((uint64_t)param->seed, class, 1, P2P_STREAM_DATA);
    double largest = -INFINITY, sum = 0;

    for (size_t i = 0; i < nodes; i++) {
        double u;

        share[i] = log_gamma_variate(&r, param->alpha + 1);
        p2p_random_uniform(&r, 1, &u);
        share[i] += log(1 - u) / param->alpha;
        largest = fmax(largest, share[i]);
    }
    for (size_t i = 0; i < nodes; i++)
        sum += share[i] = exp(share[i] - largest);
    for (size_t i = 0; i < nodes; i++)
        share[i] /= sum;
}

/* Assigns consecutive runs of one class's rows to the nodes, in the proportions `share`. Sets owner[row], and counts
 * each node's rows in `held`. */
static void
partition_class(const size_t *rows, size_t count, const double *share, size_t nodes, size_t *owner, size_t *held)
{
    double cumulative = 0;
    size_t at = 0;

    for (size_t i = 0; i < nodes; i++) {
        size_t end;

        cumulative += share[i];
        end = i + 1 == nodes || cumulative >= 1 ? count : (size_t)(cumulative * (double)count);
        for (; at < end; at++) {
            owner[rows[at]] = i;
            held[i]++;
        }
    }
}

/* Gives each node without rows the last row of the node that has the most. */
static void
leave_none_empty(size_t nodes, size_t rows, size_t *owner, size_t *held)
{
    for (size_t i = 0; i < nodes; i++) {
        size_t rich = 0, j = rows;

        if (held[i] > 0)
            continue;
        for (size_t k = 1; k < nodes; k++)
            if (held[k] > held[rich])
                rich = k;
        while (owner[--j] != rich)
            continue;
        owner[j] = i;
        held[rich]--;
        held[i]++;
    }
}

/* Groups the rows by owner with a stable counting sort. Overwrites the row counts in `held`. */
static void
gather(p2pi_partition *out, size_t rows, const size_t *owner, size_t *held)
{
    out->cut[0] = 0;
    for (size_t i = 0; i < out->nodes; i++) {
        out->cut[i + 1] = out->cut[i] + held[i];
        held[i] = out->cut[i];
    }
    for (size_t j = 0; j < rows; j++)
        out->order[held[owner[j]]++] = j;
}

/* Splits the rows of each class among the nodes in proportions drawn from a Dirichlet distribution. */
static p2p_status
dirichlet(const partition_param *param, const p2pi_deck *m, p2pi_partition *out)
{
    const size_t n = out->nodes;
    size_t *memory, *owner, *held;
    double *share;
    uint32_t class = 0;

    if (m->classes->count == 0)
        return p2p_fail(P2P_EINVAL,
                        "shard rule \"dirichlet\": needs labels that are classes: integers, at most %d of them",
                        P2PI_CLASSES_MAX);
    P2P_TRY(sort_by_label(m, out->order));
    memory = calloc(m->rows + 2 * n, sizeof *memory);
    share = calloc(n, sizeof *share);
    if (memory == NULL || share == NULL) {
        free(memory);
        free(share);
        return p2pi_fail_memory("shard", m->rows * sizeof *memory);
    }
    owner = memory;
    held = memory + m->rows;
    for (size_t at = 0, end; at < m->rows; at = end, class ++) {
        for (end = at; end < m->rows && m->labels[out->order[end]] == m->labels[out->order[at]]; end++)
            continue;
        draw_shares(param, class, n, share);
        partition_class(out->order + at, end - at, share, n, owner, held);
    }
    leave_none_empty(n, m->rows, owner, held);
    gather(out, m->rows, owner, held);
    free(memory);
    free(share);
    return P2P_OK;
}

static p2p_status
refuse_sites(const p2pi_sites *sites, size_t nodes)
{
    enum { NAMES_SHOWN = 5 };
    char list[160] = "";

    for (size_t i = 0; i < sites->count && i <= NAMES_SHOWN; i++)
        p2pi_text_append(list, sizeof list, "%s%.24s", i > 0 ? ", " : "", i < NAMES_SHOWN ? sites->names[i] : "...");
    return p2p_fail(P2P_EINVAL, "shard column:%s: %zu nodes: expected %zu, one for each value of the column (%s)",
                    sites->column, nodes, sites->count, list);
}

/* A counting sort. cut[i + 1] is first the start of node i, and moves to its end. */
static p2p_status
by_column(const partition_param *param, const p2pi_deck *m, p2pi_partition *out)
{
    const p2pi_sites *sites = &m->sites;

    if (sites->count == 0 || strcmp(sites->column, param->name.s) != 0)
        return p2p_fail(P2P_EINVAL, "shard column:%s: expected a data set that was read with this shard rule",
                        param->name.s);
    if (out->nodes != sites->count)
        return out->nodes == 1 ? contiguous(param, m, out) : refuse_sites(sites, out->nodes);
    for (size_t j = 0; j < m->rows; j++)
        out->cut[sites->of_row[j] + 2]++;
    for (size_t i = 0; i < out->nodes; i++) {
        if (out->cut[i + 2] == 0)
            return p2p_fail(
                P2P_EINVAL,
                "shard column:%s: validation takes all rows of \"%s\": expected fewer rows, or another seed",
                sites->column, sites->names[i]);
        out->cut[i + 2] += out->cut[i + 1];
    }
    for (size_t j = 0; j < m->rows; j++)
        out->order[out->cut[sites->of_row[j] + 1]++] = j;
    out->by_site = true;
    return P2P_OK;
}

/* A single file cannot serve as the local file of every node. */
static p2p_status
own(const partition_param *param, const p2pi_deck *m, p2pi_partition *out)
{
    if (out->nodes == 1)
        return contiguous(param, m, out);
    return p2p_fail(P2P_EINVAL,
                    "shard rule \"own\" is for p2popt node, but here %zu nodes share one file: "
                    "expected a rule that distributes it, such as contiguous",
                    out->nodes);
}

#define VALIDATION                                                                                                   \
    {                                                                                                                \
        "validation", P2P_OPT_COUNT, "0", "0", "100%", "number or percentage of the rows that are held out",         \
            offsetof(partition_param, validation)                                                                    \
    }

static const p2p_option seed_option[] = {
    { "seed", P2P_OPT_INT, "1", "0", NULL, "seed of the random choices", offsetof(partition_param, seed) },
    VALIDATION,
    { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 },
};
static const p2p_option dirichlet_options[] = {
    { "alpha", P2P_OPT_REAL, "0.5", "(0", "1e6", "concentration; small values give each node few classes",
      offsetof(partition_param, alpha) },
    { "seed", P2P_OPT_INT, "1", "0", NULL, "seed of the fractions", offsetof(partition_param, seed) },
    VALIDATION,
    { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 },
};
static const p2p_option column_options[] = {
    { "name", P2P_OPT_TEXT, "", NULL, NULL, "name or number of the column", offsetof(partition_param, name) },
    { "seed", P2P_OPT_INT, "1", "0", NULL, "seed for choosing the validation rows", offsetof(partition_param, seed) },
    VALIDATION,
    { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 },
};
static const p2p_option own_options[] = {
    { "rows", P2P_OPT_INT, "0", "0", "1e15", "total rows over all nodes, for weights=samples; 0: unknown",
      offsetof(partition_param, rows) },
    { "features", P2P_OPT_INT, "0", "0", "4294967295", "number of features at every node; 0: as many as in its file",
      offsetof(partition_param, features) },
    VALIDATION,
    { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 },
};
static const rule_vt rules[] = {
    { { "contiguous", "equal blocks in file order", "", seed_option, sizeof(partition_param) }, contiguous, 0 },
    { { "shuffled", "equal blocks of the shuffled rows", "", seed_option, sizeof(partition_param) },
      shuffled,
      P2P_SPEC_DRAWS },
    { { "by-label", "equal blocks of the rows sorted by label: few classes per node", "", seed_option,
        sizeof(partition_param) },
      by_label,
      0 },
    { { "dirichlet", "random fractions of each class", "arXiv:1909.06335", dirichlet_options,
        sizeof(partition_param) },
      dirichlet,
      P2P_SPEC_DRAWS },
    { { "own", "each node has its own file", "", own_options, sizeof(partition_param) }, own, P2P_SPEC_OWN_TABLES },
    { { "column", "one node for each value of a column", "", column_options, sizeof(partition_param) },
      by_column,
      P2P_SPEC_BY_COLUMN },
    { { "all", "each node has all rows", "", seed_option, sizeof(partition_param) }, all, 0 },
};

static const p2p_component_info *
rule_entry(size_t i)
{
    return i < sizeof rules / sizeof *rules ? &rules[i].entry : NULL;
}

/* column:site is short for column:name=site. */
static p2p_status
parse_column(const p2p_component_info *entry, p2pi_span options, partition_param *param)
{
    const bool bare = options.at[0] == '(' || options.at[strcspn(options.at, ",=")] != '=';
    char text[2 * P2P_TEXT_MAX] = "";

    p2pi_text_append(text, sizeof text, "%s%.*s", bare ? "name=" : "", (int)options.len, options.at);
    P2P_TRY(p2pi_spec_parse("shard rule", entry, p2pi_span_of(text), param));
    if (param->name.s[0] == '\0')
        return p2p_fail(P2P_EPARSE, "shard rule \"column\": no column is named: expected column:NAME");
    return P2P_OK;
}

static p2p_status
parse(const char *rule, size_t *index, partition_param *param)
{
    p2pi_span name, options;

    p2pi_spec_split(p2pi_span_of(rule ? rule : "contiguous"), &name, &options);
    P2P_TRY(p2pi_spec_find("shard rule", name, rule_entry, index));
    if (rules[*index].partition == by_column)
        return parse_column(&rules[*index].entry, options, param);
    return p2pi_spec_parse("shard rule", &rules[*index].entry, options, param);
}

static size_t
held_out_rows(p2p_count wanted, size_t rows)
{
    return wanted.count > 0 || wanted.share > 0 ? p2p_count_of(wanted, rows) : 0;
}

p2p_status
p2pi_partition_spec(const char *text, p2p_spec *out)
{
    char canonical[P2PI_SPEC_MAX];
    partition_param param;
    size_t i;
    unsigned traits;

    P2P_TRY(parse(text, &i, &param));
    traits = rules[i].traits | (held_out_rows(param.validation, 1) > 0 ? P2P_SPEC_HOLDS_OUT : 0);
    if (rules[i].partition != contiguous || (traits & P2P_SPEC_HOLDS_OUT) ||
        !p2pi_option_is_usual(seed_option, &param))
        traits |= P2P_SPEC_NEEDS_DATA;
    p2pi_spec_format(&rules[i].entry, &param, canonical, sizeof canonical);
    return p2pi_spec_fill(out, canonical, &rules[i].entry, traits);
}

p2p_status
p2pi_partition_check(const char *rule, p2pi_shard_rule *out)
{
    partition_param param;
    size_t index;

    P2P_TRY(parse(rule, &index, &param));
    *out = (p2pi_shard_rule){ .own = rules[index].partition == own,
                              .rows = (size_t)param.rows,
                              .features = (size_t)param.features,
                              .column = param.name,
                              .validation = param.validation };
    return P2P_OK;
}

/* order = the rows that are kept, ascending, then those held out: the last of a random permutation. */
static p2p_status
hold_out(const partition_param *param, size_t rows, size_t held, size_t *order)
{
    p2p_random r = p2p_random_open((uint64_t)param->seed, 0, 0, P2P_STREAM_DATA);
    uint8_t *out = calloc(rows, 1);
    size_t kept = 0;

    if (out == NULL)
        return p2pi_fail_memory("shard", rows);
    p2p_random_permutation(&r, rows, order);
    for (size_t j = rows - held; j < rows; j++)
        out[order[j]] = 1;
    for (size_t j = 0; j < rows; j++)
        if (!out[j])
            order[kept++] = j;
    free(out);
    return P2P_OK;
}

/* The scheme sees only the rows that are not held out. */
static p2p_status
partition_kept(const rule_vt *rule, const partition_param *param, const p2pi_deck *m, size_t held,
               p2pi_partition *out)
{
    const size_t kept = m->rows - held;
    size_t *row = calloc(m->rows, sizeof *row);
    double *labels = malloc(kept * sizeof *labels);
    uint32_t *sites = malloc(kept * sizeof *sites);
    const p2pi_deck rest = {
        .rows = kept,
        .labels = labels,
        .classes = m->classes,
        .sites = { .column = m->sites.column, .count = m->sites.count, .names = m->sites.names, .of_row = sites }
    };
    p2p_status st;

    if (row == NULL || labels == NULL || sites == NULL)
        st = p2pi_fail_memory("shard", m->rows * sizeof *row);
    else
        st = hold_out(param, m->rows, held, row);
    for (size_t j = 0; j < kept && st == P2P_OK; j++) {
        labels[j] = m->labels[row[j]];
        sites[j] = m->sites.count > 0 ? m->sites.of_row[row[j]] : 0;
    }
    if (st == P2P_OK)
        st = rule->partition(param, &rest, out);
    if (st == P2P_OK) {
        for (size_t j = 0; j < kept; j++)
            out->order[j] = row[out->order[j]];
        memcpy(out->order + kept, row + kept, held * sizeof *row);
    }
    free(row);
    free(labels);
    free(sites);
    return st;
}

p2p_status
p2pi_partition_make(p2pi_partition *out, const char *rule, size_t nodes, const p2pi_deck *deck)
{
    const size_t rows = deck->rows;
    partition_param param;
    size_t index, held;
    p2p_status st;

    memset(out, 0, sizeof *out);
    P2P_TRY(parse(rule, &index, &param));
    held = held_out_rows(param.validation, rows);
    if (nodes == 0 || rows - held < nodes)
        return p2p_fail(P2P_EINVAL, "%zu rows for %zu nodes%s: expected at least one row per node", rows - held,
                        nodes, held > 0 ? ", excluding the validation rows" : "");
    out->nodes = nodes;
    if ((out->order = calloc(rows, sizeof *out->order)) == NULL ||
        (out->cut = calloc(nodes + 2, sizeof *out->cut)) == NULL)
        st = p2pi_fail_memory("shard", rows * sizeof *out->order);
    else
        st = held > 0 ? partition_kept(&rules[index], &param, deck, held, out)
                      : rules[index].partition(&param, deck, out);
    if (st == P2P_OK)
        out->cut[nodes + 1] = rows;
    if (st == P2P_OK && rules[index].partition == all)
        st = repeat_rows(out);
    if (st != P2P_OK)
        p2pi_partition_clear(out);
    return st;
}

p2p_status
p2pi_partition_place(const p2pi_partition *self, size_t node, p2p_data *shard)
{
    P2P_TRY(p2pi_data_count_sites(shard, self->nodes));
    for (size_t i = 0; i < self->nodes; i++)
        shard->site_rows[i] = self->cut[i + 1] - self->cut[i];
    shard->schema.site_names = self->by_site ? shard->whole->site_names : NULL;
    shard->total = node < self->nodes ? self->cut[self->nodes] : shard->rows.rows;
    shard->first = self->cut[node];
    shard->is_in_order = self->cut[self->nodes + 1] == self->cut[self->nodes];
    for (size_t j = self->cut[node]; j < self->cut[node + 1]; j++)
        shard->is_in_order &= self->order[j] == j;
    return P2P_OK;
}

void
p2pi_partition_clear(p2pi_partition *self)
{
    free(self->order);
    free(self->cut);
    memset(self, 0, sizeof *self);
}
