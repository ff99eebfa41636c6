#include "core/node/agreement/optimality.h"

#include "core/base/cursor.h"
#include "core/node/agreement/check_message.h"
#include "core/node/agreement/check_schedule.h"
#include "core/problem/evaluation.h"
#include "core/problem/local_evidence.h"
#include "core/swarm/round_limit.h"

#include <float.h>
#include <math.h>
#include <p2popt/local.h>
#include <string.h>

enum {
    NO_WAVE = P2PI_NO_WAVE,
    SCHEDULE = P2PI_WAVE_SCHEDULE,
    ITERATES = P2PI_WAVE_ITERATES,
    POINT = P2PI_WAVE_POINT,
    GRADIENTS = P2PI_WAVE_GRADIENTS
};

/* Flags of a countdown: the bound meets the tolerance auto, or else the checks give up. */
static const uint32_t PRECISE = UINT32_C(1) << 31, LAST = UINT32_C(1) << 30;

/* Roles of neighbours. With patience, a role is UNKNOWN until the neighbour has sent its copy of the schedule. */
enum { NO_CHILD, CHILD, AWAITED_CHILD, UNKNOWN };

/* The state has no pointers, so that a checkpoint can copy it. Its arrays follow it. */
typedef struct {
    p2pi_check_schedule schedule;
    uint32_t wave, unsent; /* the last wave that has reached this node; the wave to send in the next hop */
    uint32_t adding;       /* the sum of this wave is not complete */
    uint32_t has_point;    /* the point is that of schedule.bound */
    uint64_t is_trial;     /* the leader has set small entries of the point to 0 */
    uint64_t hops, copied; /* hops so far; hops before the iterate was copied */
    double bound, nodes;   /* for reports */
    double first;          /* bound of the run; 0: none yet */
    uint64_t terms;        /* nodes in the sum */
    struct {               /* the check of the point. Its result may arrive after a newer schedule */
        uint64_t made;
        uint32_t leader, is_known;
    } evaluated;
    p2pi_findings findings, found; /* of the schedule; the last ones that include this node */
    p2pi_evidence evidence;
    p2pi_check_history history;
} state;

struct p2pi_optimality {
    const p2pi_node_state *node;
    p2pi_outbox *outbox;
    p2p_problem *problem;
    state *s;
    unsigned flags;
    p2p_vec point, sum, work;
    p2pi_check_sums sums;
    double *largest;   /* size of each block, for p2pi_residual_try_zero */
    p2p_vec gradient;  /* that the node computes itself */
    uint32_t asked_in; /* round after which the driver has computed the gradient at the point */
    struct {
        p2p_vec x;       /* from the round in which the iterates were copied; no entries: the variables are common */
        double residual; /* the largest one since that round */
        double *work;
        int has_warned;
    } local;
    uint8_t *role;  /* of each neighbour */
    double met_for; /* graph.changed_at at the last check, if it has met the tolerance without some nodes; else NaN */
    double adopted_at; /* time at which the node got its schedule */
    int loaded;        /* the sum of the gradients is partly from a checkpoint */
    int is_deferred;   /* this node does not begin a first check */
    int repeats;       /* the point is the solution of the run that resumes */
    struct {
        p2pi_packet *kept[2]; /* the newer one first. A neighbour is at most one hop ahead */
    } of[];
};

static size_t
vector_bytes(const p2pi_optimality *self)
{
    return self->node->dim * p2p_dtype_size(self->node->type);
}

static size_t
block_bytes(const p2pi_optimality *self)
{
    return p2pi_residual_blocks(self->problem) * sizeof(p2pi_block_sums);
}

static size_t
scale_bytes(const p2pi_optimality *self, const p2pi_evidence *evidence)
{
    return p2pi_check_sums_scales(&self->sums, evidence) * sizeof(p2pi_entry_scale);
}

static size_t
most_scale_bytes(const p2pi_optimality *self)
{
    return scale_bytes(self, &(p2pi_evidence){ 0 });
}

void *
p2pi_optimality_memory(p2pi_optimality *self, size_t *bytes)
{
    *bytes = sizeof(state) + p2pi_residual_blocks(self->problem) * sizeof *self->largest + block_bytes(self) +
             2 * vector_bytes(self) + self->local.x.dim * sizeof(double) + most_scale_bytes(self) +
             self->node->near.degree;
    return self->s;
}

