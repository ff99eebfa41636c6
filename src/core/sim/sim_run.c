/* Runs the state machines of all nodes on the simulated network, with one thread and a virtual clock. */
#include "core/sim/sim_run.h"

#include "core/attack/byzantine.h"
#include "core/base/fail.h"
#include "core/sim/churn.h"
#include "core/swarm/configuration.h"
#include "core/swarm/node_config.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { WAKE_TICK = P2PI_SIM_WAKE, WAKE_STEP };

typedef struct {
    p2pi_machine *machine;
    p2p_problem *problem;
    uint32_t session;
    double tick_at;                   /* time of the queued tick; infinite: none */
    double step_at;                   /* time of the next step; infinite: there is none */
    double resume_at;                 /* time of the queued event that follows a busy period */
    double slower;                    /* additional seconds of a gradient */
    double ahead;                     /* seconds by which the clock of the node is ahead */
    p2pi_totals earlier;              /* of its killed processes */
    uint64_t gradients;               /* those that have been charged */
    bool is_prepaid;                  /* the time of the next gradient has already passed */
    p2pi_keep_alive_timer heartbeats; /* of the current busy period, on the clock of the node */
    bool ended;
} actor;

struct p2pi_sim_run {
    p2p_node_config config;
    p2p_node_details details;
    p2pi_problem_of *problem_of;
    p2p_sim_links links;
    p2pi_sim *network;
    p2pi_pool *pool;
    p2pi_board *board; /* NULL: no attack needs one */
    p2pi_churn *churn; /* NULL: none, or not before every node is in its rounds */
    const volatile int *stop;
    bool stopped;
    uint32_t last;               /* node of the last event */
    uint32_t active;             /* node whose code is running */
    p2pi_keep_alive_timer meter; /* calls charge_gradients after each gradient */
    size_t count, running;       /* all nodes; nodes that are present and have not ended */
    actor *actors;
    p2p_status status;
    char message[1024];
};

/* Keep the first failure, with the message in p2p_last_error(). */
static void
note(p2pi_sim_run *self, p2p_status status)
{
    if (status == P2P_OK || self->status != P2P_OK)
        return;
    self->status = status;
    snprintf(self->message, sizeof self->message, "%s", p2p_last_error());
}

/* Returns a node's status and sets the last error to its message. The failure of a Byzantine node is ignored. */
p2p_status
p2pi_honest_status(const p2pi_machine *machine)
{
    const p2pi_machine_state state = p2pi_machine_look(machine);

    if (state.status == P2P_OK || state.is_byzantine)
        return P2P_OK;
    p2p_fail(state.status, "%s", state.message);
    return strncmp(state.message, "node ", 5) == 0 ? state.status
                                                   : p2pi_fail_context(state.status, "node %u", state.rank);
}

/* ---- starting a node */

static p2p_status
make_machine(p2pi_sim_run *self, size_t rank, int resume)
{
    p2p_node_config config = self->config;
    actor *a = &self->actors[rank];

    if (self->problem_of != NULL && a->problem == NULL)
        P2P_TRY(p2pi_problem_from(self->problem_of, config.user, rank, &a->problem));
    config.rank = rank;
    config.problem = a->problem;
    config.resume = resume;
    a->tick_at = a->step_at = INFINITY;
    a->gradients = 0;
    a->is_prepaid = false;
    const p2pi_machine_setup setup = { .session = a->session + 1,
                                       .pool = self->pool,
                                       .board = self->board,
                                       .processor = p2pi_sim_processor(self->network, (uint32_t)rank),
                                       .earlier = a->session > 0 ? &a->earlier : NULL,
                                       .details = self->details };

    a->session++;
    P2P_TRY(p2pi_machine_new(&a->machine, &config, setup));
    if (config.on_health == NULL)
        return P2P_OK;
    return p2pi_machine_health_record(a->machine);
}

