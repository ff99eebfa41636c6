/*
 * Measures the speed of a method by running the engines of all nodes on a synthetic quadratic (the surrogate), on one
 * thread and without a network (dry_run.h). The speed is the time that the gradient flow would need to reach the same
 * error, per round. Each gradient, and each vector sent or received, costs 1 of the budget.
 */
#include "core/search/dry_run.h"

#include "core/base/arena.h"

/* Limits of the error. Floats can reach the lower one. */
static const double converged = 1e-8, diverged = 1e3;

enum { LOOK_EVERY = 4 /* rounds */, HOPS_MIN = 24 };

typedef struct {
    p2pi_engine *engine;
    p2p_neighbourhood near;
    size_t *place;       /* index of this node in the neighbourhood of each neighbour */
    p2pi_message *inbox; /* message m of neighbour k is at m * degree + k */
    size_t awaited;      /* messages of each neighbour in this hop; 0: the round is complete */
} dry_node;

typedef struct {
    p2pi_arena *arena;
    p2pi_surrogate *surrogate;
    dry_node *nodes;
    size_t count, hops;
    double budget;
} dry_swarm;

/* ---- start */

/* Create the engine of the next rank. place[k] becomes this node's index among the peers of its neighbour k. */
static p2p_status
add_node(dry_swarm *self, p2pi_engine_config config)
{
    dry_node *node = &self->nodes[self->count];

    config.rank = self->count++;
    config.problem = p2pi_surrogate_problem(self->surrogate, config.rank);
    P2P_TRY(p2pi_engine_new(&node->engine, &config));
    node->near = p2p_topology_at(config.topology, config.rank);
    node->place = p2pi_arena_array(self->arena, node->near.degree, sizeof *node->place);
    node->inbox = p2pi_arena_array(self->arena, node->near.degree * p2pi_engine_traits_of(node->engine)->messages,
                                   sizeof *node->inbox);
    for (size_t k = 0; k < node->near.degree && node->place != NULL; k++)
        while (p2p_topology_at(config.topology, node->near.peers[k]).peers[node->place[k]] != config.rank)
            node->place[k]++;
    return p2pi_arena_status(self->arena);
}

/* One step of the max-consensus by which the nodes agree on their constants. */
static void
take_maxima(p2pi_engine *into, p2pi_engine *from)
{
    double *const *own, *const *other;
    const size_t count = p2pi_engine_agreement(into, &own);

    p2pi_engine_agreement(from, &other);
    for (size_t i = 0; i < count; i++)
        *own[i] = fmax(*own[i], *other[i]);
}

/*
 * Creates the engines, and stands in for their agreement on maxima by collecting these at node 0 and copying them
 * back.
 */
static p2p_status
create_nodes(dry_swarm *self, const p2pi_engine_config *config)
{
    const size_t count = p2p_topology_size(config->topology);

    P2P_TRY(p2pi_arena_new(&self->arena));
    self->nodes = p2pi_arena_array(self->arena, count, sizeof *self->nodes);
    if (self->nodes == NULL)
        return P2P_ENOMEM;
    for (size_t i = 0; i < count; i++) {
        P2P_TRY(add_node(self, *config));
        take_maxima(self->nodes->engine, self->nodes[i].engine);
    }
    for (size_t i = 1; i < count; i++)
        take_maxima(self->nodes[i].engine, self->nodes->engine);
    return P2P_OK;
}

/* ---- rounds */

/* The node works until it listens or has completed its round. */
static p2p_status
advance(dry_swarm *self, dry_node *node)
{
    p2pi_task task;
    p2p_status st;

    for (;;) {
        st = p2pi_engine_next(node->engine, &task);
        if (st != P2P_OK || task.kind != P2PI_TASK_SEND)
            break;
        self->budget -= task.message.len > 0;
        for (size_t k = 0; k < node->near.degree; k++) {
            const dry_node *to = &self->nodes[node->near.peers[k]];
            const p2pi_message message = task.each != NULL ? task.each[k] : task.message;

            to->inbox[task.number * to->near.degree + node->place[k]] = message;
            self->budget -= message.len > 0;
        }
    }
    node->awaited = task.kind == P2PI_TASK_LISTEN ? task.number : 0;
    return st;
}