static void
divide_memory(p2pi_optimality *self)
{
    const size_t blocks = p2pi_residual_blocks(self->problem);
    p2pi_check_sums *sums = &self->sums;

    self->largest = (void *)(self->s + 1);
    sums->blocks = (void *)(self->largest + blocks);
    self->point.data = sums->blocks + blocks;
    self->sum.data = (uint8_t *)self->point.data + vector_bytes(self);
    self->local.x.data = (uint8_t *)self->sum.data + vector_bytes(self);
    sums->scales = (void *)((uint8_t *)self->local.x.data + self->local.x.dim * sizeof(double));
    self->role = (uint8_t *)sums->scales + most_scale_bytes(self);
    sums->point = self->point;
    sums->sum = self->sum;
    sums->work = self->work;
    sums->evidence = &self->s->evidence;
}

p2pi_optimality *
p2pi_optimality_new(const p2pi_node_state *node, p2pi_outbox *outbox, p2p_problem *problem, unsigned flags)
{
    const p2p_vec shape = { NULL, node->dim, node->type };
    p2pi_optimality *self = P2PI_COMPONENT(
        p2pi_optimality, node, .outbox = outbox, .problem = problem, .point = shape, .sum = shape, .work = shape,
        .gradient = shape, .sums.own = shape, .sums.problem = problem, .flags = flags, .met_for = NAN);
    const p2p_local_vt *local = p2p_local_table(problem);
    size_t bytes;

    if (self == NULL)
        return NULL;
    self->local.x = (p2p_vec){ NULL, local != NULL ? local->dim : 0, P2P_F64 };
    self->local.residual = INFINITY;
    if (local != NULL &&
        (self->local.work = p2pi_arena_array(node->arena, P2PI_LOCAL_WORK * local->dim, sizeof(double))) == NULL)
        return NULL;
    p2pi_optimality_memory(self, &bytes);
    if ((self->s = p2pi_arena_take(node->arena, bytes)) == NULL ||
        (self->work.data = p2pi_arena_take(node->arena, vector_bytes(self))) == NULL ||
        (self->sums.own.data = p2pi_arena_take(node->arena, vector_bytes(self))) == NULL ||
        (!(flags & P2PI_CHECKS_ASK) &&
         (self->gradient.data = p2pi_arena_take(node->arena, vector_bytes(self))) == NULL))
        return NULL;
    divide_memory(self);
    self->sums.must_repeat = !p2pi_problem_is_built_in(problem) && !(problem->flags & P2P_PROBLEM_ZERO);
    self->s->bound = NAN;
    return self;
}

void
p2pi_optimality_clear(p2pi_optimality *self)
{
    for (size_t i = 0; self != NULL && i < 2 * self->node->near.degree; i++)
        p2pi_packet_release(self->node, &self->of[i / 2].kept[i % 2]);
}

void
p2pi_optimality_reset(p2pi_optimality *self)
{
    if (self == NULL)
        return;
    self->s->wave = self->s->unsent = self->s->adding = self->s->evaluated.is_known = 0;
    self->repeats = 0;
    self->sums.need = P2PI_NEEDS_NOTHING;
}

/* ---- messages */

static uint64_t
time_of(const p2pi_optimality *self, size_t hop)
{
    return (uint64_t)self->node->round << 32 | hop;
}

/* Returns the bytes of the vector, the blocks and the scales. They are the end of a packet. */
static size_t
bytes_of(const p2pi_optimality *self, const p2pi_check_message *m)
{
    return (m->wave != SCHEDULE ? vector_bytes(self) : 0) +
           (m->wave == GRADIENTS ? block_bytes(self) + scale_bytes(self, &m->evidence) : 0);
}

/* Returns the blocks in a packet of the wave GRADIENTS. The scales follow them. */
static const uint8_t *
blocks_in(const p2pi_optimality *self, const p2pi_check_message *m, const p2pi_packet *packet)
{
    return packet->bytes + packet->len - scale_bytes(self, &m->evidence) - block_bytes(self);
}

