#include "privacy/site_limits.h"

#include "base/spec.h"
#include "data/data_read.h"
#include "data/row_groups.h"
#include "privacy/heavy_rows.h"
#include "problem/problems.h"
#include "swarm/description.h"

#include <p2popt/unstable/masks.h>
#include <p2popt/unstable/swarm_details.h>
#include <stdio.h>

typedef struct {
    int64_t rows, level_rows, sites;
    p2p_count parameters;
} limits_param;

static const p2p_option options[] = {
    { "rows", P2P_OPT_INT, "11", "1", "1e9", "minimum rows for training", offsetof(limits_param, rows) },
    { "level-rows", P2P_OPT_INT, "3", "1", "1e9", "minimum rows of a level", offsetof(limits_param, level_rows) },
    { "parameters", P2P_OPT_COUNT, "33%", "1", NULL, "maximum parameters per row",
      offsetof(limits_param, parameters) },
    { "sites", P2P_OPT_INT, "auto", "1", "1e9", "minimum sites", offsetof(limits_param, sites) },
    { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 },
};
static const p2p_entry entry = { "limits", "the limits of a site", "", options, sizeof(limits_param) };

/* A single node sends nothing. Fewer than three sites have no masks, so the consent covers their number. */
p2p_status
p2pi_site_limits_read(p2pi_site_limits *out, const p2p_node_config *config, int is_site)
{
    const char *usual = is_site ? "" : "none", *text = config->limits != NULL ? config->limits : usual;
    limits_param given;
    p2p_status st;

    *out = (p2pi_site_limits){ 1, 1, { 1, config->allow_rare }, INFINITY };
    if (strcmp(text, "none") == 0)
        return P2P_OK;
    if ((st = p2pi_spec_parse("site", &entry, p2pi_span_of(text), &given)) != P2P_OK ||
        p2p_swarm_size(config->swarm) == 1)
        return st;
    out->rows = (size_t)given.rows;
    out->level.rows = (size_t)given.level_rows;
    out->parameters = given.parameters.share > 0 ? given.parameters.share : (double)given.parameters.count;
    if (given.sites != P2P_AUTO_INT)
        out->sites = (size_t)given.sites;
    else
        out->sites = p2p_swarm_unmasked(config->swarm) != NULL ? 1 : 3;
    return P2P_OK;
}

/* The author of a description could otherwise switch the limits off, by calling the table a file of all nodes. */
p2p_status
p2pi_site_limits_refuse_idle(const p2p_node_config *config)
{
    const char *shard = config->swarm->values.shard.s;
    const char *const names[] = { "allow-rare", "limits", "record" };
    const char *const values[] = { config->allow_rare, config->limits, config->record };
    size_t i = 0;

    while (i < sizeof values / sizeof *values && values[i] == NULL)
        i++;
    if (i == sizeof values / sizeof *values)
        return P2P_OK;
    if (config->problem != NULL)
        return p2p_fail(P2P_EINVAL, "%s=%.40s does nothing with the problem of a program: expected an own table",
                        names[i], values[i]);
    return p2p_fail(P2P_EINVAL, "%s=%.40s does nothing with shard=%s: expected shard own", names[i], values[i],
                    shard);
}

/* ---- the table */

p2p_status
p2pi_own_table_scan(p2pi_scan **out, const p2p_swarm *swarm, size_t rank, const p2pi_shard_rule *rule)
{
    const char *name = p2p_swarm_node_name(swarm, rank);

    return p2pi_site_scan(out, swarm->values.data.s, rule, name != NULL ? name : p2p_swarm_label(swarm, rank).s);
}

static p2p_status
check_sites(const p2pi_site_limits *self, const p2p_swarm *swarm)
{
    const size_t sites = swarm->values.min_nodes > 0 ? (size_t)swarm->values.min_nodes : p2p_swarm_size(swarm);

    if (sites >= self->sites)
        return P2P_OK;
    return p2p_fail(P2P_EINVAL,
                    "the run may begin with %zu site%s: expected at least %zu: add sites, or start that node with "
                    "`limits` sites=%zu",
                    sites, p2pi_plural(sites), self->sites, sites);
}

/* The error does not have the number of rows, which this limit protects. */
static p2p_status
check_rows(const p2pi_site_limits *self, const p2pi_scan *scan, p2pi_breach *breach)
{
    const size_t rows = scan->rows - (size_t)scan->profile.held_out;

    if (rows >= self->rows)
        return P2P_OK;
    snprintf(breach->warning, sizeof breach->warning,
             "the table has %zu row%s for training: the node will not train with this file without `limits` rows=%zu",
             rows, p2pi_plural(rows), rows);
    return p2p_fail(P2P_EINVAL,
                    "its table has fewer than %zu rows for training, so its sums can identify a person: add rows, or "
                    "start that node with a lower `limits` rows=N",
                    self->rows);
}