static p2p_status
receive(const dry_node *node)
{
    p2p_status st = P2P_OK;

    for (size_t k = 0; k < node->near.degree; k++)
        for (uint32_t m = 0; m < node->awaited && st == P2P_OK; m++)
            st = p2pi_engine_hear(node->engine, k, m, node->inbox[m * node->near.degree + k]);
    if (st == P2P_OK && node->awaited > 0)
        return p2pi_engine_close(node->engine);
    return st;
}

static p2p_status
run_round(dry_swarm *self, uint32_t round)
{
    p2p_status st = P2P_OK;

    for (size_t i = 0; i < self->count; i++)
        p2pi_engine_round(self->nodes[i].engine, round);
    do {
        for (size_t i = 0; i < self->count && st == P2P_OK; i++)
            st = advance(self, &self->nodes[i]);
        for (size_t i = 0; i < self->count && st == P2P_OK; i++)
            st = receive(&self->nodes[i]);
        self->hops += self->nodes->awaited > 0 || self->count == 1;
    } while (st == P2P_OK && self->nodes->awaited > 0);
    self->budget -= (double)p2pi_surrogate_gradients(self->surrogate);
    return st;
}

/* ---- the speed */

static double
mean_error(const dry_swarm *self)
{
    double sum = 0;

    for (size_t i = 0; i < self->count; i++)
        sum += p2pi_surrogate_error(self->surrogate, i, p2pi_engine_iterate(self->nodes[i].engine));
    return sum / (double)self->count;
}

/*
 * The error of a random method fluctuates, so its maximum over the last quarter of the rounds counts. A method that
 * rarely communicates gets more rounds.
 */
static double
measure_speed(dry_swarm *self, uint32_t rounds)
{
    uint32_t from = rounds - rounds / 4;
    double worst = converged;

    for (uint32_t done = 1; done <= from + from / 3; done++) {
        double error;

        if (run_round(self, done - 1) != P2P_OK || self->budget < 0)
            return -INFINITY;
        from += done == from && self->hops < HOPS_MIN;
        if (done % LOOK_EVERY != 0)
            continue;
        if (!isfinite(error = mean_error(self)))
            return -INFINITY;
        if (error < converged || error > diverged)
            return p2pi_surrogate_time(self->surrogate, fmax(error, converged * converged)) / done;
        if (done >= from)
            worst = fmax(worst, error);
    }
    return p2pi_surrogate_time(self->surrogate, worst) / from;
}

/* Returns true if a node has warned since the last call. */
static bool
has_warned(const dry_swarm *self)
{
    bool warned = false;

    for (size_t i = 0; i < self->count; i++)
        warned |= p2pi_engine_warning(self->nodes[i].engine) != NULL;
    return warned;
}

static double
measure_strictly(dry_swarm *self, uint32_t rounds)
{
    double speed;

    has_warned(self); /* skip the start-up warnings */
    speed = measure_speed(self, rounds);
    return has_warned(self) ? -INFINITY : speed;
}

p2p_status
p2pi_dry_run(const p2pi_engine_config *config, p2pi_surrogate *surrogate, uint32_t rounds, bool strict,
             double *budget, double *speed)
{
    dry_swarm swarm = { .surrogate = surrogate, .budget = *budget };
    const p2p_status st = create_nodes(&swarm, config);

    *speed = -INFINITY;
    if (st == P2P_OK)
        *speed = strict ? measure_strictly(&swarm, rounds) : measure_speed(&swarm, rounds);
    *budget = swarm.budget;
    for (size_t i = 0; i < swarm.count; i++)
        p2pi_engine_destroy(&swarm.nodes[i].engine);
    p2pi_arena_destroy(&swarm.arena);
    return st == P2P_ENOMEM ? st : P2P_OK;
}
