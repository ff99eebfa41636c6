/* Injects the faults of a list at their virtual times, through the simulated network and wrapped library calls. */
#include "faults.h"

#include "core/node/protocol/components.h"
#include "core/node/state/checkpoint_file.h"

#include <errno.h>
#include <math.h>
#include <p2popt/random.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The state is global, because the wrapped functions of the disk have no argument for it. */
static struct schedule {
    world *world;
    const fault *next, *end;
    double due; /* time of the next change */
    p2p_random random;
    const fault *of[SITES];        /* NULL: none */
    const fault *on[SITES][SITES]; /* of the messages from one site to another; NULL: none */
    double clock[SITES];           /* seconds by which it is ahead */
    double arrival[SITES][SITES];  /* of the last message that keeps its order */
    unsigned saved;                /* bit i: site i has a checkpoint */
    int disk_is_full;              /* for the checkpoint that is being written */
    char damage[512];              /* why a checkpoint does not read back */
} all;

void
faults_print(const fault *list, size_t count)
{
    static const char *const names[FAULT_KINDS] = { "loss",      "delay",     "reordering",  "duplicates",
                                                    "partition", "cut",       "crash",       "sleep",
                                                    "slow site", "slow disk", "full disk",   "wrong clock",
                                                    "new key",   "cut edge",  "one-way cut", "flapping edge",
                                                    "slow edge", "rare loss", "blackout" };

    for (const fault *f = list; f < list + count; f++)
        printf("# %9.2f to %.2f: %s at sites 0x%02x, edge %u, period %.2f\n", f->at, f->at + f->seconds,
               names[f->kind], f->sites, f->edge, f->period);
}

static double
uniform(void)
{
    double u;

    p2p_random_uniform(&all.random, 1, &u);
    return u;
}

static int
has(size_t site, fault_kind kind)
{
    return all.of[site] != NULL && all.of[site]->kind == kind;
}

static void
freeze(size_t site, double until)
{
    p2pi_sim_freeze(all.world->network, (uint32_t)site, until / all.world->recipe.speedup);
}

/* ---- the network */

/* A fault of this kind at either end hits one message in ten. */
static int
hits(uint32_t from, uint32_t to, fault_kind kind)
{
    return (has(from, kind) || has(to, kind)) && uniform() < 0.1;
}

static int
is_lost_on_edge(const fault *f, double now)
{
    if (f == NULL || f->kind == FAULT_SLOW_EDGE)
        return 0;
    if (f->kind == FAULT_RARE_LOSS)
        return uniform() < 0.01;
    return f->kind != FAULT_FLAPPING || fmod(now - f->at, f->period) < f->period / 3;
}

/*
 * Returns how many copies of a message arrive (0, 1 or 2), and sets their delay. As with TCP, a delayed message holds
 * up the later ones, unless the fault is reordering.
 */
static int
fate(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    const double now = world_now(all.world);
    const fault *edge = all.on[from][to];
    const double sent = now + (edge != NULL && edge->kind == FAULT_SLOW_EDGE ? edge->period : 0);
    double *arrival = &all.arrival[from][to];

    (void)user, (void)packet;
    if ((has(from, FAULT_CUT) && all.of[from] == all.of[to]) || is_lost_on_edge(edge, now))
        return 0;
    *arrival = fmax(*arrival + 1e-6, sent + (hits(from, to, FAULT_DELAY) ? 4 * MINUTE * uniform() : 0));
    *delay = *arrival - now + (hits(from, to, FAULT_REORDER) ? 2 * MINUTE * uniform() : 0);
    *delay /= all.world->recipe.speedup;
    return hits(from, to, FAULT_LOSS) ? 0 : 1 + hits(from, to, FAULT_DUPLICATE);
}

