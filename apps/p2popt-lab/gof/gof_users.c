#include "gof/gof_users.h"

#include "gof/gof_domain.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

/* Files have few digits, and hands round generously: three times 0.33 is meant to be 1. */
static const double sum_slack = 0.02;

static p2p_status
take_reference(const gof_users *u, const char *path)
{
    double sum = 0;

    for (size_t x = 0; x < u->p.count; x++) {
        if (u->p.value[x] < 0)
            return p2p_fail(P2P_EINVAL, "%s:%zu: %g: expected a probability", path, u->p.line[x], u->p.value[x]);
        sum += u->p.value[x];
    }
    if (u->p.count < 2 || u->p.count > GOF_SYMBOLS_MAX)
        return p2p_fail(P2P_EINVAL, "%s: %zu symbols: expected 2 to %d", path, u->p.count, GOF_SYMBOLS_MAX);
    if (fabs(sum - 1) > sum_slack)
        return p2p_fail(P2P_EINVAL, "%s: the probabilities sum to %.9g: expected 1 within %g", path, sum, sum_slack);
    for (size_t x = 0; x < u->p.count; x++)
        u->p.value[x] /= sum;
    return P2P_OK;
}

static p2p_status
check_symbols(const gof_users *u, const char *path)
{
    for (size_t i = 0; i < u->symbols.count; i++) {
        const double x = u->symbols.value[i];

        if (!(x >= 0 && x < (double)u->p.count) || x != floor(x))
            return p2p_fail(P2P_EINVAL, "%s:%zu: symbol %g: expected an integer from 0 to %zu", path,
                            u->symbols.line[i], x, u->p.count - 1);
    }
    return P2P_OK;
}

/* Rows go to nodes by the swarm's rule for shards; symbols are put in order of their nodes. */
static p2p_status
distribute(gof_users *u, const char *shard)
{
    const size_t nodes = u->nodes;
    p2p_data *all, **part = calloc(nodes, sizeof *part);
    double *to = u->symbols.value;
    p2p_status st;

    u->first = calloc(nodes + 1, sizeof *u->first);
    if (part == NULL || u->first == NULL)
        st = p2p_fail(P2P_ENOMEM, "no memory for %zu nodes", nodes);
    else if ((st = p2p_data_from_dense(&all, u->symbols.count, 1, to, to)) == P2P_OK) {
        st = p2p_data_split(all, shard, nodes, part);
        p2p_data_destroy(&all);
    }
    for (size_t i = 0; i < nodes && st == P2P_OK; i++) {
        const size_t rows = p2p_data_rows(part[i]);

        memcpy(to + u->first[i], p2p_data_labels(part[i]), rows * sizeof *to);
        u->first[i + 1] = u->first[i] + rows;
        p2p_data_destroy(&part[i]);
    }
    free(part);
    return st;
}

p2p_status
gof_users_read(gof_users *out, const char *reference, const char *data, const char *column, const char *shard,
               size_t nodes)
{
    p2p_status st;

    *out = (gof_users){ .nodes = nodes };
    if (data[0] == '\0')
        return p2p_fail(P2P_EINVAL, "no data: give --data FILE");
    if ((st = gof_column_read(&out->p, reference, NULL)) != P2P_OK ||
        (st = take_reference(out, reference)) != P2P_OK ||
        (st = gof_column_read(&out->symbols, data, column)) != P2P_OK || (st = check_symbols(out, data)) != P2P_OK)
        return st;
    out->count = out->symbols.count;
    return distribute(out, shard);
}

void
gof_users_clear(gof_users *self)
{
    gof_column_clear(&self->p);
    gof_column_clear(&self->symbols);
    free(self->first);
    self->first = NULL;
}
