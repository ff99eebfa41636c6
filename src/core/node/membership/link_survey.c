/*
 * Finds needlessly slow links. In a *survey*, the nodes ping their links and exchange minimax distances. These
 * approach the *bottleneck*: the lowest round-trip time whose links still connect all sites, or twice the longest
 * computing time if that is more. See link_survey.h.
 */
#include "core/node/membership/link_survey.h"

#include <string.h>
#include <sys/param.h>

/*
 * A link is slow if its fastest ping exceeds SLOW_FACTOR bottlenecks, whereas the bottleneck uses each link's slowest
 * ping, so jitter counts against a standby twice. This and the following values were chosen empirically.
 */
enum { PINGS = 4, SLOW_FACTOR = 2 };
/* Two lost packets can delay four pings, so a link that looks slow gets more, until they add up to this time. */
enum { EVIDENCE_SECONDS = 4 };
/* Rounds between surveys. A survey costs about as many bytes as five rounds of a small problem. */
enum { PAUSE_ROUNDS = 256 };
/* In seconds. */
static const double UNEVEN_WAIT_MAX = 0.25; /* a longer one starts a survey */
static const double REVIEW_INTERVAL = 0.05;
static const double BOTTLENECK_MIN = 0.01;
/* Distances travel as one byte each, on a logarithmic scale above BOTTLENECK_MIN. */
enum { LEVELS_PER_OCTAVE = 8, UNKNOWN = UINT8_MAX };

/* One link in the current survey. */
typedef struct {
    uint8_t sent, echoed, timed; /* pings. An echo is timed at the next review, because node->now is stale */
    bool is_dismissed;
    bool is_informed; /* the neighbour has this node's current distances */
    double sent_at[P2PI_PINGS_MAX];
    double fastest, slowest; /* round-trip times; 0 until the first echo */
    double informed_at;
} link_times;

struct p2pi_link_survey {
    const p2pi_node_state *node;
    p2pi_outbox *outbox;
    const p2pi_presence *sites;
    uint8_t *distances; /* by rank: this node's, followed by those of each neighbour; NULL until the first survey */
    uint8_t *payload;   /* space for an outgoing message */
    uint8_t number;     /* of the current survey */
    uint32_t began_in;  /* its first round */
    double began_at, reviewed_at;
    double uneven;     /* seconds of waiting for only some neighbours, less all other time, but at least 0 */
    double busy_since; /* start of the computation of this hop */
    double work;       /* longest computing time of a hop in this survey */
    double bottleneck;
    bool is_idle, is_uneven; /* at the last review, the node was waiting; and for only some neighbours */
    bool has_news;           /* a message has arrived since the last update of the distances */
    bool has_unsent;         /* the rate limit is holding back new distances */
    link_times of[];
};

p2pi_link_survey *
p2pi_link_survey_new(const p2pi_node_state *node, p2pi_outbox *outbox, const p2pi_presence *sites)
{
    return P2PI_COMPONENT(p2pi_link_survey, node, .outbox = outbox, .sites = sites, .bottleneck = INFINITY);
}

/* Quantise a time to one byte on a logarithmic scale that starts at BOTTLENECK_MIN, rounding up. */
static uint8_t
level_of(double seconds)
{
    return (uint8_t)fmin(ceil(LEVELS_PER_OCTAVE * log2(fmax(seconds / BOTTLENECK_MIN, 1))), UNKNOWN);
}

/*
 * `distances` has a row of n levels for this node and for each neighbour, followed by the buffer for outgoing
 * messages.
 */
static void
begin_survey(p2pi_link_survey *self, uint8_t number)
{
    const p2pi_node_state *node = self->node;
    const size_t n = p2p_swarm_size(node->swarm), bytes = (node->near.degree + 1) * n;

    if (self->distances == NULL)
        self->distances = p2pi_arena_take(node->arena, bytes + P2PI_SURVEY_HEAD_BYTES + n);
    if (self->distances == NULL) /* the run does without a survey */
        return;
    memset(self->distances, UNKNOWN, bytes);
    memset(self->of, 0, node->near.degree * sizeof *self->of);
    self->payload = self->distances + bytes;
    self->number = number;
    self->began_in = node->round;
    self->began_at = node->now;
    self->uneven = self->work = 0;
    self->bottleneck = INFINITY;
}

