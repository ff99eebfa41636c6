/* A discrete-event network simulator with a virtual clock. */
#include "core/transport/sim/sim_network.h"

#include "core/base/fail.h"
#include "core/base/grow.h"
#include "core/transport/backoff.h"
#include "core/transport/traffic.h"

#include <math.h>
#include <p2popt/random.h>
#include <stdlib.h>
#include <string.h>

typedef struct {
    double time;
    uint64_t order;
    p2pi_packet *packet; /* NULL: wake */
    uint32_t node, sender;
    uint32_t neighbour; /* DEPARTURE: index of `node` among the sender's neighbours */
    int reason;
    bool has_trickled; /* ARRIVAL: the progress of this packet was reported, although it has no announcement */
} event;

typedef struct {
    p2pi_packet base;
    size_t holders;
    uint8_t bytes[];
} sim_packet;

/* The payload of a PIECE event, which reports the progress of a message until only its last step remains. */
typedef struct {
    double seconds; /* for a byte */
    size_t received, len;
    size_t step; /* bytes between two reports */
} flight;

enum { PIECE = -1 };     /* the reason of such an event */
enum { DEPARTURE = -2 }; /* the reason of an event at which a busy sender's packet enters the network */

/*
 * A node's uplink or downlink. Its connections share the bandwidth, so a short packet does not wait for a long one.
 */
typedef struct {
    double free_at, short_free_at; /* end of the last transmission, and of the last short one */
} line_queue;

/* The outgoing connection to one neighbour. */
typedef struct {
    double free_at;      /* end of the last transmission at the bandwidth of the connection */
    double done_at;      /* end of the last transmission, including the uplink and downlink */
    double repeated_at;  /* time at which TCP has sent the last lost segment for the last time */
    double long_done_at; /* the same for the last long message */
    size_t long_len;
    p2pi_backoff path; /* its round-trip times, as a real node would measure them */
} connection;

typedef struct {
    p2pi_link base;
    p2pi_sim *network;
    uint32_t node;
    size_t count;
    const uint32_t *peers;
    connection *connections; /* by neighbour */
    line_queue out, in;
    p2pi_processor processor;
    size_t departing; /* its queued DEPARTURE events */
    double frozen_until;
    p2pi_link_client client;
    bool present;
    int side;
} sim_link;

struct p2pi_sim {
    p2p_sim_links links;
    size_t nodes;
    double now;
    uint64_t order;
    event *heap; /* later events, the earliest first */
    size_t heaped, heap_capacity;
    event *line; /* events of the current time, first in first out: a ring buffer with `lined` entries from `head` */
    size_t head, lined, line_capacity;
    uint32_t reply_to;
    uint32_t bad_peer; /* the first neighbour of the last node */
    p2p_random random; /* of losses */
    p2pi_sim_fate *fate;
    void *fate_user;
    bool failed;
    sim_link link[];
};

static void
release_packet(p2pi_link *link, p2pi_packet *packet)
{
    (void)link;
    if (packet != NULL && --((sim_packet *)packet)->holders == 0)
        free(packet);
}

/* ---- the queue */

static bool
is_earlier(const event *a, const event *b)
{
    return a->time < b->time || (a->time == b->time && a->order < b->order);
}

static bool
heap_push(p2pi_sim *self, event e)
{
    size_t i = self->heaped;

    if (p2pi_grow("sim", &self->heap, &self->heap_capacity, i + 1, sizeof e) != P2P_OK)
        return false;
    self->heaped++;
    for (; i > 0 && is_earlier(&e, &self->heap[(i - 1) / 2]); i = (i - 1) / 2)
        self->heap[i] = self->heap[(i - 1) / 2];
    self->heap[i] = e;
    return true;
}

static event
heap_pop(p2pi_sim *self)
{
    event top = self->heap[0], last = self->heap[--self->heaped];
    size_t i = 0, child;

    while ((child = 2 * i + 1) < self->heaped) {
        if (child + 1 < self->heaped && is_earlier(&self->heap[child + 1], &self->heap[child]))
            child++;
        if (!is_earlier(&self->heap[child], &last))
            break;
        self->heap[i] = self->heap[child];
        i = child;
    }
    self->heap[i] = last;
    return top;
}

