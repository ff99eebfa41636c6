/*
 * Checks safety after every event (invariants.h), and liveness once the faults have ended. The deadlines in virtual
 * hours are empirical, and only separate slow progress from a swarm that is stuck.
 */
#include "episode.h"

#include "core/base/host.h"
#include "invariants.h"

#include <math.h>

enum { IDEAL_ROUNDS = 300 };
static const double exact = 1e-7;

typedef struct {
    world world;
    double target; /* of world_error */
    tally *total;
} episode;

/* An inexact or slow method may end three times as far from the optimum as it is without faults. */
static p2p_status
find_target(const recipe *r, double *target)
{
    world ideal;
    p2p_status st = world_open(&ideal, r, WORLD_IDEAL);

    for (uint32_t round = 10; st == P2P_OK && round <= IDEAL_ROUNDS; round += 10) {
        while (world_round(&ideal, 0) < round && p2pi_sim_run_step(ideal.run))
            continue;
        if ((st = p2pi_sim_run_status(ideal.run)) != P2P_OK || world_error(&ideal) < exact)
            break;
        if (round > IDEAL_ROUNDS - 50)
            *target = fmax(*target, 3 * world_error(&ideal));
    }
    world_close(&ideal);
    return st;
}

static int
faults_are_over(const episode *self)
{
    (void)self;
    return faults_over();
}

static int
is_connected(const episode *self)
{
    return invariants_connected(&self->world);
}

static int
is_optimal(const episode *self)
{
    return is_connected(self) && world_error(&self->world) <= self->target;
}

static int
has_ended(const episode *self)
{
    for (size_t i = 0; i < self->world.honest; i++)
        if (p2pi_machine_look(p2pi_sim_run_machine(self->world.run, i)).end == P2P_END_NONE)
            return 0;
    return 1;
}

/* Returns P2P_ETIMEDOUT without a message if no event is left. */
static p2p_status
run_for(episode *self, double seconds)
{
    world *w = &self->world;
    const double until = world_now(w) + seconds;
    p2p_status st = P2P_OK;

    while (st == P2P_OK && world_now(w) < until && (st = faults_apply()) == P2P_OK) {
        if (!p2pi_sim_run_step(w->run))
            return P2P_ETIMEDOUT;
        self->total->events++;
        st = invariants_check(w, p2pi_sim_run_last(w->run));
    }
    return st;
}

/*
 * Runs until the condition holds, or fails after `hours`. It is tested every 20 minutes, which is longer than the
 * after-effects of a fault.
 */
static p2p_status
await(episode *self, int (*holds)(const episode *), double hours, const char *goal)
{
    const double deadline = world_now(&self->world) + hours * HOUR;
    p2p_status st;

    do
        st = run_for(self, 20 * MINUTE);
    while (st == P2P_OK && !holds(self) && world_now(&self->world) < deadline);
    if (st != P2P_OK && st != P2P_ETIMEDOUT)
        return st;
    if (holds(self))
        return P2P_OK;
    return p2p_fail(P2P_ETIMEDOUT, "the sites do not %s in %g hours: site 0 is in round %u, error %.3g, target %.3g",
                    goal, hours, world_round(&self->world, 0), faults_over() ? world_error(&self->world) : NAN,
                    self->target);
}

/* The run without faults is only needed for a method that is not at the optimum soon. */
static p2p_status
converge(episode *self)
{
    p2p_status st = await(self, is_optimal, 3, "reach the optimum");

    if (st == P2P_ETIMEDOUT && (st = find_target(&self->world.recipe, &self->target)) == P2P_OK)
        st = await(self, is_optimal, 100, "reach the optimum");
    return st;
}

static p2p_status
run_phases(episode *self)
{
    p2p_status st;

    if ((st = await(self, faults_are_over, INFINITY, "outlast the faults")) != P2P_OK ||
        (st = await(self, is_connected, 24, "reconnect")) != P2P_OK || (st = converge(self)) != P2P_OK)
        return st;
    self->world.stop = 1;
    return (st = await(self, has_ended, 4, "stop")) == P2P_OK ? invariants_one_model(&self->world) : st;
}

p2p_status
episode_run(const recipe *r, const fault *faults, size_t count, tally *total)
{
    P2PI_FLUSHED;
    episode self = { .target = exact, .total = total };
    p2p_status st = world_open(&self.world, r, WORLD_REALISTIC);

    if (st == P2P_OK) {
        faults_begin(&self.world, faults, count);
        st = run_phases(&self);
        if (st != P2P_OK && r->on_log != NULL)
            invariants_describe(&self.world);
        faults_end();
        for (size_t i = 0; i < SITES; i++)
            total->absent[i] = self.world.reports[i].absent;
        total->rounds += world_round(&self.world, 0);
        total->seconds += p2pi_sim_now(self.world.network);
    }
    world_close(&self.world);
    return st;
}