static p2p_status
join_network(p2pi_sim_run *self, size_t rank)
{
    p2p_neighbourhood near = p2p_topology_at(self->config.swarm->layout->topology, rank);
    p2pi_link_client client = p2pi_machine_client(self->actors[rank].machine);
    p2pi_link *link = p2pi_sim_join(self->network, (uint32_t)rank, near.degree, near.peers, &client);

    if (link == NULL)
        return P2P_ENOMEM;
    p2pi_machine_attach(self->actors[rank].machine, link);
    self->running++;
    return P2P_OK;
}

/*
 * ---- the work of a node
 *
 * Every gradient takes `compute`. A step runs at one instant of the virtual clock, and usually has one gradient,
 * so that time passes before the step, while the node still answers messages. A step without a gradient leaves it to
 * the next one. All further gradients, such as probes and local steps, keep the processor busy: the packets that
 * follow them leave later, and the node takes no step or tick meanwhile.
 */

static p2pi_processor *
processor_of(const p2pi_sim_run *self, size_t rank)
{
    return p2pi_sim_processor(self->network, (uint32_t)rank);
}

static double
clock_of(const p2pi_sim_run *self, size_t rank)
{
    return p2pi_processor_time(processor_of(self, rank), p2pi_sim_now(self->network)) + self->actors[rank].ahead;
}

/* Keep the active node busy for this long. Like a real node, it sends heartbeats, so that it does not time out. */
static void
occupy(p2pi_sim_run *self, double seconds)
{
    actor *a = &self->actors[self->active];
    p2pi_processor *processor = processor_of(self, self->active);
    const double now = p2pi_sim_now(self->network), begun = p2pi_processor_time(processor, now);

    if (begun == now || a->heartbeats.user != a->machine || a->heartbeats.due < begun + a->ahead)
        a->heartbeats = p2pi_machine_keep_alive(a->machine, begun + a->ahead);
    while (a->heartbeats.due < begun + seconds + a->ahead) {
        processor->free_at = a->heartbeats.due - a->ahead;
        a->heartbeats.send(a->heartbeats.user, a->heartbeats.due);
        a->heartbeats.due += a->heartbeats.period;
    }
    processor->free_at = begun + seconds;
}

/* Charge the active node for the gradients that it has evaluated since the last call. */
static void
charge_gradients(void *user, double unused)
{
    p2pi_sim_run *self = user;
    actor *a = &self->actors[self->active];

    (void)unused;
    if (self->links.compute == 0 || a->machine == NULL)
        return;
    const uint64_t count = p2pi_machine_gradient_count(a->machine);

    for (; a->gradients < count; a->gradients++) {
        if (!a->is_prepaid)
            occupy(self, self->links.compute + a->slower);
        a->is_prepaid = false;
    }
    a->gradients = count; /* it restarts from 0 with a new problem */
}

/* Returns true if the processor is busy, in which case the node is settled again afterwards. */
static bool
defer_if_busy(p2pi_sim_run *self, size_t rank)
{
    actor *a = &self->actors[rank];
    const double free_at = processor_of(self, rank)->free_at;

    if (free_at <= p2pi_sim_now(self->network))
        return false;
    if (a->resume_at != free_at)
        note(self, p2pi_sim_wake(self->network, (uint32_t)rank, WAKE_STEP, free_at));
    a->resume_at = free_at;
    return true;
}

/* Take a step if one is due, and schedule the next. If computing takes no virtual time, take all possible steps. */
static void
compute(p2pi_sim_run *self, size_t rank, double now)
{
    actor *a = &self->actors[rank];
    p2pi_processor *processor = processor_of(self, rank);

    if (self->links.compute + self->links.cpu == 0) {
        while (p2pi_machine_ready(a->machine)) {
            if (*self->stop)
                p2pi_machine_stop(a->machine, clock_of(self, rank));
            p2pi_machine_step(a->machine, clock_of(self, rank));
        }
        return;
    }
    if (now >= a->step_at) {
        a->step_at = INFINITY;
        a->is_prepaid = true;
        p2pi_processor_work(processor, true, now);
        p2pi_machine_step(a->machine, clock_of(self, rank));
        p2pi_processor_work(processor, false, now);
        /* Pure averaging has no gradients, so each of its steps takes that time instead. */
        a->is_prepaid &= a->gradients > 0;
    }
    if (a->step_at == INFINITY && p2pi_machine_ready(a->machine)) {
        const double free_at = p2pi_processor_time(processor, now);

        a->step_at = a->is_prepaid ? free_at : free_at + self->links.compute + a->slower;
        note(self, p2pi_sim_wake(self->network, (uint32_t)rank, WAKE_STEP, a->step_at));
    }
}

