/* A growable edge list, with sorting and connected components. */
#include "core/topology/edges.h"

#include "core/base/fail.h"
#include "core/base/grow.h"
#include "core/base/text.h"

#include <stdlib.h>
#include <string.h>

void
p2pi_edges_note(p2pi_edges *self, const char *remark)
{
    p2pi_text_append(self->notice, sizeof self->notice, "%s%s", self->notice[0] ? ", " : "", remark);
}

void
p2pi_edges_clear(p2pi_edges *self)
{
    for (size_t i = 0; self->names != NULL && i < self->nodes; i++)
        free(self->names[i]);
    free(self->names);
    free(self->lines);
    free(self->weights);
    free(self->ends);
    memset(self, 0, sizeof *self);
}

p2p_status
p2pi_edges_reserve(p2pi_edges *self, size_t count)
{
    size_t wanted = self->count + count;

    if (count > P2P_TOPOLOGY_EDGES_MAX || wanted > P2P_TOPOLOGY_EDGES_MAX)
        return p2p_fail(P2P_EINVAL, "%s: %zu edges; at most %d are allowed", p2pi_edges_source(self), wanted,
                        P2P_TOPOLOGY_EDGES_MAX);
    return p2pi_grow("edges", &self->ends, &self->capacity, wanted, 2 * sizeof *self->ends);
}

p2p_status
p2pi_edges_add(p2pi_edges *self, uint32_t u, uint32_t v)
{
    P2P_TRY(p2pi_edges_reserve(self, 1));
    self->ends[2 * self->count] = u;
    self->ends[2 * self->count + 1] = v;
    self->count++;
    return P2P_OK;
}

p2p_status
p2pi_edges_add_given(p2pi_edges *self, uint32_t u, uint32_t v, const double *weight, uint32_t line)
{
    const size_t e = self->count;

    if ((weight != NULL &&
         p2pi_grow("edges", &self->weights, &self->weight_capacity, e + 1, sizeof *weight) != P2P_OK) ||
        (line > 0 && p2pi_grow("edges", &self->lines, &self->line_capacity, e + 1, sizeof line) != P2P_OK))
        return P2P_ENOMEM;
    if (weight != NULL)
        self->weights[e] = *weight;
    if (line > 0)
        self->lines[e] = line;
    return p2pi_edges_add(self, u, v);
}

p2p_status
p2pi_edges_add_clique(p2pi_edges *self, size_t first, size_t nodes)
{
    P2P_TRY(p2pi_edges_reserve(self, nodes * (nodes - (nodes > 0)) / 2));
    for (size_t i = first; i < first + nodes; i++)
        for (size_t j = i + 1; j < first + nodes; j++)
            P2P_TRY(p2pi_edges_add(self, (uint32_t)i, (uint32_t)j));
    return P2P_OK;
}

p2p_status
p2pi_edges_set_nodes(p2pi_edges *self, size_t nodes)
{
    if (nodes > P2P_TOPOLOGY_NODES_MAX)
        return p2p_fail(P2P_EINVAL, "%s: %zu nodes; at most %d are allowed", p2pi_edges_source(self), nodes,
                        P2P_TOPOLOGY_NODES_MAX);
    self->nodes = nodes;
    return P2P_OK;
}

const char *
p2pi_edges_source(const p2pi_edges *self)
{
    return self->source[0] != '\0' ? self->source : "topology";
}

p2p_status
p2pi_edges_name(p2pi_edges *self, size_t node, const char *name, size_t len)
{
    char *copy;

    if (self->names == NULL && (self->names = calloc(self->nodes, sizeof *self->names)) == NULL)
        return p2pi_fail_memory("node names", self->nodes * sizeof *self->names);
    if ((copy = malloc(len + 1)) == NULL)
        return p2pi_fail_memory("node name", len + 1);
    for (size_t i = 0; i < len; i++)
        copy[i] = (unsigned char)name[i] < ' ' ? ' ' : name[i];
    copy[len] = '\0';
    free(self->names[node]);
    self->names[node] = copy;
    return P2P_OK;
}

static uint32_t
smaller(const p2pi_edges *self, size_t e)
{
    uint32_t u = self->ends[2 * e], v = self->ends[2 * e + 1];

    return u < v ? u : v;
}

static uint32_t
larger(const p2pi_edges *self, size_t e)
{
    uint32_t u = self->ends[2 * e], v = self->ends[2 * e + 1];

    return u < v ? v : u;
}

/* One stable pass of counting sort: out is in by key. first has nodes + 1 entries of scratch. */
static void
sort_by(const p2pi_edges *self, uint32_t (*key)(const p2pi_edges *, size_t), const uint32_t *in, uint32_t *out,
        size_t *first)
{
    memset(first, 0, (self->nodes + 1) * sizeof *first);
    for (size_t e = 0; e < self->count; e++)
        first[key(self, e) + 1]++;
    for (size_t i = 0; i < self->nodes; i++)
        first[i + 1] += first[i];
    for (size_t k = 0; k < self->count; k++)
        out[first[key(self, in[k])]++] = in[k];
}