/* Puts the fault on the site's chosen edge, or on all for FAULT_RARE_LOSS. An edge that has a fault keeps it. */
static void
begin_on_edges(size_t site, const fault *f)
{
    const p2p_neighbourhood near = p2p_topology_at(all.world->swarm->layout->topology, site);

    for (size_t i = 0; i < near.degree; i++) {
        const fault **out = &all.on[site][near.peers[i]], **in = &all.on[near.peers[i]][site];

        if (*out != NULL || *in != NULL || (f->kind != FAULT_RARE_LOSS && i != f->edge % near.degree))
            continue;
        *out = f;
        *in = f->kind != FAULT_ONE_WAY ? f : NULL;
    }
}

static void
end_on_edges(size_t site, double now)
{
    for (const fault **f = all.on[site]; f < all.on[site] + SITES; f++)
        if (*f != NULL && (*f)->at + (*f)->seconds <= now)
            *f = NULL;
        else if (*f != NULL)
            all.due = fmin(all.due, (*f)->at + (*f)->seconds);
}

/* ---- the disk. The linker redirects the calls of the library (local.mk) */

int __wrap_fsync(int fd);
p2p_status __wrap_p2pi_checkpoint_save(const p2pi_checkpoint *self, const char *path, uint32_t round);
p2p_status __real_p2pi_checkpoint_save(const p2pi_checkpoint *self, const char *path, uint32_t round);

int
__wrap_fsync(int fd)
{
    (void)fd;
    errno = ENOSPC;
    return all.disk_is_full ? -1 : 0;
}

/* The site continues with the state from the file. A wrong byte in it therefore breaks the other invariants. */
static void
read_back(const p2pi_checkpoint *self, const char *path, uint32_t round)
{
    uint32_t stored = 0;

    all.saved |= 1u << self->node;
    for (size_t i = 0; i < self->count; i++)
        if (self->parts[i].bytes > 0)
            memset(self->parts[i].data, 0xff, self->parts[i].bytes);
    if (p2pi_checkpoint_load(self, path, &stored) != P2P_OK || stored != round)
        snprintf(all.damage, sizeof all.damage, "round %u: %s", round, p2p_last_error());
}

p2p_status
__wrap_p2pi_checkpoint_save(const p2pi_checkpoint *self, const char *path, uint32_t round)
{
    p2p_status st;

    all.disk_is_full = has(self->node, FAULT_FULL_DISK);
    if ((st = __real_p2pi_checkpoint_save(self, path, round)) == P2P_OK)
        read_back(self, path, round);
    if (has(self->node, FAULT_SLOW_DISK))
        freeze(self->node, world_now(all.world) + 10 * MINUTE * uniform());
    return st;
}

/* ---- the sites */

double __wrap_p2pi_dual_retention_seconds(const p2pi_machine *self);
double __real_p2pi_dual_retention_seconds(const p2pi_machine *self);

/*
 * Most worlds have return-timeout=0, so that the others continue at once without an absent site. A site without
 * neighbours would then give up within minutes, and its operator would have to restart it. Here it keeps trying for
 * connect-timeout instead, so that it outlasts faults of several days.
 */
double
__wrap_p2pi_dual_retention_seconds(const p2pi_machine *self)
{
    return fmax(__real_p2pi_dual_retention_seconds(self), all.world != NULL ? self->node.values->connect_timeout : 0);
}

double __wrap_p2pi_seconds_to_resume(const p2pi_node_state *node);

/* For the same reason, a site that is the first to restart from its checkpoint waits for connect-timeout. */
double
__wrap_p2pi_seconds_to_resume(const p2pi_node_state *node)
{
    return node->values->connect_timeout;
}

/* Tells the site's running neighbours that its key was removed or replaced. */
static void
change_key(size_t site, p2pi_link_event event)
{
    for (size_t other = 0; other < SITES; other++) {
        p2pi_machine *machine = p2pi_sim_run_machine(all.world->run, other);
        const size_t i = machine != NULL ? p2pi_neighbour_of(&machine->node, (uint32_t)site) : P2PI_NOBODY;

        if (i != P2PI_NOBODY)
            p2pi_machine_client(machine).changed(machine, i, event);
    }
}

