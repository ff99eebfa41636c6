/* Combines the health records of individual nodes into a view of all nodes and edges. */
#include "web/swarm_view.h"

#include "common/json_output.h"
#include "run/site_waits.h"

#include <stdlib.h>
#include <string.h>

/* Rates and times are means over a window of whole rounds. If the rounds pause, the rates still change. */
static const double window_min = 1, window_max = 10; /* seconds */

/* An edge, as one of its nodes sees it. */
typedef struct {
    p2p_neighbour last;
    uint64_t out_before, in_before; /* bytes at the start of the window */
    double out, in;                 /* bits per second */
} edge_end;

typedef struct {
    uint64_t serial; /* larger for newer records; 0: there is no record */
    bool silent, failed;
    p2p_health last, before; /* before: at the start of the window */
    p2p_statistics statistics, statistics_before;
    double opened;                      /* time of that start */
    bool settled;                       /* a whole window has passed */
    double gradient, encoding, waiting; /* seconds of a round */
    edge_end *ends;
} node_view;

struct swarm_view {
    const p2p_topology *topology;
    bool simulated;
    uint64_t records;
    size_t count;
    node_view nodes[];
};

swarm_view *
swarm_view_new(const p2p_topology *topology, bool simulated)
{
    const size_t count = p2p_topology_size(topology);
    swarm_view *self = calloc(1, sizeof *self + count * sizeof *self->nodes);

    if (self != NULL)
        *self = (swarm_view){ .topology = topology, .simulated = simulated, .count = count };
    for (size_t i = 0; self != NULL && i < count; i++)
        if ((self->nodes[i].ends = calloc(p2p_topology_at(topology, i).degree + 1, sizeof(edge_end))) == NULL)
            swarm_view_destroy(&self);
    return self;
}

void
swarm_view_destroy(swarm_view **self)
{
    for (size_t i = 0; *self != NULL && i < (*self)->count; i++)
        free((*self)->nodes[i].ends);
    free(*self);
    *self = NULL;
}

/* ---- records */

static void
open_window(node_view *n, double now)
{
    n->before = n->last;
    n->statistics_before = n->statistics;
    n->opened = now;
    for (edge_end *e = n->ends; e < n->ends + n->last.neighbours; e++) {
        e->out_before = e->last.bytes_sent;
        e->in_before = e->last.bytes_received;
    }
}

static void
restart(node_view *n, double now)
{
    open_window(n, now);
    n->settled = false;
    n->gradient = n->encoding = n->waiting = NAN;
    for (edge_end *e = n->ends; e < n->ends + n->last.neighbours; e++)
        e->out = e->in = NAN;
}

/* The virtual clock stands still during the work of a node, and on an ideal network it never moves. */
static void
measure(node_view *n, bool simulated, double now)
{
    const p2p_health *a = &n->before, *b = &n->last;
    const p2p_statistics *from = &n->statistics_before, *to = &n->statistics;
    const double rounds = b->round - a->round, passed = b->uptime - a->uptime;
    const double seconds = passed > 0 ? passed : now - n->opened;

    for (edge_end *e = n->ends; e < n->ends + b->neighbours; e++) {
        e->out = 8 * (double)(e->last.bytes_sent - e->out_before) / seconds;
        e->in = 8 * (double)(e->last.bytes_received - e->in_before) / seconds;
    }
    if (rounds == 0)
        return;
    n->gradient = (to->compute - from->compute) / rounds;
    n->encoding = (to->encode + to->decode - from->encode - from->decode) / rounds;
    n->waiting = fmax(0, passed / rounds - (simulated ? 0 : n->gradient + n->encoding));
}

static void
advance(node_view *n, bool simulated, double now)
{
    const bool has_rounds = n->last.round > n->before.round;
    const bool complete = now - n->opened >= (has_rounds ? window_min : window_max);

    if (complete || (has_rounds && !n->settled))
        measure(n, simulated, now);
    n->settled |= complete;
    if (complete && has_rounds)
        open_window(n, now);
}