static bool
line_push(p2pi_sim *self, event e)
{
    if (self->lined == self->line_capacity) {
        if (p2pi_grow("sim", &self->line, &self->line_capacity, self->lined + 1, sizeof e) != P2P_OK)
            return false;
        memcpy(self->line + self->lined, self->line, self->head * sizeof e); /* the events that had wrapped around */
    }
    self->line[(self->head + self->lined++) % self->line_capacity] = e;
    return true;
}

/* Most events of an ideal network happen at once: they need no sorting. */
static void
push(p2pi_sim *self, event e)
{
    e.order = self->order++;
    if (e.time <= self->now ? line_push(self, e) : heap_push(self, e))
        return;
    self->failed = true;
    release_packet(NULL, e.packet);
}

/* Events of the current time in the heap are older than the events in the FIFO queue. */
static bool
pop(p2pi_sim *self, event *out)
{
    if (self->lined > 0 && (self->heaped == 0 || self->heap[0].time > self->now)) {
        *out = self->line[self->head];
        self->head = (self->head + 1) % self->line_capacity;
        self->lined--;
        return true;
    }
    if (self->heaped == 0)
        return false;
    *out = heap_pop(self);
    return true;
}

/* ---- links */

static p2pi_packet *
make_packet(p2pi_link *link, size_t len)
{
    sim_packet *packet = malloc(sizeof *packet + len);

    (void)link;
    if (packet == NULL)
        return NULL;
    packet->base.bytes = packet->bytes;
    packet->base.len = len;
    packet->holders = 1;
    return &packet->base;
}

/* A queue transmits one packet after the other. Returns the end of the transmission. */
static double
transmit(double *free_at, double start, size_t len, double rate)
{
    return rate > 0 ? *free_at = fmax(*free_at, start) + (double)len / rate : start;
}

/* Returns true for both directions of the edge that the links may slow down or cut. */
static bool
is_bad_edge(const p2pi_sim *self, uint32_t from, uint32_t to)
{
    const uint32_t last = (uint32_t)self->nodes - 1;

    return (from == last && to == self->bad_peer) || (to == last && from == self->bad_peer);
}

static double
slowdown(const p2pi_sim *self, uint32_t from, uint32_t to)
{
    return self->links.slow_link > 1 && is_bad_edge(self, from, to) ? self->links.slow_link : 1;
}

/*
 * Returns true if the bad edge is in an outage. Outages begin at the time `cut`, last `cut_for` (0: for ever) and
 * recur every `cut_every` (0: never).
 */
static bool
is_cut(const p2pi_sim *self, uint32_t from, uint32_t to)
{
    const p2p_sim_links *links = &self->links;
    const double since = self->now - links->cut;

    if (links->cut == 0 || since < 0 || !is_bad_edge(self, from, to))
        return false;
    if (links->one_way && from < to)
        return false;
    return links->cut_for == 0 || (links->cut_every > 0 ? fmod(since, links->cut_every) : since) < links->cut_for;
}

/*
 * Returns the time at which a message has crossed an uplink or downlink. `len` is its length, and `bytes` includes
 * the framing. A short message uses up bandwidth too, but queues only behind other short ones.
 */
static double
pass_line(line_queue *line, double start, size_t len, size_t bytes, double rate)
{
    const double end = transmit(&line->free_at, start, bytes, rate);

    return p2pi_pieces(len) > 0 ? end : transmit(&line->short_free_at, start, bytes, rate);
}

uint32_t
p2pi_sim_sick_node(const p2pi_sim *self)
{
    return self->links.sick_root ? 0 : (uint32_t)self->nodes - 1;
}

/* Linux TCP parameters: the segment size, the segments in flight, and the retransmission timeouts in seconds. */
enum { SEGMENT_BYTES = 1448, WINDOW = 10 };
static const double TIMEOUT_MIN = 0.2, TIMEOUT_MAX = 120;

/* Returns the seconds until a segment gets through. The timeout doubles with each loss (RFC 6298). */
static double
delay_of_segment(p2pi_sim *self, double loss, double round_trip)
{
    double delay = 0;
    double timeout = round_trip + TIMEOUT_MIN;
    double u;

    for (p2p_random_uniform(&self->random, 1, &u); u < loss; p2p_random_uniform(&self->random, 1, &u)) {
        delay += timeout;
        timeout = fmin(2 * timeout, TIMEOUT_MAX);
    }
    return delay;
}

