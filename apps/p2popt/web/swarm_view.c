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
    bool silent, failed, has_refused_reload;
    p2p_health last, before; /* before: at the start of the window */
    p2p_statistics statistics, statistics_before;
    double opened;                      /* time of that start */
    bool settled;                       /* a whole window has passed */
    double gradient, encoding, waiting; /* seconds of a round */
    edge_end *ends;
    double seconds, bytes; /* totals of all processes of this node */
    json_t *summary;       /* of a node that has ended; may be NULL */
} node_view;

struct swarm_view {
    const p2p_topology *topology;
    bool simulated;
    uint64_t records;
    double bytes_per_node; /* in the last means */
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
    for (size_t i = 0; *self != NULL && i < (*self)->count; i++) {
        free((*self)->nodes[i].ends);
        json_decref((*self)->nodes[i].summary);
    }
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

static bool has_swarm_ended(const swarm_view *self);

/* The records of a run that is over say nothing about the next one. */
static void
forget_run(swarm_view *self)
{
    self->bytes_per_node = 0;
    for (node_view *n = self->nodes; n < self->nodes + self->count; n++) {
        json_decref(n->summary);
        *n = (node_view){ .silent = true, .ends = n->ends };
    }
}

/* A restarted node counts from 0 or from its checkpoint, so only increases are added. */
static void
add_to_totals(node_view *n, const p2p_health *health, const p2p_statistics *statistics)
{
    n->seconds += fmax(health->uptime - n->last.uptime, 0);
    n->bytes += fmax((double)statistics->bytes_sent - (double)n->statistics.bytes_sent, 0);
}

void
swarm_view_take(swarm_view *self, const p2p_health *health, const p2p_statistics *statistics,
                const p2p_neighbour *neighbours, double now)
{
    if (health->rank >= self->count || health->neighbours != p2p_topology_at(self->topology, health->rank).degree)
        return;
    node_view *n = &self->nodes[health->rank];
    const bool starts_again = health->end == P2P_END_NONE && (n->last.end != P2P_END_NONE || !health->running);

    if (starts_again && has_swarm_ended(self))
        forget_run(self);
    const bool stays_ended = n->last.end != P2P_END_NONE && health->end != P2P_END_NONE;
    const bool continues =
        n->serial > 0 && n->before.running && health->uptime >= n->last.uptime && health->round >= n->last.round;

    n->serial = ++self->records;
    n->silent = n->failed = false;
    add_to_totals(n, health, statistics);
    json_decref(n->summary);
    n->summary = NULL;
    n->last = *health;
    n->statistics = *statistics;
    for (size_t k = 0; k < health->neighbours; k++)
        n->ends[k].last = neighbours[k];
    if (stays_ended) /* the rates remain those of the last rounds */
        return;
    if (continues)
        advance(n, self->simulated, now);
    else
        restart(n, now);
}

void
swarm_view_end(swarm_view *self, size_t rank, const json_t *summary)
{
    node_view *n = &self->nodes[rank];
    const char *word, *tone, *label, *status, *verdict = NULL;

    if (n->last.end == P2P_END_NONE || json_unpack((json_t *)summary, "{s:s, s:s, s:[[s, s]]}", "status", &word,
                                                   "tone", &tone, "fields", &label, &status) != 0)
        return;
    json_unpack((json_t *)summary, "{s:[[], [s, s]]}", "fields", &label, &verdict);
    json_decref(n->summary);
    n->summary = json_pack("{s:s, s:s, s:[[s, s]]}", "status", word, "tone", tone, "fields", "Status", status);
    if (verdict != NULL)
        json_array_append_new(json_object_get(n->summary, "fields"), json_pack("[s, s]", "Verdict", verdict));
    if (strcmp(word, "failed") == 0)
        n->last.end = P2P_END_FAILED;
}

void
swarm_view_refused_reload(swarm_view *self, size_t rank, bool has_refused)
{
    self->nodes[rank].has_refused_reload = has_refused;
}

bool
swarm_view_replies(const swarm_view *self, size_t rank)
{
    return self->nodes[rank].serial > 0 && self->nodes[rank].last.end == P2P_END_NONE;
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

static bool
has_replying_neighbour(const swarm_view *self, uint32_t rank)
{
    const p2p_neighbourhood near = p2p_topology_at(self->topology, rank);

    for (size_t k = 0; k < near.degree; k++)
        if (swarm_view_replies(self, near.peers[k]))
            return true;
    return false;
}

/* Otherwise the last nodes are running or have vanished, whatever others reported before. */
static bool
is_newest_record_an_end(const swarm_view *self)
{
    for (const node_view *n = self->nodes; n < self->nodes + self->count; n++)
        if (n->serial == self->records && n->last.end != P2P_END_NONE)
            return true;
    return false;
}

static const char *
node_state(const swarm_view *self, uint32_t rank)
{
    const node_view *n = &self->nodes[rank];
    const unsigned seen = seen_as(self, rank), live = seen & 1u << P2P_NEIGHBOUR_LIVE;
    const bool is_linked = live || seen & 1u << P2P_NEIGHBOUR_STANDBY;

    if (n->serial > 0 && n->last.end != P2P_END_NONE)
        return n->last.end == P2P_END_FAILED ? "failed" : "ended";
    if (n->failed || (!live && seen & (1u << P2P_NEIGHBOUR_ABSENT | 1u << P2P_NEIGHBOUR_REFUSED)))
        return "failed";
    if (n->serial > 0)
        return n->last.running || seen_in_rounds(self, rank) ? "running" : "connecting";
    if (seen & 1u << P2P_NEIGHBOUR_GONE)
        return "ended";
    if (is_linked && has_replying_neighbour(self, rank))
        return "running";
    if (is_linked && is_newest_record_an_end(self)) /* the last record of a neighbour may precede the bye */
        return "ended";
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
    if (n->has_refused_reload)
        json_object_set_new(object, "refused_reload", json_true());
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

/* ---- the end */

static bool
has_swarm_ended(const swarm_view *self)
{
    if (!is_newest_record_an_end(self))
        return false;
    for (uint32_t rank = 0; rank < self->count; rank++)
        if (strcmp(node_state(self, rank), "running") == 0 || strcmp(node_state(self, rank), "connecting") == 0)
            return false;
    return true;
}

/* A node that has failed knows nothing about the result of the others. */
static int
authority(const swarm_view *self, size_t rank, size_t own)
{
    const node_view *n = &self->nodes[rank];

    return n->summary == NULL ? 0 : 1 + 2 * (n->last.end != P2P_END_FAILED) + (rank == own);
}

static bool
agrees(const json_t *a, const json_t *b)
{
    return json_equal(json_object_get(a, "status"), json_object_get(b, "status")) &&
           json_equal(json_object_get(a, "tone"), json_object_get(b, "tone"));
}

json_t *
swarm_view_summary(const swarm_view *self, size_t own, const json_t *labels)
{
    size_t source = 0;

    for (size_t rank = 1; rank < self->count; rank++)
        if (authority(self, rank, own) > authority(self, source, own))
            source = rank;
    if (self->nodes[source].summary == NULL || !has_swarm_ended(self))
        return json_null();
    json_t *summary = json_deep_copy(self->nodes[source].summary), *fields = json_object_get(summary, "fields");

    json_array_append_new(fields, json_pack("[s, O]", "Reported by", json_array_get(labels, source)));
    for (size_t rank = 0; rank < self->count; rank++) {
        const json_t *other = self->nodes[rank].summary,
                     *status = json_array_get(json_object_get(other, "fields"), 0);

        if (other != NULL && !agrees(other, summary))
            json_array_append_new(fields,
                                  json_pack("[O, O]", json_array_get(labels, rank), json_array_get(status, 1)));
    }
    json_array_append_new(
        fields, json_pack("[s, s]", "Result files", "not known here; each node names its own when it exits"));
    return summary;
}

/* ---- means */

static const char *const mean_keys[] = { "objective", "optimality",      "consensus_distance",
                                         "accuracy",  "validation_loss", "validation_accuracy" };
enum { MEANS = sizeof mean_keys / sizeof *mean_keys };

static void
add_record(const p2p_health *h, const p2p_statistics *s, double sums[MEANS], double counts[MEANS])
{
    const double values[MEANS] = { s->local_objective, s->optimality,      h->consensus,
                                   s->accuracy,        s->validation_loss, s->validation_accuracy };

    for (size_t k = 0; k < MEANS; k++) {
        sums[k] += isnan(values[k]) ? 0 : values[k];
        counts[k] += !isnan(values[k]);
    }
}

static bool
has_result(const node_view *n)
{
    return n->last.end != P2P_END_NONE && n->last.end != P2P_END_FAILED && n->last.round > 0;
}

/* The round of the slowest running node, or else the last one of the run. UINT32_MAX: there is neither. */
static uint32_t
round_of(const swarm_view *self)
{
    uint32_t least = UINT32_MAX, last = 0;

    for (const node_view *n = self->nodes; n < self->nodes + self->count; n++) {
        if (n->serial > 0 && n->last.running && n->last.round < least)
            least = n->last.round;
        if (has_result(n) && n->last.round > last)
            last = n->last.round;
    }
    return least == UINT32_MAX && last > 0 && has_swarm_ended(self) ? last : least;
}

/* The totals must fall neither if a node is missing, nor if one that has sent less replies for the first time. */
static void
add_totals(swarm_view *self, json_t *means)
{
    double seconds = 0, bytes = 0, senders = 0;

    for (const node_view *n = self->nodes; n < self->nodes + self->count; n++) {
        seconds = fmax(seconds, n->seconds);
        bytes += n->bytes;
        senders += n->bytes > 0;
    }
    self->bytes_per_node = fmax(self->bytes_per_node, bytes / senders);
    json_object_set_new(means, "seconds", json_number(seconds));
    json_object_set_new(means, "bytes_per_node", json_number(self->bytes_per_node));
}

json_t *
swarm_view_means(swarm_view *self)
{
    double sums[MEANS] = { 0 }, counts[MEANS] = { 0 };
    const uint32_t round = round_of(self);
    json_int_t missing = 0;
    json_t *means;

    if (round == UINT32_MAX)
        return NULL;
    for (const node_view *n = self->nodes; n < self->nodes + self->count; n++)
        if (n->serial > 0 && (n->last.running || (has_result(n) && n->last.round >= round)))
            add_record(&n->last, &n->statistics, sums, counts);
    for (uint32_t rank = 0; rank < self->count; rank++)
        missing += strcmp(node_state(self, rank), "failed") == 0;
    means = json_pack("{s:I, s:I}", "round", (json_int_t)round, "missing", missing);
    for (size_t k = 0; k < MEANS; k++)
        json_object_set_new(means, mean_keys[k], json_number(sums[k] / counts[k]));
    add_totals(self, means);
    return means;
}