void
swarm_view_take(swarm_view *self, const p2p_health *health, const p2p_statistics *statistics,
                const p2p_neighbour *neighbours, double now)
{
    if (health->rank >= self->count || health->neighbours != p2p_topology_at(self->topology, health->rank).degree)
        return;
    node_view *n = &self->nodes[health->rank];
    const bool continues =
        n->serial > 0 && n->before.running && health->uptime >= n->last.uptime && health->round >= n->last.round;

    n->serial = ++self->records;
    n->silent = n->failed = false;
    n->last = *health;
    n->statistics = *statistics;
    for (size_t k = 0; k < health->neighbours; k++)
        n->ends[k].last = neighbours[k];
    if (continues)
        advance(n, self->simulated, now);
    else
        restart(n, now);
}

void
swarm_view_lose(swarm_view *self, size_t rank, node_loss loss)
{
    self->nodes[rank].serial = 0;
    self->nodes[rank].silent = loss == NODE_SILENT;
    self->nodes[rank].failed = loss == NODE_FAILED;
}

/* ---- states */

static int
compare_ranks(const void *a, const void *b)
{
    return (*(const uint32_t *)a > *(const uint32_t *)b) - (*(const uint32_t *)a < *(const uint32_t *)b);
}

/* Returns NULL if the node `from` has no record. */
static const edge_end *
end_of(const swarm_view *self, uint32_t from, uint32_t to)
{
    const p2p_neighbourhood near = p2p_topology_at(self->topology, from);
    const uint32_t *found = bsearch(&to, near.peers, near.degree, sizeof to, compare_ranks);

    return found != NULL && self->nodes[from].serial > 0 ? &self->nodes[from].ends[found - near.peers] : NULL;
}

/* A bit for each state in which newer records see the node. Edges that the node itself has dropped prove nothing. */
static unsigned
seen_as(const swarm_view *self, uint32_t rank)
{
    const p2p_neighbourhood near = p2p_topology_at(self->topology, rank);
    const node_view *n = &self->nodes[rank];
    unsigned states = 0;

    for (size_t k = 0; k < near.degree; k++) {
        const edge_end *other = end_of(self, near.peers[k], rank);

        if (other != NULL && self->nodes[near.peers[k]].serial > n->serial &&
            (n->serial == 0 || n->ends[k].last.state == P2P_NEIGHBOUR_LIVE))
            states |= 1u << other->last.state;
    }
    return states;
}

/* Returns true if a newer record of a neighbour shows rounds with the node. A node on a slow link is rarely asked. */
static bool
seen_in_rounds(const swarm_view *self, uint32_t rank)
{
    const p2p_neighbourhood near = p2p_topology_at(self->topology, rank);

    for (size_t k = 0; k < near.degree; k++) {
        const node_view *peer = &self->nodes[near.peers[k]];
        const edge_end *other = end_of(self, near.peers[k], rank);

        if (other == NULL || peer->serial < self->nodes[rank].serial || peer->last.round == 0)
            continue;
        if (other->last.state == P2P_NEIGHBOUR_LIVE ||
            (other->last.state == P2P_NEIGHBOUR_GONE && peer->last.end != P2P_END_NONE))
            return true;
    }
    return false;
}

static const char *
node_state(const swarm_view *self, uint32_t rank)
{
    const node_view *n = &self->nodes[rank];
    const unsigned seen = seen_as(self, rank), live = seen & 1u << P2P_NEIGHBOUR_LIVE;

    if (n->serial > 0 && n->last.end != P2P_END_NONE)
        return n->last.end == P2P_END_FAILED ? "failed" : "ended";
    if (n->failed || (!live && seen & (1u << P2P_NEIGHBOUR_ABSENT | 1u << P2P_NEIGHBOUR_REFUSED)))
        return "failed";
    if (n->serial > 0)
        return n->last.running || seen_in_rounds(self, rank) ? "running" : "connecting";
    if (seen & 1u << P2P_NEIGHBOUR_GONE)
        return "ended";
    if (live || seen & 1u << P2P_NEIGHBOUR_STANDBY)
        return "running";
    return n->silent ? "silent" : "unknown";
}