/* Returns the delay that TCP retransmissions add to a message. Each window waits for its slowest segment. */
static double
delay_by_losses(p2pi_sim *self, uint32_t from, uint32_t to, size_t bytes)
{
    const bool is_sick = from == p2pi_sim_sick_node(self) || to == p2pi_sim_sick_node(self);
    const double loss = fmax(self->links.packet_loss, is_sick ? self->links.node_loss : 0);
    double delay = 0;
    double of_window = 0;

    for (size_t k = 0; loss > 0 && k * SEGMENT_BYTES < bytes; k++) {
        if (k % WINDOW == 0) {
            delay += of_window;
            of_window = 0;
        }
        of_window = fmax(of_window, delay_of_segment(self, loss, 2 * slowdown(self, from, to) * self->links.latency));
    }
    return delay + of_window;
}

/*
 * Record the round-trip time of a packet that spends `queued` seconds in the network, apart from the latency. Beyond
 * one window, its bytes would wait at the sender, where TCP does not time them.
 */
static void
measure_path(p2pi_sim *self, connection *c, double slow, double queued, size_t bytes)
{
    const double in_flight = fmin(1, (double)WINDOW * SEGMENT_BYTES / (double)bytes);
    const p2pi_os_tcp_state tcp = { .round_trip = 2 * slow * self->links.latency + in_flight * queued };

    p2pi_backoff_observe(&c->path, &tcp, self->now);
}

/* The times at which the first and the last byte of a packet arrive. */
typedef struct {
    double first, last;
} arrival;

/*
 * Book the bandwidth for a packet, and return when its first and last bytes arrive. A packet crosses its connection,
 * the sender's uplink and the receiver's downlink concurrently, so the slowest of them determines its arrival. But
 * routers store and forward, so the downlink is one segment behind the uplink.
 */
static arrival
arrival_of(sim_link *from, size_t neighbour, uint32_t to, double start, size_t len)
{
    p2pi_sim *self = from->network;
    connection *c = &from->connections[neighbour];
    const size_t bytes = p2pi_line_bytes(len, from->client.is_encrypted);
    const double slow = slowdown(self, from->node, to);
    const double carried = transmit(&c->free_at, start, bytes, self->links.bandwidth / slow);
    const double behind = self->links.line > 0 ? fmin((double)bytes, SEGMENT_BYTES) / self->links.line : 0;
    const double sent = pass_line(&from->out, start, len, bytes, self->links.line) + behind;
    const double received = pass_line(&self->link[to].in, start + behind, len, bytes, self->links.line);
    const double begun = fmax(start, c->done_at);

    measure_path(self, c, slow, fmax(fmax(carried, fmax(sent, received)) - begun, 0), bytes);
    if (start >= c->repeated_at || bytes > SEGMENT_BYTES) /* else it joins the segment that waits */
        c->repeated_at = fmax(start, c->repeated_at) + delay_by_losses(self, from->node, to, bytes);
    c->done_at = fmax(fmax(fmax(begun, c->repeated_at), carried), fmax(sent, received));
    if (p2pi_pieces(len) > 0) {
        c->long_done_at = c->done_at;
        c->long_len = len;
    }
    return (arrival){ begun + slow * self->links.latency, c->done_at + slow * self->links.latency };
}

static bool
is_lost(p2pi_sim *self, uint32_t from, uint32_t to)
{
    double u;

    if (self->link[from].side != self->link[to].side || is_cut(self, from, to))
        return true;
    if (self->links.loss == 0)
        return false;
    p2p_random_uniform(&self->random, 1, &u);
    return u < self->links.loss;
}

/* Seconds. A real node notices the segments of a frame that is incomplete for this long (zmq/zmq_peer.c). */
static const double TRICKLE_SECONDS = 0.2;

/*
 * Schedule the first progress report of a message, whose bytes arrive evenly between at.first and at.last. A long
 * message reports its announcement and its pieces, and any slow one its TCP segments. Returns true if it has reports.
 */
