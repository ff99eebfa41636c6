/* Input of the goodness-of-fit test: the reference distribution, and the symbols held by each node's users. */
#include "gof/gof_users.h"

#include "common/data_file.h"
#include "gof/gof_domain.h"

#include <limits.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Files have rounded numbers: three times 0.33 is meant to be 1. */
static const double sum_slack = 0.02;

/* The column becomes the labels of the data set. */
static p2p_status
read_column(p2p_data **out, const char *path, const char *column)
{
    const p2p_schema schema = { .size = sizeof schema, .label.name = column };
    char spec[PATH_MAX + sizeof "csv:"];

    snprintf(spec, sizeof spec, "%s%s", strchr(path, ':') == NULL ? "csv:" : "", path);
    P2P_TRY(p2p_data_read_as(out, spec, &schema));
    data_file_report_guesses(*out);
    return P2P_OK;
}

static p2p_status
take_reference(gof_users *u, const p2p_data *reference, const char *path)
{
    const double *p = p2p_data_labels(reference);
    double sum = 0;

    u->symbols = p2p_data_rows(reference);
    for (size_t x = 0; x < u->symbols; x++) {
        if (!(p[x] >= 0))
            return p2p_fail(P2P_EINVAL, "%s: row %zu: %g: expected a probability", path, x + 1, p[x]);
        sum += p[x];
    }
    if (u->symbols < 2 || u->symbols > GOF_SYMBOLS_MAX)
        return p2p_fail(P2P_EINVAL, "%s: %zu symbols: expected 2 to %d", path, u->symbols, GOF_SYMBOLS_MAX);
    if (fabs(sum - 1) > sum_slack)
        return p2p_fail(P2P_EINVAL, "%s: the probabilities sum to %.9g: expected 1 within %g", path, sum, sum_slack);
    if ((u->p = calloc(u->symbols, sizeof *u->p)) == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for %zu symbols", u->symbols);
    for (size_t x = 0; x < u->symbols; x++)
        u->p[x] = p[x] / sum;
    return P2P_OK;
}

static p2p_status
check_symbols(const gof_users *u, const p2p_data *users, const char *path)
{
    for (size_t i = 0; i < p2p_data_rows(users); i++) {
        const double x = p2p_data_labels(users)[i];

        if (!(x >= 0 && x < (double)u->symbols) || x != floor(x))
            return p2p_fail(P2P_EINVAL, "%s: row %zu: symbol %g: expected an integer from 0 to %zu", path, i + 1, x,
                            u->symbols - 1);
    }
    return P2P_OK;
}

static p2p_status
join_shards(gof_users *u, p2p_data *const *shards)
{
    for (size_t i = 0; i < u->nodes; i++)
        u->first[i + 1] = u->first[i] + p2p_data_rows(shards[i]);
    u->count = u->first[u->nodes];
    if ((u->symbol = calloc(u->count, sizeof *u->symbol)) == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for %zu users", u->count);
    for (size_t i = 0; i < u->nodes; i++)
        memcpy(u->symbol + u->first[i], p2p_data_labels(shards[i]), p2p_data_rows(shards[i]) * sizeof *u->symbol);
    return P2P_OK;
}

static p2p_status
distribute(gof_users *u, const p2p_data *users, const char *rule)
{
    p2p_data **shards = calloc(u->nodes, sizeof *shards);
    p2p_status st;

    u->first = calloc(u->nodes + 1, sizeof *u->first);
    if (shards == NULL || u->first == NULL) {
        st = p2p_fail(P2P_ENOMEM, "no memory for %zu nodes", u->nodes);
    } else {
        st = p2p_data_split(users, rule, u->nodes, shards);
        if (st == P2P_OK)
            st = join_shards(u, shards);
    }
    for (size_t i = 0; shards != NULL && i < u->nodes; i++)
        p2p_data_destroy(&shards[i]);
    free(shards);
    return st;
}

p2p_status
gof_users_read_distribution(gof_users *out, const char *path)
{
    p2p_data *table;
    p2p_status st;

    *out = (gof_users){ .p = NULL };
    st = read_column(&table, path, NULL);
    if (st == P2P_OK)
        st = take_reference(out, table, path);
    p2p_data_destroy(&table);
    return st;
}

p2p_status
gof_users_read(gof_users *out, const char *reference, const char *data, const char *column, const char *shard,
               size_t nodes)
{
    p2p_data *table;
    p2p_status st;

    *out = (gof_users){ .p = NULL };
    if (data[0] == '\0')
        return p2p_fail(P2P_EINVAL, "no data: specify --data FILE");
    P2P_TRY(gof_users_read_distribution(out, reference));
    out->nodes = nodes;
    st = read_column(&table, data, column);
    if (st == P2P_OK)
        st = check_symbols(out, table, data);
    if (st == P2P_OK)
        st = distribute(out, table, shard);
    p2p_data_destroy(&table);
    return st;
}

void
gof_users_clear(gof_users *self)
{
    free(self->p);
    free(self->symbol);
    free(self->first);
    *self = (gof_users){ .p = NULL };
}