static json_t *
node_json(const node_view *n, const char *state)
{
    json_t *object;

    if (n->serial == 0)
        return json_pack("{s:s}", "state", state);
    object =
        json_pack("{s:s, s:I, s:o, s:o, s:o}", "state", state, "round", (json_int_t)n->last.round, "gradient",
                  json_number(n->gradient), "encoding", json_number(n->encoding), "waiting", json_number(n->waiting));
    site_waits_add_json(n->statistics.waiting, object);
    return object;
}

json_t *
swarm_view_nodes(const swarm_view *self)
{
    json_t *list = json_array();

    for (uint32_t i = 0; i < self->count; i++)
        json_array_append_new(list, node_json(&self->nodes[i], node_state(self, i)));
    return list;
}

static int
severity(const edge_end *end)
{
    static const int order[] = {
        [P2P_NEIGHBOUR_LIVE] = 1, [P2P_NEIGHBOUR_STANDBY] = 2, [P2P_NEIGHBOUR_CONNECTING] = 3,
        [P2P_NEIGHBOUR_GONE] = 4, [P2P_NEIGHBOUR_ABSENT] = 5,  [P2P_NEIGHBOUR_REFUSED] = 6,
        [P2P_NEIGHBOUR_EMPTY] = 0
    };

    return end != NULL ? order[end->last.state] : 0;
}

/* The end with the worse state describes the edge, because the record of a failed node is outdated. */
static json_t *
edge_json(const swarm_view *self, uint32_t i, uint32_t j)
{
    const edge_end *a = end_of(self, i, j), *b = end_of(self, j, i), *e = severity(a) >= severity(b) ? a : b;

    if (e == NULL)
        return json_pack("[I, I, s, n, n, s]", (json_int_t)i, (json_int_t)j, "unknown", "");
    return json_pack("[I, I, s, o, o, o]", (json_int_t)i, (json_int_t)j, p2p_neighbour_state_name(e->last.state),
                     json_number(round(e == a ? e->out : e->in)), json_number(round(e == a ? e->in : e->out)),
                     json_text(e->last.reason));
}

json_t *
swarm_view_edges(const swarm_view *self)
{
    json_t *list = json_array();

    for (uint32_t i = 0; i < self->count; i++) {
        const p2p_neighbourhood near = p2p_topology_at(self->topology, i);

        for (size_t k = 0; k < near.degree; k++)
            if (near.peers[k] > i)
                json_array_append_new(list, edge_json(self, i, near.peers[k]));
    }
    return list;
}

/* ---- means */

static const char *const mean_keys[] = { "seconds",        "objective", "optimality",      "consensus_distance",
                                         "bytes_per_node", "accuracy",  "validation_loss", "validation_accuracy" };
enum { MEANS = sizeof mean_keys / sizeof *mean_keys };

static void
add_record(const p2p_health *h, const p2p_statistics *s, double sums[MEANS], double counts[MEANS])
{
    const double values[MEANS] = { h->uptime,          s->local_objective,    s->optimality,
                                   h->consensus,       (double)s->bytes_sent, s->accuracy,
                                   s->validation_loss, s->validation_accuracy };

    for (size_t k = 0; k < MEANS; k++) {
        sums[k] += isnan(values[k]) ? 0 : values[k];
        counts[k] += !isnan(values[k]);
    }
}

json_t *
swarm_view_means(const swarm_view *self)
{
    double sums[MEANS] = { 0 }, counts[MEANS] = { 0 };
    uint32_t least = UINT32_MAX;
    json_int_t missing = 0;
    json_t *means;

    for (const node_view *n = self->nodes; n < self->nodes + self->count; n++)
        if (n->serial > 0 && n->last.running) {
            add_record(&n->last, &n->statistics, sums, counts);
            least = n->last.round < least ? n->last.round : least;
        }
    if (least == UINT32_MAX)
        return NULL;
    for (uint32_t rank = 0; rank < self->count; rank++)
        missing += strcmp(node_state(self, rank), "failed") == 0;
    means = json_pack("{s:I, s:I}", "round", (json_int_t)least, "missing", missing);
    for (size_t k = 0; k < MEANS; k++)
        json_object_set_new(means, mean_keys[k], json_number(sums[k] / counts[k]));
    return means;
}