static bool
plan_pieces(p2pi_sim *self, event e, arrival at, size_t len)
{
    const bool is_announced = p2pi_pieces(len) > 0;
    flight p = { (at.last - at.first) / (double)len, 0, len, 0 };

    if (!(at.first < at.last))
        return false;
    p.step = (size_t)fmin(fmax(TRICKLE_SECONDS / p.seconds, SEGMENT_BYTES), P2PI_PIECE_BYTES);
    p.received = is_announced ? 0 : p.step;
    if (p.received >= len)
        return false;
    if ((e.packet = make_packet(NULL, sizeof p)) == NULL) {
        self->failed = true;
        return false;
    }
    memcpy(e.packet->bytes, &p, sizeof p);
    e.time = at.first + p.seconds * (double)p.received;
    e.reason = PIECE;
    push(self, e);
    return true;
}

/* Report the progress of a message to its receiver, and schedule the next report unless only one step remains. */
static void
deliver_piece(p2pi_sim *self, event e)
{
    const sim_link *link = &self->link[e.node];
    const bool is_heard = link->present && link->client.arrived != NULL && link->client.arriving != NULL;
    flight p;
    size_t next;

    memcpy(&p, e.packet->bytes, sizeof p);
    if (is_heard)
        link->client.arriving(link->client.user, e.sender, p.received,
                              p2pi_pieces(p.len) > 0 ? p.len : P2PI_LENGTH_UNKNOWN);
    next = p2pi_next_frame_bytes(p.len - p.received, p.step);
    p.received += next;
    if (!is_heard || p.received == p.len) {
        release_packet(NULL, e.packet);
        return;
    }
    memcpy(e.packet->bytes, &p, sizeof p);
    e.time += p.seconds * (double)next;
    push(self, e);
}

/*
 * Schedule a packet's arrival unless it is lost. The hook `fate` may alter, delay, drop or duplicate a copy of it.
 * Returns false if that copy cannot be allocated.
 */
static bool
carry(p2pi_sim *self, uint32_t from, uint32_t to, arrival at, p2pi_packet *packet)
{
    event e = { .time = at.last, .packet = packet, .node = to, .sender = from, .reason = P2PI_SIM_ARRIVAL };
    double delay = 0;
    int times = 1;

    if (is_lost(self, from, to))
        return true;
    if (self->fate == NULL)
        ((sim_packet *)packet)->holders++;
    else {
        if ((e.packet = make_packet(NULL, packet->len)) == NULL) {
            self->failed = true;
            return false;
        }
        memcpy(e.packet->bytes, packet->bytes, packet->len);
        times = self->fate(self->fate_user, from, to, e.packet, &delay);
        e.time += delay;
        ((sim_packet *)e.packet)->holders = (size_t)times;
        if (times == 0)
            free(e.packet);
    }
    if (times > 0)
        e.has_trickled = plan_pieces(self, e, at, packet->len) && p2pi_pieces(packet->len) == 0;
    for (int i = 0; i < times; i++)
        push(self, e);
    return true;
}

/*
 * Schedule a packet's arrival, or at first only its departure. A busy node's packet leaves when its work is done. A
 * downlink is shared with other senders and serves packets in the order in which they are booked, so booking it now
 * would block it until then. Later packets must not overtake this one.
 * Test: a_busy_node_does_not_block_the_downlinks_of_its_neighbours.
 */
static int
send_packet(p2pi_link *link, size_t neighbour, p2pi_packet *packet)
{
    sim_link *from = (sim_link *)link;
    p2pi_sim *self = from->network;
    const uint32_t to = from->peers[neighbour];
    const double start = p2pi_processor_time(&from->processor, self->now);
    const bool needs_true_time = self->links.line > 0 || self->fate != NULL; /* a fate depends on the time too */

    if (!self->link[to].present)
        return 0;
    if (!needs_true_time || (start <= self->now && from->departing == 0))
        return carry(self, from->node, to, arrival_of(from, neighbour, to, start, packet->len), packet);
    ((sim_packet *)packet)->holders++;
    from->departing++;
    push(self, (event){ .time = start,
                        .packet = packet,
                        .node = to,
                        .sender = from->node,
                        .neighbour = (uint32_t)neighbour,
                        .reason = DEPARTURE });
    return 1;
}