static void
send_topic(p2pi_link_survey *self, size_t i, p2pi_survey_topic topic, uint8_t index)
{
    const p2pi_survey_message message = {
        .number = self->number, .topic = topic, .ping = index, .distances = self->distances
    };
    const size_t len = p2pi_survey_write(self->payload, p2p_swarm_size(self->node->swarm), &message);

    p2pi_outbox_control(self->outbox, i, P2PI_SURVEY, self->node->round, self->payload, len);
}

static void
ping(p2pi_link_survey *self, size_t i)
{
    self->of[i].sent_at[self->of[i].sent] = self->node->now;
    send_topic(self, i, P2PI_SURVEY_PING, self->of[i].sent++);
}

/*
 * Every link gets PINGS pings. One that looks slow gets more, until their round trips add up to EVIDENCE_SECONDS or
 * reach P2PI_PINGS_MAX in number.
 */
static bool
needs_ping(const p2pi_link_survey *self, const link_times *l)
{
    return l->sent < PINGS || (l->fastest > SLOW_FACTOR * self->bottleneck &&
                               l->sent < fmin(EVIDENCE_SECONDS / l->fastest, P2PI_PINGS_MAX));
}

/* After the last vector of a hop, update the longest computing time and ping the links that need more samples. */
void
p2pi_link_survey_ping(p2pi_link_survey *self)
{
    self->work = fmax(self->work, self->node->now - self->busy_since);
    self->busy_since = self->node->now;
    for (size_t i = 0; self->distances != NULL && i < self->node->near.degree; i++)
        if (self->node->edges[i].state == P2PI_LIVE && needs_ping(self, &self->of[i]))
            ping(self, i);
}

/*
 * Process a message from neighbour i, first joining its survey if that is newer. Survey numbers wrap around at 256.
 */
void
p2pi_link_survey_take(p2pi_link_survey *self, size_t i, const p2pi_survey_message *message)
{
    const size_t n = p2p_swarm_size(self->node->swarm);
    link_times *l = &self->of[i];

    if (self->distances == NULL || (int8_t)(message->number - self->number) > 0)
        begin_survey(self, message->number);
    if (self->distances == NULL)
        return;
    const bool is_current = message->number == self->number;

    /* The echo of an old ping only tells a restarted node the current number. */
    if (message->topic == P2PI_SURVEY_PING)
        send_topic(self, i, P2PI_SURVEY_ECHO, is_current ? message->ping : P2PI_PINGS_MAX);
    else if (is_current && message->topic == P2PI_SURVEY_DISTANCES)
        memcpy(self->distances + (i + 1) * n, message->distances, n);
    else if (is_current && message->ping < l->sent) /* an echo also answers earlier pings that were lost */
        l->echoed = MAX(l->echoed, message->ping + 1);
    self->has_news = true;
}

/*
 * One step of Bellman-Ford, with the maximum in place of the sum. A node's distance to itself is that of its fastest
 * link, so that every path to it includes its computing time.
 */
static void
update_distances(p2pi_link_survey *self)
{
    const p2pi_node_state *node = self->node;
    const size_t n = p2p_swarm_size(node->swarm);
    uint8_t *own = self->distances, largest = 0;
    bool has_changed = false;

    for (size_t i = 0; i < node->near.degree; i++) {
        const uint8_t link = level_of(fmax(self->of[i].slowest, 2 * self->work)), *theirs = own + (i + 1) * n;

        for (size_t rank = 0; self->of[i].timed >= PINGS && rank < n; rank++) {
            const uint8_t distance = rank == node->rank ? link : MAX(link, theirs[rank]);

            has_changed |= distance < own[rank];
            own[rank] = MIN(own[rank], distance);
        }
    }
    for (uint32_t rank = 0; rank < n; rank++)
        if (own[rank] > largest && p2pi_presence_at(self->sites, rank).state != P2P_SITE_ABSENT)
            largest = own[rank];
    self->bottleneck = largest < UNKNOWN ? BOTTLENECK_MIN * exp2((double)largest / LEVELS_PER_OCTAVE) : INFINITY;
    for (size_t i = 0; has_changed && i < node->near.degree; i++)
        self->of[i].is_informed = false;
    self->has_news = false;
}

