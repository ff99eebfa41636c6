/* Asks the nodes of a swarm for their health over the network, and writes the replies to a dashboard. */
#include "web/swarm_poll.h"

#include "common/monotonic.h"
#include "common/side_thread.h"
#include "operate/node_health.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

/* Each thread sends at most one enquiry a second, so all of them together send at most THREADS enquiries a second. */
enum { THREADS = 64, PAUSE_SECONDS = 1, TIMEOUT_SECONDS = 3 };
/* The pause as a multiple of the time that a reply takes, so that a slow link is asked less often. */
enum { PAUSE_FACTOR = 5 };
/* Seconds by which an enquiry may be later than announced. One that the node refuses is repeated after a second. */
static const double lateness = 2;

typedef struct {
    swarm_poll *poll;
    side_thread thread;
    double pause; /* seconds */
} asker;

typedef struct {
    bool asked, replies;
    bool has_ended;             /* according to the last reply, so that silence is no failure */
    double duration;            /* seconds that the last reply took; 0: there was none */
    p2p_neighbour_state *edges; /* in the last reply */
} asked_node;

struct swarm_poll {
    p2p_swarm *swarm;
    const p2p_topology *topology;
    p2p_identity identity;
    size_t own;
    dashboard *board;
    asker askers[THREADS]; /* asker i has the nodes i, i + THREADS and so on */
    asked_node nodes[];
};

/* The log of a node stays on its machine. The page logs the changes that the replies show. */
static void
log_edges(swarm_poll *self, size_t rank, const p2p_neighbour *neighbours)
{
    const p2p_neighbourhood near = p2p_topology_at(self->topology, rank);
    p2p_neighbour_state *before = self->nodes[rank].edges;
    char line[P2P_NEIGHBOUR_REASON_MAX + sizeof(p2p_node_label) + 64];

    for (size_t k = 0; k < near.degree; k++) {
        const p2p_neighbour *n = &neighbours[k];
        const bool bad = n->state == P2P_NEIGHBOUR_ABSENT || n->state == P2P_NEIGHBOUR_REFUSED;

        snprintf(line, sizeof line, "%s is %s%s%s", p2p_swarm_label(self->swarm, near.peers[k]).s,
                 p2p_neighbour_state_name(n->state), n->reason[0] != '\0' ? ": " : "", n->reason);
        if (n->state != before[k] && (bad || self->nodes[rank].replies))
            dashboard_log(self->board, bad ? P2P_LOG_WARNING : P2P_LOG_NOTICE, rank, line);
        before[k] = n->state;
    }
}

/* uses has the share of the node, and then those of its neighbours. */
static void
show_shares(swarm_poll *self, size_t rank, const p2p_share *uses)
{
    const p2p_neighbourhood near = p2p_topology_at(self->topology, rank);
    p2p_site_share *list = calloc(near.degree + 1, sizeof *list);
    p2p_report_details shares = { .shares = list };

    for (size_t k = 0; list != NULL && k <= near.degree; k++)
        if (isfinite(uses[k].weight + uses[k].share + uses[k].clipped + uses[k].rejected))
            list[shares.share_count++] = (p2p_site_share){ k > 0 ? near.peers[k - 1] : (uint32_t)rank, uses[k] };
    dashboard_shares(self->board, rank, &shares);
    free(list);
}

/* For `status`, a node that ends waits for the next enquiry. A node's own page has the verdict already. */
static double
announced_seconds(const swarm_poll *self, size_t rank)
{
    const double duration = self->nodes[rank].duration, turns = ceil((double)p2p_swarm_size(self->swarm) / THREADS);

    return self->own == NO_RANK ? turns * (fmax(PAUSE_FACTOR * duration, PAUSE_SECONDS) + duration) + lateness : 0;
}

static void
show_end(swarm_poll *self, size_t rank, const char *text)
{
    json_t *reply = node_health_loads(text);

    dashboard_node_summary(self->board, rank, json_object_get(reply, "summary"));
    json_decref(reply);
    if (!self->nodes[rank].has_ended)
        dashboard_log(self->board, P2P_LOG_NOTICE, rank, "the node has ended");
}

static void
show_reload(swarm_poll *self, size_t rank, const char *text)
{
    json_t *reply = node_health_loads(text);

    dashboard_refused_reload(self->board, rank, json_object_get(reply, "refused_reload") != NULL);
    json_decref(reply);
}

