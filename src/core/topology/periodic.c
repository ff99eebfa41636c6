/*
 * A periodic sequence of graphs, each read from a file: round k uses graph k modulo their number. Only their union
 * must be connected. Each graph uses the weights in its file, or Metropolis weights if there are none.
 */
#include "core/topology/files/graph_files.h"
#include "core/topology/generator.h"
#include "core/topology/schedule.h"

#include <math.h>
#include <stdio.h>

typedef struct {
    p2p_text files;
} periodic_param;

static const p2p_option periodic_options[] = {
    { "files", P2P_OPT_TEXT, "", NULL, NULL, "edge lists, GraphML or .npy files, joined by +",
      offsetof(periodic_param, files) },
    { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 },
};

/* Read the files of the list one by one. k is the position in the list. */
static p2p_status
each_file(const periodic_param *p, p2p_status (*visit)(void *user, size_t k, const p2pi_edges *graph), void *user)
{
    p2pi_span rest = p2pi_span_of(p->files.s), piece;
    p2p_status st = P2P_OK;

    for (size_t k = 0; st == P2P_OK && p2pi_span_next(&rest, '+', &piece); k++) {
        char path[P2P_TEXT_MAX];
        p2pi_edges graph = { .partial = true };

        if (piece.len == 0)
            return p2p_fail(P2P_EINVAL, "topology \"periodic\": a path is missing; expected periodic:PATH+PATH...");
        snprintf(path, sizeof path, "%.*s", (int)piece.len, piece.at);
        st = p2pi_graph_read(&graph, path, false);
        if (st == P2P_OK)
            st = visit(user, k, &graph);
        p2pi_edges_clear(&graph);
    }
    return st;
}

/* Adds the edges of one graph, except loops, to the union. */
static p2p_status
append(void *user, size_t k, const p2pi_edges *from)
{
    p2pi_edges *out = user;

    (void)k;
    if (out->notice[0] == '\0')
        p2pi_edges_note(out, from->notice);
    if (from->nodes > out->nodes)
        P2P_TRY(p2pi_edges_set_nodes(out, from->nodes));
    for (size_t e = 0; e < from->count; e++)
        if (from->ends[2 * e] != from->ends[2 * e + 1])
            P2P_TRY(p2pi_edges_add(out, from->ends[2 * e], from->ends[2 * e + 1]));
    return P2P_OK;
}

static p2p_status
build_periodic(const p2pi_graph_request *r, p2pi_edges *out)
{
    P2P_TRY(each_file(r->param, append, out));
    if (r->nodes != 0 && out->nodes > r->nodes)
        return p2p_fail(P2P_EINVAL, "topology \"periodic\": its files have %zu nodes, but %zu were requested",
                        out->nodes, r->nodes);
    if (r->nodes == 0)
        return P2P_OK;
    return p2pi_edges_set_nodes(out, r->nodes);
}

/* Enters the edges of one round's graph in its row of the schedule, with their weights, or 1 if they have none. */
static p2p_status
mark(const p2p_topology *self, const p2pi_edges *from, double *row)
{
    for (size_t e = 0; e < from->count; e++) {
        uint32_t u = from->ends[2 * e], v = from->ends[2 * e + 1];
        double w = from->weights ? from->weights[e] : 1;
        size_t at;

        if (u == v)
            continue;
        if (u >= self->nodes || v >= self->nodes || (at = p2pi_topology_find(self, u, v)) == SIZE_MAX)
            return p2p_fail(P2P_EIO, "%s: the file changed while it was being read", from->source);
        row[at] = w;
        row[p2pi_topology_find(self, v, u)] = w;
    }
    return P2P_OK;
}

static size_t
degree_in(const p2p_topology *self, const double *row, size_t i)
{
    size_t degree = 0;

    for (size_t k = self->start[i]; k < self->start[i + 1]; k++)
        degree += row[k] > 0;
    return degree;
}

static void
metropolis(const p2p_topology *self, double *row)
{
    for (size_t i = 0; i < self->nodes; i++)
        for (size_t k = self->start[i]; k < self->start[i + 1]; k++)
            if (row[k] > 0) {
                size_t here = degree_in(self, row, i), there = degree_in(self, row, self->peers[k]);

                row[k] = 1.0 / (1.0 + (double)(here > there ? here : there));
            }
}

/* Each node's edge weights must be non-negative with a sum of at most 1. A loop must bring that sum to 1. */
static p2p_status
check(const p2p_topology *self, const p2pi_edges *from, const double *row)
{
    for (size_t i = 0; i < self->nodes; i++) {
        double sum = 0;

        for (size_t k = self->start[i]; k < self->start[i + 1]; k++) {
            if (!isfinite(row[k]) || row[k] < 0)
                return p2p_fail(P2P_EINVAL, "%s: row %zu: weight %g: expected at least 0", from->source, i, row[k]);
            sum += row[k];
        }
        if (sum > 1 + 1e-12)
            return p2p_fail(P2P_EINVAL, "%s: row %zu: its edges sum to %.15g; expected at most 1", from->source, i,
                            sum);
        for (size_t e = 0; e < from->count; e++)
            if (from->ends[2 * e] == i && from->ends[2 * e + 1] == i && fabs(sum + from->weights[e] - 1) > 1e-12)
                return p2p_fail(P2P_EINVAL, "%s: row %zu sums to %.15g; expected 1 within 1e-12", from->source, i,
                                sum + from->weights[e]);
    }
    return P2P_OK;
}

/* By Gershgorin's theorem, twice the largest sum of a node's edge weights bounds the norm of I - W. */
static void
raise_beta(p2p_topology *self, const double *row)
{
    for (size_t i = 0; i < self->nodes; i++) {
        double sum = 0;

        for (size_t k = self->start[i]; k < self->start[i + 1]; k++)
            sum += row[k];
        self->schedule->beta = fmax(self->schedule->beta, 2 * sum);
    }
}

static p2p_status
fill_round(void *user, size_t k, const p2pi_edges *from)
{
    p2p_topology *self = user;
    double *row = self->schedule->table + k * 2 * self->edges;

    P2P_TRY(mark(self, from, row));
    if (from->weights == NULL)
        metropolis(self, row);
    raise_beta(self, row);
    return from->weights != NULL ? check(self, from, row) : P2P_OK;
}

static p2p_status
schedule_periodic(const void *param, uint64_t seed, p2p_topology *self)
{
    p2pi_span rest = p2pi_span_of(((const periodic_param *)param)->files.s), piece;
    size_t count = 0;

    (void)seed;
    while (p2pi_span_next(&rest, '+', &piece))
        count++;
    P2P_TRY(p2pi_schedule_new(self, P2P_TOPOLOGY_VARIES, count));
    return each_file(param, fill_round, self);
}

const p2pi_generator p2pi_topology_periodic = {
    .entry = { .name = "periodic",
               .help = "cycles through the graphs in several files, one per round: periodic:a.edges+b.edges",
               .source = "Nedic, Olshevsky, Shi 2017, arXiv:1607.03218",
               .options = periodic_options,
               .param_size = sizeof(periodic_param) },
    .traits = P2PI_BARE | P2PI_OWN_SIZE,
    .build = build_periodic,
    .schedule = schedule_periodic,
};