static void
send_to(p2pi_optimality *self, size_t i, const p2pi_check_message *m)
{
    uint8_t start[P2PI_CHECK_MESSAGE_MAX];
    const size_t len = p2pi_check_message_write(start, m);
    const p2pi_header header =
        p2pi_outbox_header(self->outbox, P2PI_CHECK, self->node->round, len + bytes_of(self, m));
    p2pi_packet *packet = p2pi_outbox_packet(self->outbox, &header, NULL);
    p2pi_writer w;

    if (packet == NULL)
        return;
    w = p2pi_writer_of(packet->bytes + P2PI_HEADER_BYTES, header.payload);
    p2pi_write_bytes(&w, start, len);
    if (m->wave != SCHEDULE)
        p2pi_write_bytes(&w, (m->wave == POINT ? self->point : self->sum).data, vector_bytes(self));
    if (m->wave == GRADIENTS) {
        p2pi_write_bytes(&w, self->sums.blocks, block_bytes(self));
        p2pi_write_bytes(&w, self->sums.scales, scale_bytes(self, &m->evidence));
    }
    p2pi_outbox_send(self->outbox, i, packet);
}

static int
is_parent(const p2pi_optimality *self, size_t i)
{
    return self->node->near.peers[i] == self->s->schedule.parent;
}

void
p2pi_optimality_send(p2pi_optimality *self, size_t hop)
{
    const uint32_t wave = self->s->unsent;
    const p2pi_check_message m = {
        wave, (uint32_t)self->s->terms, time_of(self, hop), self->s->schedule, self->s->findings, self->s->evidence
    };

    for (size_t i = 0; wave != NO_WAVE && i < self->node->near.degree; i++)
        if (p2pi_takes_part(self->node, i) &&
            (wave == SCHEDULE || (wave == POINT ? self->role[i] != NO_CHILD : is_parent(self, i))))
            send_to(self, i, &m);
    self->s->unsent = NO_WAVE;
}

void
p2pi_optimality_repeat_result(p2pi_optimality *self)
{
    self->s->unsent = SCHEDULE;
    p2pi_optimality_send(self, 0);
}

/* The vector of the message is copied to self->work. Returns 0 if the message is invalid or has a wrong length. */
static int
unpack(p2pi_optimality *self, const p2pi_packet *packet, p2pi_check_message *m)
{
    const uint8_t *bytes = packet->bytes + P2PI_HEADER_BYTES;
    const size_t len = packet->len - P2PI_HEADER_BYTES, at = p2pi_check_message_read(bytes, len, m);

    if (at == 0 || len - at != bytes_of(self, m))
        return 0;
    if (m->wave != SCHEDULE)
        memcpy(self->work.data, bytes + at, vector_bytes(self));
    return 1;
}

static p2pi_block_sums
block_in(const p2pi_optimality *self, const p2pi_check_message *m, const p2pi_packet *packet, size_t block)
{
    p2pi_block_sums sums;

    memcpy(&sums, blocks_in(self, m, packet) + block * sizeof sums, sizeof sums);
    return sums;
}

static int
has_valid_sums(const p2pi_optimality *self, const p2pi_check_message *m, const p2pi_packet *packet)
{
    const p2pi_evidence *e = &m->evidence;

    for (size_t b = 0; m->wave == GRADIENTS && b < p2pi_residual_blocks(self->problem); b++)
        if (!(block_in(self, m, packet, b).gradient >= 0 && block_in(self, m, packet, b).change >= 0))
            return 0;
    return e->weight >= 0 && isfinite(e->weight) && e->smoothness >= 0 && e->convexity >= 0 &&
           isfinite(e->convexity) && e->radius >= 0 && e->rounding >= 0 && e->spread >= 0 &&
           p2p_vec_first_nonfinite(p2p_view_of(self->work)) == self->work.dim;
}

static int
is_in_range(const p2pi_optimality *self, const p2pi_check_message *m, const p2pi_packet *packet)
{
    const size_t n = p2p_swarm_size(self->node->swarm);
    const p2pi_findings *f = &m->findings;

    if (m->schedule.made >= m->sent || m->schedule.bound < 0 || m->schedule.nodes > n || m->schedule.leader >= n ||
        m->schedule.parent >= n || m->nodes > n)
        return 0;
    if (m->wave != SCHEDULE)
        return has_valid_sums(self, m, packet);
    return !(f->figure < 0) && f->measure <= P2P_MEASURE_RESIDUAL && f->block < p2pi_residual_blocks(self->problem) &&
           f->unsolved <= self->node->dim;
}

