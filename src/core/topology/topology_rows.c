/* Converts an edge list to adjacency rows, and sums and validates the rows of W. */
#include "core/topology/graph.h"

#include "core/base/fail.h"
#include "core/base/text.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

/* An edge may be listed twice, at the indices `before` and `again`, provided that the weights agree. */
static p2p_status
check_repeated(const p2pi_edges *edges, uint32_t before, uint32_t again)
{
    char first[32], second[32];

    if (edges->weights == NULL || edges->weights[before] == edges->weights[again])
        return P2P_OK;
    p2pi_text_real(first, sizeof first, edges->weights[before]);
    p2pi_text_real(second, sizeof second, edges->weights[again]);
    if (edges->lines == NULL)
        return p2p_fail(P2P_EINVAL, "edge %u (%u %u): weight %s, but edge %u gives %s; W must be symmetric", again,
                        edges->ends[2 * again], edges->ends[2 * again + 1], second, before, first);
    return p2p_fail(P2P_EINVAL, "%s:%u: edge %u %u has weight %s, but line %u gives %s; W must be symmetric",
                    p2pi_edges_source(edges), edges->lines[again], edges->ends[2 * again], edges->ends[2 * again + 1],
                    second, edges->lines[before], first);
}

static bool
joins_same_nodes(const uint32_t *ends, size_t e, size_t last)
{
    return (ends[2 * e] == ends[2 * last] && ends[2 * e + 1] == ends[2 * last + 1]) ||
           (ends[2 * e] == ends[2 * last + 1] && ends[2 * e + 1] == ends[2 * last]);
}

/* Removes duplicate edges from the sorted list `order`, and also loops if drop_loops is set. */
static p2p_status
merge(const p2pi_edges *edges, uint32_t *order, size_t *kept, size_t *loops, size_t *merged)
{
    const uint32_t *ends = edges->ends;

    *kept = *loops = *merged = 0;
    for (size_t k = 0; k < edges->count; k++) {
        uint32_t e = order[k], last = *kept > 0 ? order[*kept - 1] : 0;
        bool loop = ends[2 * e] == ends[2 * e + 1];

        if (loop && edges->drop_loops) {
            ++*loops;
        } else if (*kept > 0 && joins_same_nodes(ends, e, last)) {
            P2P_TRY(check_repeated(edges, last, e));
            ++*merged;
        } else {
            order[(*kept)++] = e;
        }
    }
    return P2P_OK;
}

static p2p_status
allocate(p2p_topology *self, size_t nodes, size_t entries)
{
    self->nodes = nodes;
    self->start = calloc(nodes + 1, sizeof *self->start);
    self->peers = malloc((entries + 1) * sizeof *self->peers);
    self->weights = calloc(entries + 1, sizeof *self->weights);
    self->self = malloc(nodes * sizeof *self->self);
    if (self->start == NULL || self->peers == NULL || self->weights == NULL || self->self == NULL)
        return p2pi_fail_memory("topology", entries * (sizeof *self->peers + sizeof *self->weights));
    return P2P_OK;
}

/*
 * Stores both directions of each edge in compressed sparse rows. The edges are sorted by (smaller end, larger end),
 * so each row's peers come out in ascending order.
 */
static void
distribute(p2p_topology *self, const p2pi_edges *edges, const uint32_t *order, size_t kept)
{
    size_t *start = self->start;

    for (size_t k = 0; k < kept; k++) {
        uint32_t u = edges->ends[2 * order[k]], v = edges->ends[2 * order[k] + 1];

        if (u != v) {
            start[u]++;
            start[v]++;
            self->edges++;
        }
    }
    for (size_t i = 0, sum = 0; i <= self->nodes; i++) {
        size_t degree = start[i];

        start[i] = sum;
        sum += degree;
    }
    for (size_t k = 0; k < kept; k++) {
        uint32_t e = order[k], u = edges->ends[2 * e], v = edges->ends[2 * e + 1];
        double w = edges->weights ? edges->weights[e] : 0;

        if (u == v)
            continue;
        self->peers[start[u]] = v;
        self->weights[start[u]++] = w;
        self->peers[start[v]] = u;
        self->weights[start[v]++] = w;
    }
    memmove(start + 1, start, self->nodes * sizeof *start);
    start[0] = 0;
}

/* Completes W from the given weights. w_ii is the weight of a loop, or otherwise 1 minus the rest of the row. */
static p2p_status
take_weights(p2p_topology *self, const p2pi_edges *edges, const uint32_t *order, size_t kept)
{
    p2pi_topology_close_rows(self);
    for (size_t k = 0; k < kept; k++) {
        uint32_t e = order[k];

        if (edges->ends[2 * e] == edges->ends[2 * e + 1])
            self->self[edges->ends[2 * e]] = edges->weights[e];
    }
    self->weighted = true;
    return p2pi_topology_check_weights(self, p2pi_edges_source(edges));
}

static void
tell(p2p_topology *self, const char *format, size_t count)
{
    if (count > 0) {
        p2pi_text_append(self->notice, sizeof self->notice, "%s", self->notice[0] ? ", " : "");
        p2pi_text_append(self->notice, sizeof self->notice, format, count, count > 1 ? "s" : "");
    }
}

/*
 * Builds the adjacency rows, and the notice about any changes to the input. `order` is scratch, one entry per edge.
 */