/* A two-pass radix sort: by the larger end, and then stably by the smaller. */
p2p_status
p2pi_edges_order(const p2pi_edges *self, uint32_t *order)
{
    size_t *first = malloc((self->nodes + 1) * sizeof *first);
    uint32_t *half = malloc((self->count + 1) * sizeof *half);

    if (first == NULL || half == NULL) {
        free(first);
        free(half);
        return p2pi_fail_memory("edge order", self->nodes * sizeof *first + self->count * sizeof *half);
    }
    for (size_t e = 0; e < self->count; e++)
        order[e] = (uint32_t)e;
    sort_by(self, larger, order, half, first);
    sort_by(self, smaller, half, order, first);
    free(first);
    free(half);
    return P2P_OK;
}

/* Root of a node's tree, halving the path on the way. */
static uint32_t
root(uint32_t *parent, uint32_t i)
{
    while (parent[i] != i) {
        parent[i] = parent[parent[i]];
        i = parent[i];
    }
    return i;
}

/* A component has the number of its smallest node. */
typedef struct {
    uint32_t *of; /* the component of each node; to be freed */
    size_t count;
    uint32_t largest, size; /* the first of the largest components, and its number of nodes */
} components;

/* Union-find in which the smallest node of a tree is its root. */
static p2p_status
components_of(const p2pi_edges *self, components *c)
{
    uint32_t *sizes;

    *c = (components){ .of = calloc(2 * self->nodes + 1, sizeof *c->of) };
    if (c->of == NULL)
        return p2pi_fail_memory("components", 2 * self->nodes * sizeof *c->of);
    sizes = c->of + self->nodes;
    for (uint32_t i = 0; i < self->nodes; i++)
        c->of[i] = i;
    for (size_t e = 0; e < self->count; e++) {
        uint32_t u = root(c->of, self->ends[2 * e]), v = root(c->of, self->ends[2 * e + 1]);

        if (u < v)
            c->of[v] = u;
        else
            c->of[u] = v;
    }
    for (uint32_t i = 0; i < self->nodes; i++) {
        c->of[i] = root(c->of, i);
        c->count += c->of[i] == i;
        sizes[c->of[i]]++;
    }
    for (uint32_t i = 0; i < self->nodes; i++)
        if (sizes[i] > sizes[c->largest])
            c->largest = i;
    c->size = sizes[c->largest];
    return P2P_OK;
}

p2p_status
p2pi_edges_connected(const p2pi_edges *self, bool *out)
{
    components c;
    const p2p_status st = components_of(self, &c);

    *out = c.count <= 1;
    free(c.of);
    return st;
}

/* Removes all components except `kept`, and renumbers its nodes. Their new numbers overwrite `component`. */
static void
keep(p2pi_edges *self, uint32_t *component, uint32_t kept)
{
    size_t next = 0, to = 0;

    for (size_t e = 0; e < self->count; e++) {
        if (component[self->ends[2 * e]] != kept)
            continue;
        self->ends[2 * to] = self->ends[2 * e];
        self->ends[2 * to + 1] = self->ends[2 * e + 1];
        if (self->weights != NULL)
            self->weights[to] = self->weights[e];
        if (self->lines != NULL)
            self->lines[to] = self->lines[e];
        to++;
    }
    self->count = to;
    for (size_t i = 0; i < self->nodes; i++) {
        if (self->names != NULL && component[i] == kept)
            self->names[next] = self->names[i];
        else if (self->names != NULL)
            free(self->names[i]);
        if (component[i] == kept)
            component[i] = (uint32_t)next++;
    }
    for (size_t k = 0; k < 2 * self->count; k++)
        self->ends[k] = component[self->ends[k]];
    self->left_out = self->nodes - next;
    self->nodes = next;
}

p2p_status
p2pi_edges_keep_largest(p2pi_edges *self)
{
    components c;
    const p2p_status st = components_of(self, &c);

    if (c.count > 1)
        keep(self, c.of, c.largest);
    free(c.of);
    return st;
}

static bool
has_edge(const p2pi_edges *self, uint32_t node)
{
    for (size_t k = 0; k < 2 * self->count; k++)
        if (self->ends[k] == node)
            return true;
    return false;
}

p2p_status
p2pi_edges_check_connected(const p2pi_edges *self)
{
    const char *source = p2pi_edges_source(self);
    components c;
    size_t i = 0;
    p2p_status st;

    if (self->nodes > 1 && !has_edge(self, 0))
        return p2p_fail(P2P_EINVAL, "%s: not connected: node 0 has no edge; nodes are numbered from 0", source);
    if (self->nodes > self->count + 1)
        return p2p_fail(P2P_EINVAL, "%s: not connected: %zu edges cannot join %zu nodes", source, self->count,
                        self->nodes);
    st = components_of(self, &c);
    if (st == P2P_OK && c.count > 1) {
        while (c.of[i] == 0)
            i++;
        st =
            p2p_fail(P2P_EINVAL,
                     "%s: not connected: node %zu cannot be reached from node 0; %zu components, the largest has %zu "
                     "of %zu nodes",
                     source, i, c.count, (size_t)c.size, self->nodes);
    }
    free(c.of);
    return st;
}