p2pi_change
p2pi_optimality_take(p2pi_optimality *self, p2pi_node_message *message)
{
    p2pi_packet **kept = self->of[message->from].kept;
    const int overflows = kept[0] != NULL && kept[1] != NULL;
    p2pi_check_message m;

    if (!unpack(self, message->packet, &m))
        return p2pi_because(P2PI_INVALID, "check of %zu bytes: expected a wave and its numbers",
                            message->header.payload);
    if (!is_in_range(self, &m, message->packet))
        return p2pi_because(P2PI_INVALID, "check with a number that is out of range");
    if (kept[0] != NULL) {
        p2pi_packet_release(self->node, &kept[1]);
        kept[1] = kept[0];
    }
    kept[0] = message->packet;
    message->packet = NULL;
    return overflows ? P2PI_UNNEEDED : P2PI_NO_CHANGE;
}

/* ---- schedules */

static uint32_t
hops_left(const p2pi_check_schedule *p)
{
    return p->countdown & (LAST - 1);
}

static int
meets_tolerance(const p2pi_optimality *self, const p2pi_check_schedule *p)
{
    const double tolerance = self->node->values->tolerance;

    return isnan(tolerance) ? (p->countdown & PRECISE) && !isnan(p->bound) : p->bound <= tolerance;
}

static int
ends_run(const p2pi_optimality *self, const p2pi_check_schedule *p)
{
    return meets_tolerance(self, p) || (p->countdown & LAST);
}

static int
is_ending(const p2pi_optimality *self)
{
    return self->s->wave == SCHEDULE && ends_run(self, &self->s->schedule);
}

void
p2pi_optimality_resume(p2pi_optimality *self)
{
    if (self == NULL)
        return;
    if (is_ending(self)) {
        p2pi_optimality_reset(self);
        self->repeats = self->s->has_point && hops_left(&self->s->schedule) == 0;
    }
    if (self->node->patient && self->s->wave != NO_WAVE) /* the checkpoints of the nodes may be of different rounds */
        p2pi_optimality_reset(self);
    self->loaded = self->s->wave == GRADIENTS;
    self->s->bound = self->s->schedule.bound = NAN;
    self->s->nodes = 0;
    self->s->findings = self->s->found = (p2pi_findings){ 0 };
}

int
p2pi_optimality_repeats(const p2pi_optimality *self)
{
    return self != NULL && self->repeats;
}

static int
wins(const p2pi_optimality *self, const p2pi_check_schedule *p)
{
    const p2pi_check_schedule *own = &self->s->schedule;

    return !is_ending(self) && (self->s->wave == NO_WAVE || ends_run(self, p) || p->made > own->made ||
                                (p->made == own->made && p->leader < own->leader));
}

static void
adopt(p2pi_optimality *self, p2pi_check_schedule p, p2pi_findings findings, uint32_t parent)
{
    state *s = self->s;

    s->has_point = s->evaluated.is_known && p.previous == s->evaluated.made && p.leader == s->evaluated.leader;
    if (s->has_point && !isnan(p.bound)) {
        s->bound = p.bound;
        s->nodes = p.nodes;
    }
    if (s->has_point && findings.measure != P2P_MEASURE_NONE)
        s->found = findings;
    if (s->wave == GRADIENTS && !ends_run(self, &p))
        self->repeats = 0;
    self->sums.need = P2PI_NEEDS_NOTHING;
    s->findings = findings;
    s->schedule = p;
    s->schedule.parent = parent;
    s->wave = s->unsent = SCHEDULE;
    s->copied = s->hops;
    s->adding = 0;
    self->adopted_at = self->node->now;
    for (size_t i = 0; i < self->node->near.degree; i++)
        self->role[i] = self->node->patient && p2pi_takes_part(self->node, i) ? UNKNOWN : NO_CHILD;
}

/* A schedule needs one hop more than the diameter, because a node learns its children from their copies of it. */
static void
lead(p2pi_optimality *self, uint64_t now, double bound, p2pi_findings findings, uint32_t flags, double delay)
{
    const uint32_t diameter = self->node->graph.diameter;
    p2pi_check_schedule p = { now, self->s->schedule.made, bound, .leader = self->node->rank, .countdown = flags };

    if (!isnan(bound)) {
        p.nodes = (uint32_t)self->s->terms;
        p.value = self->s->evidence.value / self->s->evidence.weight;
    }
    p.countdown |= ends_run(self, &p) ? diameter : (uint32_t)fmin(fmax(delay, diameter + 1), LAST - 1);
    adopt(self, p, findings, p.leader);
}