static void
begin_at(size_t site, const fault *f)
{
    all.of[site] = f;
    all.clock[site] += f->kind == FAULT_CLOCK ? HOUR : 0;
    p2pi_sim_run_pace(all.world->run, site, f->kind == FAULT_SLOW_SITE ? 10 : 1, all.clock[site]);
    if (f->kind == FAULT_PARTITION) /* each partition gets its own side; 0 is the rest of the network */
        p2pi_sim_side(all.world->network, (uint32_t)site, (int)(all.end - f));
    if (f->kind == FAULT_SLEEP)
        freeze(site, f->at + f->seconds);
    if (f->kind == FAULT_NEW_KEY)
        change_key(site, P2PI_LINK_REMOVED);
    if (f->kind == FAULT_CRASH || f->kind == FAULT_NEW_KEY)
        p2pi_sim_run_kill(all.world->run, site);
}

/* Ends the fault of a site, and restarts the site if it is down. */
static p2p_status
end_at(size_t site)
{
    if (has(site, FAULT_NEW_KEY))
        change_key(site, P2PI_LINK_REPLACED);
    all.of[site] = NULL;
    p2pi_sim_run_pace(all.world->run, site, 1, all.clock[site]);
    p2pi_sim_side(all.world->network, (uint32_t)site, 0);
    return p2pi_sim_run_machine(all.world->run, site) == NULL ? p2pi_sim_run_revive(all.world->run, site) : P2P_OK;
}

/* A swarm in which only some nodes have a checkpoint refuses to start, by design: p2popt-faults(7). */
static p2p_status
black_out(void)
{
    p2p_status st = P2P_OK;

    if (all.saved != 0 && all.saved != (1u << SITES) - 1)
        return P2P_OK;
    for (size_t i = 0; i < SITES; i++)
        if (p2pi_sim_run_machine(all.world->run, i) != NULL)
            p2pi_sim_run_kill(all.world->run, i);
    for (size_t i = 0; i < SITES && st == P2P_OK; i++)
        st = end_at(i);
    return st;
}

static p2p_status
begin(const fault *f)
{
    if (f->kind == FAULT_BLACKOUT)
        return black_out();
    for (size_t i = 0; i < SITES; i++)
        if (f->kind >= FAULT_CUT_EDGE && (f->sites >> i & 1))
            begin_on_edges(i, f);
        else if (all.of[i] == NULL && (f->sites >> i & 1))
            begin_at(i, f);
    return P2P_OK;
}

void
faults_begin(world *w, const fault *list, size_t count)
{
    all = (struct schedule){ .world = w, .next = list, .end = list + count };
    all.random = p2p_random_open(w->recipe.seed, 1, 0, P2P_STREAM_CHANNEL);
    p2pi_sim_set_fate(w->network, fate, NULL);
}

void
faults_end(void)
{
    all = (struct schedule){ 0 };
}

p2p_status
faults_apply(void)
{
    const double now = world_now(all.world);
    p2p_status st = P2P_OK;

    if (all.damage[0] != '\0')
        return p2p_fail(P2P_EIO, "a checkpoint cannot be resumed: %s", all.damage);
    if (now < all.due)
        return P2P_OK;
    while (st == P2P_OK && all.next < all.end && all.next->at <= now)
        st = begin(all.next++);
    all.due = all.next < all.end ? all.next->at : INFINITY;
    for (size_t i = 0; i < SITES; i++)
        end_on_edges(i, now);
    for (size_t i = 0; i < SITES && st == P2P_OK; i++)
        if (all.of[i] != NULL && all.of[i]->at + all.of[i]->seconds <= now)
            st = end_at(i);
        else if (all.of[i] != NULL)
            all.due = fmin(all.due, all.of[i]->at + all.of[i]->seconds);
    return st;
}

int
faults_over(void)
{
    return all.due == INFINITY;
}