static p2p_status
enquire(swarm_poll *self, size_t rank)
{
    p2p_health health = { .rank = rank, .neighbours = p2p_topology_at(self->topology, rank).degree };
    p2p_statistics statistics = { 0 };
    p2p_neighbour *neighbours = calloc(health.neighbours + 1, sizeof *neighbours);
    p2p_share *uses = calloc(health.neighbours + 1, sizeof *uses);
    char *text = NULL;
    p2p_status st;

    if (neighbours == NULL || uses == NULL)
        st = p2p_fail(P2P_ENOMEM, "no memory for the reply of node %zu", rank);
    else
        st = p2p_swarm_watch(self->swarm, &self->identity, p2p_swarm_endpoint(self->swarm, rank), TIMEOUT_SECONDS,
                             announced_seconds(self, rank), &text);
    if (st == P2P_OK)
        st = node_health_parse(text, &health, &statistics, neighbours, uses);
    if (st == P2P_OK) {
        dashboard_health(self->board, &health, &statistics, neighbours);
        show_shares(self, rank, uses);
        show_reload(self, rank, text);
        if (health.end == P2P_END_NONE)
            log_edges(self, rank, neighbours);
        else
            show_end(self, rank, text);
        self->nodes[rank].has_ended = health.end != P2P_END_NONE;
    }
    free(text);
    free(neighbours);
    free(uses);
    return st;
}

static void
ask(asker *a, size_t rank)
{
    swarm_poll *self = a->poll;
    asked_node *node = &self->nodes[rank];
    const double begun = monotonic_seconds();
    bool replies;

    if (p2p_swarm_endpoint(self->swarm, rank) == NULL) /* its seat was empty when the configuration was read */
        return;
    replies = enquire(self, rank) == P2P_OK;
    const double duration = monotonic_seconds() - begun;

    /*
     * One late reply may come from a node that has just started, so a slow link needs two. A silent node is called
     * without a break, because a short run could fit into one.
     */
    a->pause = replies ? fmax(PAUSE_FACTOR * fmin(duration, node->duration), PAUSE_SECONDS)
                       : fmax(PAUSE_SECONDS - duration, 0);
    node->duration = replies ? duration : 0;
    if (!side_thread_pause(&a->thread, 0) || (!replies && node->has_ended)) /* after the end, silence is no failure */
        return;
    if (!replies)
        dashboard_lose(self->board, rank, NODE_SILENT);
    if (!node->asked || replies != node->replies)
        dashboard_log(self->board, replies ? P2P_LOG_NOTICE : P2P_LOG_WARNING, rank,
                      replies ? "the node replies" : p2p_last_error());
    node->asked = true;
    node->replies = replies;
}

static void *
work(void *user)
{
    asker *a = user;
    swarm_poll *self = a->poll;
    size_t rank = (size_t)(a - self->askers);

    do {
        a->pause = PAUSE_SECONDS;
        if (self->own == NO_RANK || (rank != self->own && dashboard_is_watched(self->board)))
            ask(a, rank);
        rank = rank + THREADS < p2p_swarm_size(self->swarm) ? rank + THREADS : rank % THREADS;
    } while (side_thread_pause(&a->thread, a->pause));
    return NULL;
}

static p2p_status
start(swarm_poll *self)
{
    int error = 0;

    P2P_TRY(p2p_swarm_topology(self->swarm, &self->topology));
    const size_t count = p2p_swarm_size(self->swarm);
    for (size_t i = 0; i < count; i++)
        if ((self->nodes[i].edges =
                 calloc(p2p_topology_at(self->topology, i).degree + 1, sizeof(p2p_neighbour_state))) == NULL)
            return p2p_fail(P2P_ENOMEM, "no memory to ask %zu nodes", count);
    for (size_t i = 0; i < THREADS && i < count && error == 0; i++) {
        self->askers[i].poll = self;
        error = side_thread_start(&self->askers[i].thread, work, &self->askers[i]);
    }
    return error == 0 ? P2P_OK : p2p_fail(P2P_EIO, "--web: a thread cannot be started: %s", strerror(error));
}

p2p_status
swarm_poll_new(swarm_poll **out, p2p_swarm *swarm, const p2p_identity *identity, size_t own, dashboard *board)
{
    swarm_poll *self = *out = calloc(1, sizeof *self + p2p_swarm_size(swarm) * sizeof *self->nodes);
    p2p_status st;

    if (self == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory to ask %zu nodes", p2p_swarm_size(swarm));
    *self = (swarm_poll){ .swarm = swarm, .own = own, .board = board };
    if (identity != NULL)
        self->identity = *identity;
    st = start(self);
    if (st != P2P_OK)
        swarm_poll_destroy(out);
    return st;
}

void
swarm_poll_destroy(swarm_poll **self)
{
    swarm_poll *s = *self;

    if (s == NULL)
        return;
    for (size_t i = 0; i < THREADS; i++)
        side_thread_end(&s->askers[i].thread);
    for (size_t i = 0; i < THREADS; i++)
        side_thread_join(&s->askers[i].thread);
    for (size_t i = 0; i < p2p_swarm_size(s->swarm); i++)
        free(s->nodes[i].edges);
    p2p_identity_clear(&s->identity);
    free(s);
    *self = NULL;
}