static p2p_status
check_levels(const p2pi_site_limits *self, const p2pi_scan *scan, p2pi_breach *breach)
{
    p2pi_rare_level rare;

    p2pi_rare_level_find(&rare, scan, self->level);
    if (rare.column.s[0] == '\0')
        return P2P_OK;
    if (rare.is_header)
        snprintf(breach->warning, sizeof breach->warning,
                 "the names of the columns look like a row: the node will not train with this file without "
                 "`allow_rare` header");
    else
        snprintf(breach->warning, sizeof breach->warning,
                 "%s of column %s has fewer than %zu rows: the node will not train with this file without "
                 "`allow_rare` %s",
                 rare.level, rare.column.s, self->level.rows, rare.column.s);
    return p2pi_rare_level_refuse(&rare, self->level);
}

static p2p_status
check_weights(const p2pi_site_limits *self, const p2pi_problem_vt *problem, p2pi_scan *scan)
{
    p2pi_title column;
    const p2p_status st = p2pi_heavy_rows_find(&column, scan, problem->link, self->level);

    if (st != P2P_OK || column.s[0] == '\0')
        return st;
    return p2p_fail(P2P_EREFUSED,
                    "column %s gives most of the weight to fewer than %zu rows, whose sums can identify a person: "
                    "check its role and its units, or start that node with `allow_rare` %s",
                    column.s, self->level.rows, column.s);
}

p2p_status
p2pi_site_limits_apply(const p2pi_site_limits *self, const p2p_swarm *swarm, const p2pi_shard_rule *rule,
                       p2pi_scan *scan, p2pi_breach *breach)
{
    const p2pi_problem_vt *problem = p2pi_problem_row(&swarm->values.problem);
    p2p_status st;

    *breach = (p2pi_breach){ { P2P_OK, "" }, "" };
    if (problem == NULL ||
        !p2pi_problem_has_classes(problem)) /* the labels of a regression must not leave the site */
        p2pi_profile_forget_classes(&scan->profile);
    p2pi_rare_codes_forget(&scan->profile, self->level);
    if ((st = check_sites(self, swarm)) == P2P_OK && (st = check_rows(self, scan, breach)) == P2P_OK &&
        (st = check_levels(self, scan, breach)) == P2P_OK &&
        (st = p2pi_row_groups_arrange(scan, rule->folds, self->level)) == P2P_OK)
        st = check_weights(self, problem, scan);
    if (st != P2P_EINVAL && st != P2P_EREFUSED)
        return st;
    breach->error.status = st;
    snprintf(breach->error.text, sizeof breach->error.text, "%s", p2p_last_error());
    if (breach->warning[0] == '\0')
        snprintf(breach->warning, sizeof breach->warning, "the node will not train: %s", breach->error.text);
    return P2P_OK;
}

/* ---- parameters */

/* A member subtracts its own share from a sum. The largest other site thus learns the sum over the fewest rows. */
static double
smallest_pool(const p2p_data *data, size_t rank)
{
    const size_t *rows = data->schema.site_rows;
    size_t all = 0, largest = 0;

    for (size_t i = 0; i < data->schema.site_count; i++) {
        all += rows[i];
        largest = i != rank && rows[i] > largest ? rows[i] : largest;
    }
    /* The numbers of the sites include their held-out rows. */
    return floor((double)(all - largest) * (double)data->total / (double)all);
}

/* The sums of the fits without each fold give the sums of each fold. The result is 1 without folds. */
static double
smallest_fold(const p2p_data *data)
{
    size_t rows[P2PI_HELD_OUT] = { 0 }, least = data->rows.rows;

    for (size_t j = 0; data->folds != NULL && j < data->rows.rows; j++)
        rows[data->folds[j]]++;
    for (size_t f = 0; f < P2PI_HELD_OUT; f++)
        least = rows[f] > 0 && rows[f] < least ? rows[f] : least;
    return (double)least / (double)data->rows.rows;
}

p2p_status
p2pi_site_limits_parameters(const p2pi_site_limits *self, const p2p_swarm *swarm, size_t rank, const p2p_data *data,
                            size_t parameters)
{
    const int is_masked = p2p_swarm_unmasked(swarm) == NULL;
    const int has_folds = data->folds != NULL;
    const double rows =
        round(smallest_fold(data) * (is_masked ? smallest_pool(data, rank) : (double)data->rows.rows));
    const double needed = (double)parameters / rows;

    if (needed <= self->parameters)
        return P2P_OK;
    return p2p_fail(P2P_EINVAL,
                    "the model has %zu parameters for the %.0f rows of %s%s: expected at most %g per row: use fewer "
                    "columns%s, or start that node with `limits` parameters=%.0f%s",
                    parameters, rows, has_folds ? "one fold of " : "",
                    is_masked ? "all sites without the largest other one" : "its table", self->parameters,
                    has_folds ? " or folds" : "", ceil(needed <= 1 ? 100 * needed : needed), needed <= 1 ? "%" : "");
}