static void
lead_without_result(p2pi_optimality *self, uint64_t now, double delay)
{
    lead(self, now, NAN, (p2pi_findings){ 0 }, 0, delay);
}

/* Returns the hops after which a check has taken too long. A driver computes its gradients after two rounds. */
static uint64_t
longest_check(const p2pi_optimality *self)
{
    const uint64_t round = self->s->hops / (self->node->round + 1) + 1;

    return 4 * ((uint64_t)self->node->graph.diameter + 1) + (self->flags & P2PI_CHECKS_ASK ? 4 * round : 0);
}

/*
 * In a check, a node sends 1.5 uncompressed vectors to each neighbour in the tree, and reads all its samples. A mu with
 * a radius needs a Hessian, which costs about dim / 8 gradients, unless the method itself sends Hessians.
 */
static double
delay_of(const p2pi_optimality *self, uint64_t bits)
{
    const double hops = (double)self->s->hops, batch = (double)self->node->values->batch;
    const double bytes = 1.5 * (double)(P2PI_HEADER_BYTES + P2PI_CHECK_MESSAGE_MAX + vector_bytes(self));
    const double sending = bytes / (P2PI_HEADER_BYTES + (double)bits / 8 / hops);
    const double gradients = isnormal(self->s->evidence.radius) && sending > 1 ? (double)self->node->dim / 8 : 0;
    const double computing =
        batch > 0 ? (1 + gradients) * (double)p2p_problem_samples(self->problem) / batch : gradients;

    return p2pi_check_delay(&self->s->history, hops, fmax(sending, computing));
}

/* A bound without the data of some nodes counts only if they have been out of reach for return-timeout. */
static int
includes_enough(const p2pi_node_state *node, size_t nodes)
{
    return nodes == p2p_swarm_size(node->swarm) ||
           (nodes == node->graph.reached && node->now - node->graph.changed_at >= node->values->return_timeout);
}

/* Nodes that are absent may return with their shares, so only all nodes together can fail. */
static p2p_status
check_budgets(p2pi_optimality *self)
{
    const p2p_status st = p2pi_local_feasibility(self->problem, self->point.data, &self->s->evidence, self->sum.data);

    if (st == P2P_OK || self->s->terms == p2p_swarm_size(self->node->swarm))
        return st;
    if (!self->local.has_warned)
        p2pi_node_log(self->node, 1, "with only %zu nodes in reach, %s", (size_t)self->s->terms, p2p_last_error());
    self->local.has_warned = 1;
    return P2P_OK;
}

static p2p_status
find_figure(p2pi_optimality *self, p2pi_bound *applied, p2pi_findings *found)
{
    if (self->local.x.dim == 0)
        return p2pi_check_sums_evaluate(&self->sums, self->node->values->tolerance, &self->s->first, applied, found);
    *applied = p2pi_local_bound(&self->s->evidence);
    *found = (p2pi_findings){ applied->error, applied->goal, NAN,
                              .measure = isnan(applied->error) ? P2P_MEASURE_NONE : P2P_MEASURE_RESIDUAL };
    return check_budgets(self);
}

/* The next check must end within the limit, so that the run has a figure for the point that it returns. */
static int
gives_up(const p2pi_optimality *self, double delay)
{
    const double round = self->node->round, hops = delay + 2 * (double)longest_check(self);

    return (self->flags & P2PI_CHECKS_GIVE_UP) && round >= P2PI_HOPELESS_ROUNDS &&
           (p2pi_check_is_hopeless(&self->s->history) ||
            round * (1 + hops / (double)self->s->hops) >= (double)self->node->values->rounds);
}

/* The point of this check says nothing about the run. */
static void
discard(p2pi_optimality *self, uint64_t now, double delay)
{
    lead_without_result(self, now, gives_up(self, delay) ? 0 : delay);
}