static void
depart(p2pi_sim *self, event e)
{
    sim_link *from = &self->link[e.sender];

    from->departing--;
    if (from->present) /* a killed node never finished the work before this packet */
        carry(self, e.sender, e.node, arrival_of(from, e.neighbour, e.node, self->now, e.packet->len), e.packet);
    release_packet(NULL, e.packet);
}

static int
send_reply(p2pi_link *link, p2pi_packet *packet)
{
    sim_link *from = (sim_link *)link;
    p2pi_sim *self = from->network;
    const double time = self->now + slowdown(self, from->node, self->reply_to) * self->links.latency;

    if (!self->link[self->reply_to].present)
        return 0;
    return carry(self, from->node, self->reply_to, (arrival){ time, time }, packet);
}

static size_t
count_unsent(p2pi_link *link, size_t neighbour)
{
    const sim_link *from = (sim_link *)link;
    const connection *c = &from->connections[neighbour];

    return c->long_done_at > from->network->now ? c->long_len : 0;
}

static double
delay_of(p2pi_link *link, size_t neighbour)
{
    return p2pi_backoff_excess(&((sim_link *)link)->connections[neighbour].path);
}

/* There are no connections. */
static int
no_origin(p2pi_link *link)
{
    (void)link;
    return -1;
}

static void
disconnect_nothing(p2pi_link *link)
{
    (void)link;
}

static void
reconnect_nothing(p2pi_link *link, size_t neighbour, bool must_resume)
{
    (void)link, (void)neighbour, (void)must_resume;
}

static const p2pi_link_vt link_vt = { .packet = make_packet,
                                      .release = release_packet,
                                      .send = send_packet,
                                      .reply = send_reply,
                                      .origin = no_origin,
                                      .disconnect = disconnect_nothing,
                                      .reconnect = reconnect_nothing,
                                      .unsent = count_unsent,
                                      .delay = delay_of };

/* ---- the network */

p2p_status
p2pi_sim_new(p2pi_sim **out, size_t nodes, const p2p_sim_links *links, uint64_t seed)
{
    p2pi_sim *self = calloc(1, sizeof *self + nodes * sizeof *self->link);

    *out = self;
    if (self == NULL)
        return p2pi_fail_memory("sim", nodes * sizeof *self->link);
    self->links = *links;
    self->nodes = nodes;
    self->random = p2p_random_open(seed, 0, 0, P2P_STREAM_CHANNEL);
    return P2P_OK;
}

void
p2pi_sim_destroy(p2pi_sim **out)
{
    p2pi_sim *self = *out;
    event e;

    if (self == NULL)
        return;
    while (pop(self, &e))
        release_packet(NULL, e.packet);
    for (size_t i = 0; i < self->nodes; i++)
        free(self->link[i].connections);
    free(self->heap);
    free(self->line);
    free(self);
    *out = NULL;
}

/* Inform the neighbours of a node that their connection to it has changed. */
static void
notify_neighbours(p2pi_sim *self, const sim_link *changed, p2pi_link_event what)
{
    for (size_t i = 0; i < changed->count; i++) {
        sim_link *other = &self->link[changed->peers[i]];

        for (size_t k = 0; other->present && k < other->count; k++)
            if (other->peers[k] == changed->node)
                other->client.changed(other->client.user, k, what);
    }
}

p2pi_link *
p2pi_sim_join(p2pi_sim *self, uint32_t node, size_t count, const uint32_t *peers, const p2pi_link_client *client)
{
    sim_link *link = &self->link[node];

    if (link->connections == NULL && (link->connections = calloc(count + 1, sizeof *link->connections)) == NULL) {
        p2pi_fail_memory("sim", count * sizeof *link->connections);
        return NULL;
    }
    link->base.vt = &link_vt;
    link->network = self;
    link->node = node;
    link->count = count;
    link->peers = peers;
    link->client = *client;
    link->present = true;
    if (node + 1 == self->nodes && count > 0)
        self->bad_peer = peers[0];
    notify_neighbours(self, link, P2PI_LINK_UP);
    return &link->base;
}

p2pi_processor *
p2pi_sim_processor(p2pi_sim *self, uint32_t node)
{
    return &self->link[node].processor;
}