/* Time the echoes. Start-up is used for all pings but the last, which must follow a vector. */
static void
measure(p2pi_link_survey *self, size_t i)
{
    const p2pi_node_state *node = self->node;
    link_times *l = &self->of[i];

    for (; l->timed < l->echoed; l->timed++) {
        const double seconds = node->now - l->sent_at[l->timed];

        l->fastest = l->timed > 0 ? fmin(l->fastest, seconds) : seconds;
        l->slowest = fmax(l->slowest, seconds);
    }
    if (node->phase >= P2PI_RUNNING || !node->sessions[i].welcomed || l->sent >= PINGS - 1)
        return;
    if (l->sent == 0 || node->now - l->sent_at[l->sent - 1] > REVIEW_INTERVAL)
        ping(self, i);
}

/* Send new distances, at most once in the link's one-way time. */
static void
inform(p2pi_link_survey *self, size_t i)
{
    const p2pi_node_state *node = self->node;
    link_times *l = &self->of[i];

    if (node->edges[i].state != P2PI_LIVE || l->is_informed || l->timed < PINGS)
        return;
    if (node->now - l->informed_at < fmax(l->slowest / 2, REVIEW_INTERVAL)) {
        self->has_unsent = true;
        return;
    }
    send_topic(self, i, P2PI_SURVEY_DISTANCES, 0);
    l->is_informed = true;
    l->informed_at = node->now;
}

/*
 * The pause also ends after the time that its rounds should take, so that a link that turns slow is found soon. A new
 * survey erases the pings at all nodes, however, so the pause always covers the rounds in which a slow link gets its
 * pings. Its ends may be a diameter behind this node. Test: a_slow_link_among_fast_ones_goes_on_standby.
 */
static bool
is_pause_over(const p2pi_link_survey *self)
{
    const p2pi_node_state *node = self->node;
    const uint32_t rounds = node->round - self->began_in;

    if (rounds <= P2PI_PINGS_MAX + node->graph.diameter)
        return false;
    return rounds > PAUSE_ROUNDS || node->now - self->began_at > PAUSE_ROUNDS * self->bottleneck / 2;
}

/*
 * Advance the survey, or begin one once uneven waiting, for some but not all of the active neighbours, outweighs the
 * other time by UNEVEN_WAIT_MAX.
 */
void
p2pi_link_survey_review(p2pi_link_survey *self, size_t awaited, size_t active)
{
    const p2pi_node_state *node = self->node;
    const double seconds = node->now - self->reviewed_at;
    const bool may_begin = self->distances == NULL || is_pause_over(self);

    self->uneven += self->is_uneven ? seconds : -seconds;
    if (!may_begin || self->uneven < 0)
        self->uneven = 0;
    self->reviewed_at = node->now;
    self->is_uneven = awaited > 0 && awaited < active;
    if (self->is_idle)
        self->busy_since = node->now;
    self->is_idle = awaited > 0 || node->phase < P2PI_RUNNING;
    if (self->uneven > UNEVEN_WAIT_MAX)
        begin_survey(self, self->number + 1);
    if (self->distances == NULL)
        return;
    self->has_unsent = false;
    for (size_t i = 0; i < node->near.degree; i++)
        measure(self, i);
    if (self->has_news)
        update_distances(self);
    for (size_t i = 0; i < node->near.degree; i++)
        inform(self, i);
    if (node->phase < P2PI_RUNNING)
        self->began_at = node->now;
}

/* Returns the time of the next review, or infinity if none is needed. */
double
p2pi_link_survey_due(const p2pi_link_survey *self)
{
    const double due = self->reviewed_at + REVIEW_INTERVAL;

    return (self->has_unsent || self->is_uneven) && due > self->node->now ? due : INFINITY;
}

double
p2pi_link_survey_bottleneck(const p2pi_link_survey *self)
{
    return self->bottleneck;
}

/*
 * Returns the round-trip time in seconds of the link to neighbour i if it is slow, and otherwise 0. The last echo
 * need not have arrived. The first one must, because a dead link is left to the failure detector.
 */
double
p2pi_link_survey_slow_trip(const p2pi_link_survey *self, size_t i)
{
    const link_times *l = &self->of[i];

    if (l->is_dismissed || needs_ping(self, l))
        return 0;
    return fmin(l->fastest, self->node->now - l->sent_at[l->sent - 1]) > SLOW_FACTOR * self->bottleneck ? l->fastest
                                                                                                        : 0;
}

void
p2pi_link_survey_dismiss(p2pi_link_survey *self, size_t i)
{
    self->of[i].is_dismissed = true;
}