static p2p_status
judge(p2pi_optimality *self, uint64_t now, uint64_t bits)
{
    state *s = self->s;
    p2pi_bound b;
    p2pi_findings found;
    const p2p_status st = find_figure(self, &b, &found);
    const int is_complete = includes_enough(self->node, (size_t)s->terms);
    const int automatic = isnan(self->node->values->tolerance);
    const double goal = fmin(b.limit, automatic ? b.goal : self->node->values->tolerance);
    uint32_t flags;
    double delay;
    int met;

    if (!s->is_trial)
        p2pi_check_record(&s->history, (double)s->copied, b.error, goal);
    if (found.unsolved > 0)
        b.error = NAN;
    met = b.error <= goal || (automatic && b.error <= b.limit && p2pi_check_has_stalled(&s->history) &&
                              p2pi_bound_is_near_floor(self->problem, &b));
    self->met_for = met && !is_complete ? self->node->graph.changed_at : NAN;
    delay = delay_of(self, bits);
    if (st != P2P_OK || !is_complete || self->loaded) {
        lead_without_result(self, now, delay);
        return st;
    }
    if (s->is_trial && !met) {
        discard(self, now, delay);
        return P2P_OK;
    }
    if (met)
        found.goal = fmax(found.goal, b.error);
    flags = met && automatic ? PRECISE : 0;
    if (!met && gives_up(self, delay))
        flags = LAST;
    lead(self, now, b.error <= b.limit ? b.error : NAN, found, flags, delay);
    return P2P_OK;
}

static p2p_status
conclude(p2pi_optimality *self, uint64_t now, uint64_t bits)
{
    if (self->local.x.dim > 0 || p2pi_check_sums_are_finite(&self->sums))
        return judge(self, now, bits);
    discard(self, now, delay_of(self, bits));
    return P2P_OK;
}

/* ---- sums */

static void
begin_sum(p2pi_optimality *self, uint32_t wave)
{
    self->s->wave = wave;
    self->s->adding = 1;
    self->s->terms = 1;
    for (size_t i = 0; i < self->node->near.degree; i++)
        self->role[i] = self->role[i] == CHILD || self->role[i] == AWAITED_CHILD ? AWAITED_CHILD : NO_CHILD;
}

static p2p_status
compute_gradients(p2pi_optimality *self, p2p_view x)
{
    p2p_status st = P2P_OK;
    p2p_view at;

    while (st == P2P_OK && self->sums.need != P2PI_NEEDS_NOTHING) {
        st = p2pi_check_sums_point(&self->sums, &at);
        if (st == P2P_OK && !(self->problem->flags & P2P_PROBLEM_ZERO))
            st = p2pi_problem_unchecked_grad(self->problem, at, NULL, 0, self->gradient);
        if (st == P2P_OK)
            st = p2pi_check_sums_take(&self->sums, p2p_view_of(self->gradient), x);
    }
    return st;
}

static p2p_status
evaluate(p2pi_optimality *self, p2p_view point, p2p_view x)
{
    p2p_vec_copy(self->point, point);
    self->s->evaluated.made = self->s->schedule.made;
    self->s->evaluated.leader = self->s->schedule.leader;
    self->s->evaluated.is_known = 1;
    self->loaded = 0;
    begin_sum(self, GRADIENTS);
    self->s->unsent = POINT;
    if (self->local.x.dim == 0) {
        p2pi_check_sums_begin(&self->sums);
        return self->flags & P2PI_CHECKS_ASK ? P2P_OK : compute_gradients(self, x);
    }
    self->s->evidence = p2pi_local_evidence(self->problem, self->point.data, self->local.x.data, self->local.residual,
                                            self->local.work, self->sum);
    return P2P_OK;
}

/* Send a complete sum to the parent. Returns 1 instead if this node is the leader. */
static int
completes(p2pi_optimality *self)
{
    state *s = self->s;

    if (!s->adding || self->sums.need != P2PI_NEEDS_NOTHING || self->sums.is_random ||
        memchr(self->role, AWAITED_CHILD, self->node->near.degree) != NULL)
        return 0;
    if (s->schedule.parent == self->node->rank)
        return 1;
    s->adding = 0;
    s->unsent = s->wave;
    return 0;
}

/* The smallest step size projects the mean onto a set, and does not move it otherwise. */
static p2p_status
take_mean(p2pi_optimality *self, p2p_view x)
{
    p2p_status st;

    self->s->is_trial = 0;
    if (self->repeats) {
        p2p_vec_copy(self->sum, p2p_view_of(self->point));
        return evaluate(self, p2p_view_of(self->sum), x);
    }
    p2p_vec_scale(self->sum, 1 / (double)self->s->terms);
    if (self->s->found.measure != P2P_MEASURE_BOUND && self->local.x.dim == 0)
        p2pi_residual_try_zero(self->problem, self->sum, self->largest);
    if (self->s->findings.unsolved > 0)
        self->s->is_trial = (uint64_t)p2pi_residual_drop_small(
            self->problem, self->sum, p2pi_check_sums_goal(&self->sums, self->node->values->tolerance));
    st = p2p_problem_prox(self->problem, FLT_MIN, self->sum);
    return st == P2P_OK ? evaluate(self, p2p_view_of(self->sum), x) : st;
}