/* Let a node tick and compute at the current virtual time, and then schedule its next tick or record its end. */
static void
settle(p2pi_sim_run *self, size_t rank)
{
    double now = p2pi_sim_now(self->network), due;
    actor *a = &self->actors[rank];

    self->active = (uint32_t)rank;
    if (a->machine == NULL || a->ended || defer_if_busy(self, rank))
        return;
    p2pi_machine_time_waits(a->machine, clock_of(self, rank));
    p2pi_machine_tick(a->machine, clock_of(self, rank));
    compute(self, rank, now);
    p2pi_machine_time_waits(a->machine, clock_of(self, rank));
    due = p2pi_machine_due(a->machine) - a->ahead;
    if (!p2pi_machine_look(a->machine).has_ended) {
        if (due < a->tick_at) {
            a->tick_at = due;
            note(self, p2pi_sim_wake(self->network, (uint32_t)rank, WAKE_TICK, due));
        }
        return;
    }
    a->ended = true;
    self->running--;
    note(self, p2pi_honest_status(a->machine));
}

static void
start(p2pi_sim_run *self, size_t rank)
{
    P2PI_KEEP_ALIVE(&self->meter);

    self->active = (uint32_t)rank;
    p2pi_machine_start(self->actors[rank].machine, clock_of(self, rank));
    settle(self, rank);
}

static void
stop_all(p2pi_sim_run *self)
{
    self->stopped = true;
    for (size_t i = 0; i < self->count; i++)
        if (self->actors[i].machine != NULL) {
            p2pi_machine_stop(self->actors[i].machine, clock_of(self, i));
            settle(self, i);
        }
}

/* Poll the attackers, because no event tells them when the honest vectors appear in the shared store (board.h). */
static void
settle_byzantine(p2pi_sim_run *self)
{
    for (size_t i = 0; self->board != NULL && i < self->count; i++) {
        const actor *a = &self->actors[i];

        if (a->machine != NULL && !a->ended && p2pi_machine_look(a->machine).is_byzantine &&
            p2pi_machine_ready(a->machine))
            settle(self, i);
    }
}

/* ---- making and destroying a run */

static p2p_status
start_all(p2pi_sim_run *self)
{
    for (size_t i = 0; i < self->count; i++) {
        P2P_TRY(make_machine(self, i, self->config.resume));
        if (i == 0)
            P2P_TRY(p2pi_machine_dry_run(self->actors[0].machine, &(p2pi_link_limits){ 0 }));
    }
    for (size_t i = 0; i < self->count; i++)
        P2P_TRY(join_network(self, i));
    for (size_t i = 0; i < self->count; i++) {
        p2pi_sim_run_pace(self, i, i == p2pi_sim_sick_node(self->network) ? fmax(1, self->links.slow) : 1, 0);
        start(self, i);
    }
    return P2P_OK;
}

p2p_status
p2pi_problem_from(p2pi_problem_of *problem_of, void *user, size_t rank, p2p_problem **out)
{
    p2p_status st = P2PI_CALLBACK(problem_of(user, rank, out));

    if (st == P2P_OK && *out == NULL)
        st = p2p_fail(P2P_EINVAL, "problem_of returned P2P_OK without a problem");
    if (st == P2P_OK)
        return P2P_OK;
    return p2pi_fail_context(st, "node %zu", rank);
}

