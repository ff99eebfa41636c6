/*
 * The average consensus problem, f_i = 0. Each node starts from its own vector, which is random or a row of a file,
 * and an averaging method converges to their mean.
 */
#include "tables/problems/built_in.h"

#include <p2popt/random.h>

#include <inttypes.h>
#include <string.h>

typedef struct {
    int64_t dim;
} consensus_param;

enum { DIM_DEFAULT = 20 };

/* The column that other problems read as the label is the first entry of the node's vector. */
static size_t
row_width(const p2p_data *data)
{
    return 1 + data->rows.cols;
}

static p2p_status
check_rows(const p2p_problem *self, int64_t dim)
{
    const p2p_data *data = self->data;
    const size_t total = data->own ? self->nodes * data->rows.rows : data->total;

    if (total != self->nodes || data->rows.rows != 1)
        return p2p_fail(P2P_EINVAL, "%zu rows of data for %zu nodes: expected one row per node", total, self->nodes);
    if (dim != P2P_AUTO_INT && (size_t)dim != row_width(data))
        return p2p_fail(P2P_EINVAL, "dim=%" PRId64 ": the rows of the data have %zu entries", dim, row_width(data));
    return P2P_OK;
}

static p2p_status
consensus_open(p2p_problem *self)
{
    const consensus_param *s = self->state;
    size_t dim = s->dim == P2P_AUTO_INT ? DIM_DEFAULT : (size_t)s->dim;

    if (self->data != NULL) {
        P2P_TRY(check_rows(self, s->dim));
        dim = row_width(self->data);
    }
    return p2pi_problem_layer(self, "x", dim, 1, 0);
}

static double
consensus_value(p2p_problem *self, const double *x, const size_t *idx, size_t count)
{
    (void)self, (void)x, (void)idx, (void)count;
    return 0;
}

static void
consensus_grad(p2p_problem *self, const double *x, const size_t *idx, size_t count, double *g)
{
    (void)x, (void)idx, (void)count;
    memset(g, 0, self->dim * sizeof *g);
}

/* Starts at the node's data row or, without data, at a standard normal vector that differs between nodes. */
static void
consensus_start(p2p_problem *self, double *x)
{
    p2p_random r = p2p_random_open(self->seed, (uint32_t)self->node, 0, P2P_STREAM_INIT);

    if (self->data != NULL) {
        x[0] = self->data->labels[0];
        p2pi_rows_get(&self->data->rows, 0, x + 1);
        return;
    }
    p2p_random_normal(&r, self->dim, x);
}

static const p2p_option consensus_options[] = {
    { "dim", P2P_OPT_INT, "auto", "1", "1e9", "dimension; auto: from the data, or 20",
      offsetof(consensus_param, dim) },
    { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 },
};
const p2pi_problem_vt p2pi_problem_consensus = {
    .entry = { .name = "consensus",
               .help = "f = 0: agree on the mean of random initial points, or of the rows of a file",
               .source = "DeGroot, JASA 1974",
               .options = consensus_options,
               .param_size = sizeof(consensus_param) },
    .traits = P2PI_PROBLEM_VALUES,
    .flags = P2P_PROBLEM_CONSENSUS,
    .state_size = sizeof(consensus_param),
    .open = consensus_open,
    .value = consensus_value,
    .grad = consensus_grad,
    .start = consensus_start,
};