/* ---- hops and rounds */

static void
add_blocks(p2pi_optimality *self, const p2pi_check_message *m, const p2pi_packet *packet)
{
    const uint8_t *scales = blocks_in(self, m, packet) + block_bytes(self);

    for (size_t k = 0, count = p2pi_check_sums_scales(&self->sums, &m->evidence); k < count; k++) {
        p2pi_entry_scale scale;

        memcpy(&scale, scales + k * sizeof scale, sizeof scale);
        if (scale > self->sums.scales[k])
            self->sums.scales[k] = scale;
    }
    for (size_t b = 0; b < p2pi_residual_blocks(self->problem); b++) {
        self->sums.blocks[b].gradient += block_in(self, m, packet, b).gradient;
        self->sums.blocks[b].change += block_in(self, m, packet, b).change;
    }
}

static p2p_status
apply(p2pi_optimality *self, size_t i, const p2pi_check_message *m, const p2pi_packet *packet, p2p_view x)
{
    state *s = self->s;

    if (m->wave == SCHEDULE && wins(self, &m->schedule))
        adopt(self, m->schedule, m->findings, self->node->near.peers[i]);
    if (m->schedule.made != s->schedule.made || m->schedule.leader != s->schedule.leader)
        return P2P_OK;
    if (m->wave == SCHEDULE && s->wave == SCHEDULE)
        self->role[i] = m->schedule.parent == self->node->rank ? CHILD : NO_CHILD;
    else if (m->wave == POINT && s->wave == ITERATES && is_parent(self, i))
        return evaluate(self, p2p_view_of(self->work), x);
    else if (m->wave == s->wave && self->role[i] == AWAITED_CHILD) {
        self->role[i] = CHILD;
        s->terms += m->nodes;
        p2p_vec_axpy(self->sum, 1, p2p_view_of(self->work));
        p2pi_evidence_add(&s->evidence, &m->evidence, p2p_view_of(self->sum));
        if (m->wave == GRADIENTS)
            add_blocks(self, m, packet);
    }
    return P2P_OK;
}

/* With patience, a child may copy its iterate before its parent does. */
static int
is_early(const p2pi_optimality *self, const p2pi_check_message *m, uint64_t now)
{
    const state *s = self->s;

    return m->sent > now || (self->node->patient && m->wave == ITERATES && s->wave == SCHEDULE &&
                             m->schedule.made == s->schedule.made);
}

static p2p_status
apply_all(p2pi_optimality *self, uint64_t now, p2p_view x)
{
    p2p_status st = P2P_OK;

    for (size_t i = 0; i < 2 * self->node->near.degree && st == P2P_OK; i++) {
        p2pi_packet **packet = &self->of[i / 2].kept[1 - i % 2];
        p2pi_check_message m;

        if (*packet == NULL || !unpack(self, *packet, &m) || is_early(self, &m, now))
            continue;
        if (m.sent == now || self->node->patient)
            st = apply(self, i / 2, &m, *packet, x);
        p2pi_packet_release(self->node, packet);
    }
    return st;
}

/* With patience, a check is as slow as the latest node. Its limit then grows with the run, unless an edge has changed. */
static int
is_overdue(const p2pi_optimality *self)
{
    const p2pi_node_state *node = self->node;
    const uint64_t hops = self->s->hops - self->s->copied;

    if (hops <= longest_check(self) || is_ending(self))
        return 0;
    if (!node->patient)
        return self->s->wave != SCHEDULE;
    return node->graph.changed_at >= self->adopted_at ||
           (hops > node->round / 4 && node->now - self->adopted_at > node->values->round_timeout);
}

void
p2pi_optimality_defer(p2pi_optimality *self, int defers)
{
    self->is_deferred = defers;
}