p2p_status
p2pi_layout_in_process(const p2p_node_config *config, p2pi_problem_of *problem_of, p2p_problem **first)
{
    if (problem_of != NULL && p2p_swarm_size(config->swarm) > 0) {
        P2P_TRY(p2pi_problem_from(problem_of, config->user, 0, first));
        P2P_TRY(p2pi_swarm_expect(config->swarm, *first));
    }
    return p2pi_swarm_layout(config->swarm);
}

p2p_status
p2pi_sim_run_new_detailed(p2pi_sim_run **out, const p2p_node_config *config, const p2p_node_details *details,
                          const p2p_sim_links *links, p2pi_problem_of *problem_of, const volatile int *stop)
{
    static const volatile int never;
    p2pi_sim_run *self;
    const uint64_t seed = (uint64_t)config->swarm->values.seed;
    __attribute__((cleanup(p2p_problem_destroy))) p2p_problem *first = NULL;
    p2p_status st;

    *out = NULL;
    P2P_TRY(p2pi_layout_in_process(config, problem_of, &first));
    if ((*out = self = calloc(1, sizeof *self)) == NULL)
        return p2pi_fail_memory("sim", sizeof *self);
    self->config = *config;
    self->details = p2pi_details_of(details);
    self->problem_of = problem_of;
    self->links = *links;
    self->meter = (p2pi_keep_alive_timer){ .send = charge_gradients, .user = self, .is_virtual = true };
    self->stop = stop ? stop : &never;
    self->count = p2p_topology_size(config->swarm->layout->topology);
    if (links->churn > 0 && links->latency + links->compute == 0) {
        st = p2p_fail(P2P_EINVAL, "sim: churn needs time to pass: set latency or compute");
    } else if (config->swarm->values.round_duration > 0 && links->compute + links->cpu == 0) {
        st = p2p_fail(P2P_EINVAL, "sim: `round-duration` needs local steps that take time: set compute or cpu");
    } else if (links->slow > 1 && links->compute + links->cpu == 0) {
        st = p2p_fail(P2P_EINVAL, "sim: slow=%g has no effect: set compute or cpu", links->slow);
    } else if (links->cut > 0 && links->latency + links->compute == 0) {
        st = p2p_fail(P2P_EINVAL, "sim: cut needs time to pass: set latency or compute");
    } else if (links->slow_link > 1 && links->latency + links->bandwidth == 0) {
        st = p2p_fail(P2P_EINVAL, "sim: slow-link=%g has no effect: set latency or bandwidth", links->slow_link);
    } else if ((self->actors = calloc(self->count, sizeof *self->actors)) == NULL) {
        st = p2pi_fail_memory("sim", self->count * sizeof *self->actors);
    } else {
        self->actors[0].problem = first;
        first = NULL;
        st = p2pi_board_for(&self->board, self->details.byzantine, config->swarm->layout->topology);
        if (st == P2P_OK)
            st = p2pi_pool_new(&self->pool);
        if (st == P2P_OK)
            st = p2pi_sim_new(&self->network, self->count, links, seed);
        if (st == P2P_OK)
            st = start_all(self);
    }
    if (st != P2P_OK)
        p2pi_sim_run_destroy(out);
    return st;
}

p2p_status
p2pi_sim_run_new(p2pi_sim_run **out, const p2p_node_config *config, const p2p_sim_links *links,
                 p2pi_problem_of *problem_of, const volatile int *stop)
{
    return p2pi_sim_run_new_detailed(out, config, NULL, links, problem_of, stop);
}

void
p2pi_sim_run_destroy(p2pi_sim_run **out)
{
    p2pi_sim_run *self = *out;

    if (self == NULL)
        return;
    for (size_t i = 0; self->actors != NULL && i < self->count; i++) {
        p2pi_machine_destroy(&self->actors[i].machine);
        p2p_problem_destroy(&self->actors[i].problem);
    }
    p2pi_sim_destroy(&self->network);
    p2pi_pool_destroy(&self->pool);
    p2pi_board_destroy(&self->board);
    free(self->churn);
    free(self->actors);
    free(self);
    *out = NULL;
}