void
p2pi_sim_leave(p2pi_sim *self, uint32_t node)
{
    sim_link *link = &self->link[node];

    /*
     * A busy node has booked its connections until the end of its work, which must not hold up its next process.
     * Test: seed 30 of scaled_problems.py.
     */
    if (link->connections != NULL && link->processor.free_at > self->now)
        memset(link->connections, 0, link->count * sizeof *link->connections);
    link->present = false;
    notify_neighbours(self, link, P2PI_LINK_DOWN);
}

void
p2pi_sim_detach(p2pi_sim *self, uint32_t node)
{
    self->link[node].client.arrived = NULL;
    self->link[node].count = 0;
}

void
p2pi_sim_freeze(p2pi_sim *self, uint32_t node, double until)
{
    self->link[node].frozen_until = until;
}

void
p2pi_sim_side(p2pi_sim *self, uint32_t node, int side)
{
    self->link[node].side = side;
}

void
p2pi_sim_set_fate(p2pi_sim *self, p2pi_sim_fate *fate, void *user)
{
    self->fate = fate;
    self->fate_user = user;
}

double
p2pi_sim_now(const p2pi_sim *self)
{
    return self->now;
}

/*
 * One-way trips of a connection (dial/zmtp.c). It opens with the handshakes of TCP, ZMTP and CURVE, whose last command
 * travels with the first message. It is closed once the neighbour has acknowledged its last bytes.
 */
enum { PLAIN_OPENING_TRIPS = 4, CURVE_OPENING_TRIPS = 5, CLOSING_TRIPS = 2 };

/* The connections open concurrently, so the slowest one counts. Those of one node share its line. */
double
p2pi_sim_connection_seconds(const p2pi_sim *self)
{
    double most = 0;

    for (const sim_link *link = self->link; link < self->link + self->nodes; link++) {
        const bool is_encrypted = link->client.is_encrypted;
        const int trips = (is_encrypted ? CURVE_OPENING_TRIPS : PLAIN_OPENING_TRIPS) + CLOSING_TRIPS;
        const size_t bytes = p2pi_connection_bytes(is_encrypted) + (size_t)trips * p2pi_line_bytes(0, false);
        const double on_line = transmit(&(double){ 0 }, 0, link->count * bytes, self->links.line);

        for (size_t i = 0; i < link->count; i++) {
            const double slow = slowdown(self, link->node, link->peers[i]);
            const double on_link = transmit(&(double){ 0 }, 0, bytes, self->links.bandwidth / slow);

            most = fmax(most, trips * slow * self->links.latency + fmax(on_line, on_link));
        }
    }
    return most;
}

p2p_status
p2pi_sim_wake(p2pi_sim *self, uint32_t node, int reason, double time)
{
    push(self, (event){ .time = time, .node = node, .reason = reason });
    return self->failed ? p2pi_fail_memory("sim", sizeof(event)) : P2P_OK;
}

/* `failed` records a packet that was lost for lack of memory, as opposed to a simulated fault. */
bool
p2pi_sim_failed(const p2pi_sim *self)
{
    return self->failed;
}

int
p2pi_sim_next(p2pi_sim *self, uint32_t *node)
{
    sim_link *link;
    event e;

    for (;;) {
        if (!pop(self, &e))
            return P2PI_SIM_OVER;
        if (e.time > self->now)
            self->now = e.time;
        link = &self->link[e.node];
        if (e.reason == PIECE) {
            deliver_piece(self, e);
            continue;
        }
        if (e.reason == DEPARTURE) {
            depart(self, e);
            continue;
        }
        if (e.time >= link->frozen_until)
            break;
        e.time = link->frozen_until; /* the events of a frozen node wait, and keep their order */
        push(self, e);
    }
    *node = e.node;
    if (!link->present || link->client.arrived == NULL)
        release_packet(NULL, e.packet);
    else if (e.packet != NULL) {
        self->reply_to = e.sender;
        if (e.has_trickled && link->client.arriving != NULL)
            link->client.arriving(link->client.user, e.sender, P2PI_LENGTH_UNKNOWN, P2PI_LENGTH_UNKNOWN);
        link->client.arrived(link->client.user, e.sender, e.packet);
    }
    return e.reason;
}