p2p_status
p2pi_optimality_hop(p2pi_optimality *self, size_t hop, p2p_view x, uint64_t bits)
{
    const uint64_t now = time_of(self, hop);
    state *s = self->s;
    const p2p_status st = apply_all(self, now, x);

    s->hops++;
    if (hops_left(&s->schedule) > 0) {
        s->schedule.countdown--;
        s->copied = s->hops;
    }
    if (st == P2P_OK && completes(self))
        return s->wave == ITERATES ? take_mean(self, x) : conclude(self, now, bits);
    if (s->wave == NO_WAVE && self->is_deferred && !self->repeats)
        return st;
    if (s->wave == NO_WAVE)
        lead_without_result(self, now, self->repeats ? 0 : delay_of(self, bits));
    else if (is_overdue(self))
        lead_without_result(self, now, 0);
    return st;
}

p2p_status
p2pi_optimality_last_round(p2pi_optimality *self, p2p_view x)
{
    const p2p_status st = apply_all(self, time_of(self, 0), x);

    if (is_ending(self))
        self->s->schedule.countdown -= hops_left(&self->s->schedule);
    return st;
}

/* The parent must also know this node as its child. */
static int
knows_tree(const p2pi_optimality *self)
{
    for (size_t i = 0; i < self->node->near.degree; i++)
        if (self->role[i] == UNKNOWN && p2pi_takes_part(self->node, i))
            return 0;
    return !self->node->patient || self->s->unsent == NO_WAVE;
}

/* An edge that returns during a check could join two components with different prices. Its residual shows this. */
void
p2pi_optimality_round(p2pi_optimality *self, p2p_view x, p2p_view own, double residual)
{
    state *s = self->s;

    self->local.residual = fmax(self->local.residual, residual);
    if (s->wave != SCHEDULE || hops_left(&s->schedule) > 0 || is_ending(self) || !knows_tree(self))
        return;
    if (self->local.x.dim > 0) {
        p2p_vec_copy(self->local.x, own);
        s->evaluated.is_known = 0;
    }
    self->local.residual = residual;
    s->copied = s->hops;
    s->evidence = (p2pi_evidence){ 0 };
    p2p_vec_copy(self->sum, x);
    begin_sum(self, ITERATES);
    completes(self);
}

/* The point reaches all nodes within two diameters. A repeat comes a round later, because the round may choose a minibatch. */
p2pi_check_need
p2pi_optimality_need(p2pi_optimality *self, p2p_view *point, p2p_status *status)
{
    const p2pi_check_need need = self->sums.need;

    if (need == P2PI_NEEDS_NOTHING || self->s->hops - self->s->copied < 2 * (uint64_t)self->node->graph.diameter ||
        (need == P2PI_NEEDS_REPEAT && self->asked_in == self->node->round))
        return P2PI_NEEDS_NOTHING;
    self->asked_in = self->node->round;
    *status = p2pi_check_sums_point(&self->sums, point);
    return need;
}

p2p_status
p2pi_optimality_gradient(p2pi_optimality *self, p2p_view g, p2p_view x)
{
    return self->sums.need != P2PI_NEEDS_NOTHING ? p2pi_check_sums_take(&self->sums, g, x) : P2P_OK;
}

int
p2pi_optimality_is_random(const p2pi_optimality *self)
{
    return self->sums.is_random;
}

int
p2pi_optimality_awaits_point(const p2pi_optimality *self)
{
    return self->s->wave == ITERATES;
}

int
p2pi_optimality_awaits_return(const p2pi_optimality *self)
{
    return self != NULL && self->met_for == self->node->graph.changed_at &&
           self->node->graph.reached < p2p_swarm_size(self->node->swarm) &&
           self->node->now - self->met_for < self->node->values->return_timeout;
}

p2pi_verdict
p2pi_optimality_verdict(const p2pi_optimality *self)
{
    p2p_end end = P2P_END_NONE;

    if (self == NULL)
        return (p2pi_verdict){ .bound = NAN, .value = NAN };
    if (is_ending(self) && hops_left(&self->s->schedule) == 0)
        end = meets_tolerance(self, &self->s->schedule) ? P2P_END_TOLERANCE : P2P_END_ROUNDS;
    if (end != P2P_END_NONE && !self->s->has_point)
        end = P2P_END_STOPPED;
    return (p2pi_verdict){ self->s->bound,
                           (size_t)self->s->nodes,
                           end,
                           end == P2P_END_TOLERANCE ? self->s->schedule.value : NAN,
                           p2p_view_of(self->local.x.dim > 0 ? self->local.x : self->point),
                           self->s->found };
}