p2p_status
p2pi_sim_run_status(const p2pi_sim_run *self)
{
    if (self->status != P2P_OK)
        return p2p_fail(self->status, "%s", self->message);
    if (p2pi_sim_failed(self->network))
        return p2p_fail(P2P_ENOMEM, "sim: no memory for a message");
    return P2P_OK;
}

p2pi_machine *
p2pi_sim_run_machine(p2pi_sim_run *self, size_t rank)
{
    return self->actors[rank].machine;
}

p2pi_sim *
p2pi_sim_run_network(const p2pi_sim_run *self)
{
    return self->network;
}

size_t
p2pi_sim_run_last(const p2pi_sim_run *self)
{
    return self->last;
}

/* ---- faults */

/* Multiply a node's computing time by `slowdown`, and set its clock `ahead` seconds ahead of the network's. */
void
p2pi_sim_run_pace(p2pi_sim_run *self, size_t rank, double slowdown, double ahead)
{
    self->actors[rank].slower = (slowdown - 1) * self->links.compute;
    processor_of(self, rank)->factor = slowdown * self->links.cpu;
    self->actors[rank].ahead = ahead;
}

void
p2pi_sim_run_kill(p2pi_sim_run *self, size_t rank)
{
    actor *a = &self->actors[rank];

    if (a->machine != NULL)
        a->earlier = p2pi_machine_totals(a->machine);
    p2pi_machine_destroy(&a->machine);
    p2pi_sim_leave(self->network, (uint32_t)rank);
    processor_of(self, rank)->free_at = 0;
    self->running -= !a->ended;
    a->ended = false;
}

p2p_status
p2pi_sim_run_revive(p2pi_sim_run *self, size_t rank)
{
    P2P_TRY(make_machine(self, rank, self->config.checkpoint != NULL ? P2P_RESUME_IF_ANY : 0));
    P2P_TRY(join_network(self, rank));
    start(self, rank);
    return P2P_OK;
}

/* A node that has finished, even if it still lingers, is not killed, because in practice nobody would restart it. */
static bool
has_result(const actor *a)
{
    return a->machine != NULL && p2pi_machine_look(a->machine).end != P2P_END_NONE;
}

/*
 * Faults begin when every node is in its rounds. The last node is not killed, because the run would end without a
 * result.
 */
static void
disturb(p2pi_sim_run *self)
{
    const uint64_t seed = (uint64_t)self->config.swarm->values.seed;
    p2pi_fault fault;
    size_t rank;

    for (size_t i = 0; self->churn == NULL && i < self->count; i++)
        if (!p2pi_machine_look(self->actors[i].machine).started)
            return;
    if (self->churn == NULL)
        note(self, p2pi_churn_new(&self->churn, self->network, &self->links, seed, self->count));
    self->details.is_restart = 1; /* for all nodes that start from now on */
    while (self->churn != NULL && (fault = p2pi_churn_next(self->churn, &rank)) != P2PI_FAULT_NONE)
        if (fault == P2PI_FAULT_KILL && !has_result(&self->actors[rank]) && self->running > 1)
            p2pi_sim_run_kill(self, rank);
        else if (fault == P2PI_FAULT_START && self->actors[rank].machine == NULL && self->running > 0)
            note(self, p2pi_sim_run_revive(self, rank));
}

/* ---- one event */

/* Process one event. Returns false if no node is running or no event is left. */
bool
p2pi_sim_run_step(p2pi_sim_run *self)
{
    P2PI_KEEP_ALIVE(&self->meter);
    int what;

    if (*self->stop && !self->stopped)
        stop_all(self);
    settle_byzantine(self);
    if (self->links.churn > 0)
        disturb(self);
    if (self->running == 0 || (what = p2pi_sim_next(self->network, &self->active)) == P2PI_SIM_OVER)
        return false;
    const uint32_t rank = self->active;

    self->last = rank;
    if (what == WAKE_TICK && self->actors[rank].tick_at <= p2pi_sim_now(self->network))
        self->actors[rank].tick_at = INFINITY;
    settle(self, rank);
    return true;
}