static p2p_status
fill(p2p_topology *self, p2pi_edges *edges, uint32_t *order)
{
    size_t kept, loops, merged;

    P2P_TRY(p2pi_edges_order(edges, order));
    P2P_TRY(merge(edges, order, &kept, &loops, &merged));
    P2P_TRY(allocate(self, edges->nodes, 2 * kept));
    distribute(self, edges, order, kept);
    if (edges->weights != NULL)
        P2P_TRY(take_weights(self, edges, order, kept));
    self->names = edges->names;
    edges->names = NULL;
    p2pi_text_append(self->notice, sizeof self->notice, "%s", edges->notice);
    tell(self, "%zu repeated edge%s merged", merged);
    tell(self, "%zu loop%s dropped", loops);
    tell(self, "%zu node%s in smaller components dropped", edges->left_out);
    if (edges->directed)
        p2pi_text_append(self->notice, sizeof self->notice, "%sdirected edges treated as undirected",
                         self->notice[0] ? ", " : "");
    return P2P_OK;
}

p2p_status
p2pi_topology_assemble(p2p_topology **out, p2pi_edges *edges)
{
    uint32_t *order;
    p2p_status st;

    *out = NULL;
    if (edges->nodes == 0)
        return p2p_fail(P2P_EINVAL, "%s: no nodes", p2pi_edges_source(edges));
    P2P_TRY(p2pi_edges_check_connected(edges));
    if ((*out = calloc(1, sizeof **out)) == NULL)
        return p2pi_fail_memory("topology", sizeof **out);
    order = malloc((edges->count + 1) * sizeof *order);
    st = order != NULL ? fill(*out, edges, order) : p2pi_fail_memory("edge order", edges->count * sizeof *order);
    free(order);
    if (st != P2P_OK)
        p2p_topology_destroy(out);
    return st;
}

size_t
p2pi_topology_find(const p2p_topology *self, uint32_t u, uint32_t v)
{
    size_t low = self->start[u], high = self->start[u + 1];

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (self->peers[middle] == v)
            return middle;
        if (self->peers[middle] < v)
            low = middle + 1;
        else
            high = middle;
    }
    return SIZE_MAX;
}

/* What is still to be summed of a sparse row. */
typedef struct {
    const uint32_t *peers, *end;
    const double *weights;
} row_cursor;

static int
before(const row_cursor *at, size_t column)
{
    return at->peers < at->end && *at->peers < column;
}

/*
 * Sums `count` columns starting at `from` in the order of NumPy's pairwise summation. Ranges of more than 128
 * columns are halved at a multiple of 8, and shorter ones use eight partial sums. Absent entries would add an exact
 * 0, and are skipped.
 */
static double
pairwise(row_cursor *at, size_t from, size_t count)
{
    double r[8] = { 0 }, sum;
    size_t half = count / 2 - count / 2 % 8, whole = count - count % 8;

    if (!before(at, from + count))
        return 0;
    if (count > 128) {
        sum = pairwise(at, from, half);
        return sum + pairwise(at, from + half, count - half);
    }
    for (; before(at, from + whole); at->peers++)
        r[(*at->peers - from) % 8] += *at->weights++;
    sum = ((r[0] + r[1]) + (r[2] + r[3])) + ((r[4] + r[5]) + (r[6] + r[7]));
    for (; before(at, from + count); at->peers++)
        sum += *at->weights++;
    return sum;
}

double
p2pi_topology_row_sum(const p2p_topology *self, size_t i)
{
    row_cursor at = { self->peers + self->start[i], self->peers + self->start[i + 1],
                      self->weights + self->start[i] };

    return pairwise(&at, 0, self->nodes);
}

void
p2pi_topology_close_rows(p2p_topology *self)
{
    for (size_t i = 0; i < self->nodes; i++)
        self->self[i] = 1.0 - p2pi_topology_row_sum(self, i);
}

p2p_status
p2pi_topology_check_weights(const p2p_topology *self, const char *what)
{
    double low, high, sum;
    bool negative = false;

    for (size_t i = 0; i < self->nodes; i++) {
        for (size_t k = self->start[i]; k < self->start[i + 1]; k++)
            if (!isfinite(self->weights[k]) || self->weights[k] <= 0)
                return p2p_fail(P2P_EINVAL, "%s: row %zu: weight %g of edge %zu %u: expected a number above 0", what,
                                i, self->weights[k], i, self->peers[k]);
        sum = self->self[i] + p2pi_topology_row_sum(self, i);
        if (!(fabs(sum - 1) <= 1e-12))
            return p2p_fail(P2P_EINVAL, "%s: row %zu sums to %.15g; expected 1 within 1e-12", what, i, sum);
        negative |= self->self[i] < 0;
    }
    /* By Gershgorin's circles an eigenvalue below -1 needs a negative w_ii. */
    if (!negative)
        return P2P_OK;
    P2P_TRY(p2pi_topology_spectrum(self, false, &low, &high));
    for (size_t i = 0; high > 2 + 1e-12 && i < self->nodes; i++)
        if (self->self[i] < 0)
            return p2p_fail(P2P_EINVAL,
                            "%s: row %zu: the weights of its edges sum to %.6g, which gives W the eigenvalue %.6g; "
                            "expected none below -1",
                            what, i, p2pi_topology_row_sum(self, i), 1 - high);
    return P2P_OK;
}
