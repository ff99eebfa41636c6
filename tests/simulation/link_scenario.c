#include "link_scenario.h"

#include "core/base/fail.h"
#include "core/base/host.h"
#include "core/engine/engine_state.h"
#include "core/method/method_family.h"
#include "core/node/protocol/components.h"
#include "faults.h"
#include "invariants.h"
#include "random_choice.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum { FAULTS_MAX = 6, SPEEDUP = 60, EXACT_ROUNDS = 400 };
static const double tolerance = 1e-12;
static const double near = 1e-4; /* an error above that at the tolerance */

typedef struct {
    p2p_random random;
    recipe recipe;
    const char *keys[16];
    char rounds_text[16];
    const char *key, *value; /* one more key of the family, or NULL */
    int is_exact;            /* the run ends by its tolerance */
    int is_common;   /* the undisturbed sites end with one model. Those of liec-sgd have it only in some rounds */
    int heals;       /* all faults end */
    uint32_t rounds; /* of the undisturbed run */
    size_t hops;     /* of its longest round, at least 1 */
    uint32_t rounds_to_near; /* after which its error has stayed below `near` */
    fault faults[FAULTS_MAX];
    size_t count;
} scenario;

/* ---- the swarm */

/* Half of the runs have one of these, so that each family is frequent. The others have any method of the list. */
static const struct {
    const char *method, *topology, *key, *value;
} families[] = {
    { .method = "cold" },
    { .method = "acold" },
    { .method = "dyna-cold" },
    { "cold", NULL, "straggler-timeout", "auto" },
    { "acold", NULL, "straggler-timeout", "auto" },
    { "dyna-cold", NULL, "straggler-timeout", "auto" },
    { .method = "cold-vi" },
    { .method = "gt" },
    { .method = "choco" },
    { .method = "admm" },
    { "gd", .topology = "complete" },
    { "gd", .topology = "star" },
    { "ef21", .topology = "complete" },
    { "diloco", .topology = "complete" },
    { "allreduce", .topology = "complete" },
    { "allreduce", .topology = "ring" },
    { "qallreduce", .topology = "ring" },
    { "proximal-newton", .topology = "complete" },
    { "extragradient", .topology = "complete" },
    { "gd", "complete", "max-byzantine", "1" },
};

/* given: replaces a method of the list, or NULL. */
static void
draw_method(scenario *self, const char *given)
{
    static const char *const graphs[] = { "complete", "star", "ring", "path", "torus:rows=2,cols=4" };
    const size_t family = (size_t)below(&self->random, 2 * COUNT(families));
    size_t methods = 0;

    while (p2pi_method_table(methods) != NULL)
        methods++;
    self->recipe.method = p2pi_method_entry((size_t)below(&self->random, (double)methods))->name;
    if (given != NULL)
        self->recipe.method = given;
    /* Most methods of the list need one of the first two graphs. */
    self->recipe.topology = graphs[(size_t)below(
        &self->random, family < COUNT(families) || below(&self->random, 1) < 0.3 ? COUNT(graphs) : 2)];
    if (family >= COUNT(families))
        return;
    self->recipe.method = families[family].method;
    if (families[family].topology != NULL)
        self->recipe.topology = families[family].topology;
    self->key = families[family].key;
    self->value = families[family].value;
}

/* Without mu, the tolerance applies to the relative residual. This one implies the same f - f*. */
static const char *
tolerance_text(const scenario *self)
{
    return self->recipe.hides == HIDES_NOTHING ? "1e-12" : "1e-8";
}

/* If the faults end, the sites wait for each other. Otherwise they give up after 100 rounds without a neighbour. */
static void
set_keys(scenario *self, uint32_t rounds, int waits)
{
    const char *const keys[] = { "rounds",
                                 self->rounds_text,
                                 "tolerance",
                                 self->is_exact ? tolerance_text(self) : "0",
                                 "search",
                                 "no",
                                 "connect-timeout",
                                 "100",
                                 "return-timeout",
                                 waits ? "1d" : "0",
                                 self->key,
                                 self->value,
                                 NULL };

    snprintf(self->rounds_text, sizeof self->rounds_text, "%u", rounds);
    memcpy(self->keys, keys, sizeof keys);
    self->recipe.keys = self->keys;
}

/* ---- the undisturbed run */

static p2p_status
run_undisturbed(scenario *self, uint32_t rounds)
{
    world w;
    p2p_status st;

    set_keys(self, rounds, 0);
    st = world_open(&w, &self->recipe, WORLD_IDEAL);
    self->hops = 1;
    for (uint32_t round = 0; st == P2P_OK && p2pi_sim_run_step(w.run); round = world_round(&w, 0)) {
        self->hops = MAX(self->hops, p2pi_sim_run_machine(w.run, 0)->run.hops);
        if (world_round(&w, 0) != round && world_error(&w) > near)
            self->rounds_to_near = round + 1;
    }
    if (st == P2P_OK && (st = p2pi_sim_run_status(w.run)) == P2P_OK) {
        self->rounds = w.reports[0].round;
        self->is_common = invariants_one_model(&w) == P2P_OK;
        self->is_exact = w.reports[0].end == P2P_END_TOLERANCE;
    }
    world_close(&w);
    return st;
}

static int
has_exact_method(const scenario *self)
{
    for (size_t i = 0; p2pi_method_entry(i) != NULL; i++)
        if (strcmp(p2pi_method_entry(i)->name, self->recipe.method) == 0)
            return (p2pi_method_table(i)->traits & P2P_METHOD_EXACT) != 0;
    return 0;
}

/* A method says itself which graphs it needs. One that is slow on this graph runs like an inexact one. */
static p2p_status
find_setting(scenario *self)
{
    const char *const graphs[] = { self->recipe.topology, "complete", "one-peer" };
    const uint32_t rounds = 30 + (uint32_t)below(&self->random, 70);
    const int checks = below(&self->random, 1) < 0.75 && has_exact_method(self);
    p2p_status st = P2P_ENOTSUP;

    for (size_t i = 0; i < COUNT(graphs) && (st == P2P_ENOTSUP || st == P2P_EINVAL); i++) {
        self->recipe.topology = graphs[i];
        self->is_exact = checks;
        st = run_undisturbed(self, checks ? EXACT_ROUNDS : rounds);
    }
    return st == P2P_OK && checks && !self->is_exact ? run_undisturbed(self, rounds) : st;
}

/* ---- the faults */

/* Draws faults that begin before an undisturbed run would end. A round takes a minute. */
static void
draw_faults(scenario *self)
{
    static const fault_kind kinds[] = { FAULT_CUT_EDGE,  FAULT_CUT_EDGE,  FAULT_ONE_WAY,   FAULT_ONE_WAY,
                                        FAULT_FLAPPING,  FAULT_FLAPPING,  FAULT_RARE_LOSS, FAULT_RARE_LOSS,
                                        FAULT_SLOW_EDGE, FAULT_SLOW_SITE, FAULT_LOSS };
    const double length = (double)self->rounds * MINUTE;
    double at = 3 * MINUTE;

    self->count = (size_t)between(&self->random, 1, FAULTS_MAX + 1);
    self->heals = below(&self->random, 1) < (self->is_exact ? 0.8 : 0.4);
    for (fault *f = self->faults; f < self->faults + self->count; f++) {
        f->kind = PICK(&self->random, kinds);
        f->sites = f->kind == FAULT_RARE_LOSS ? (1u << SITES) - 1 : 1u << (int)below(&self->random, SITES);
        f->at = at += below(&self->random, length / (double)self->count);
        f->seconds = between(&self->random, MINUTE,
                             f->kind == FAULT_FLAPPING || f->kind == FAULT_RARE_LOSS ? 8 * length : length);
        f->edge = (unsigned)below(&self->random, SITES);
        f->period = between(&self->random, 30, (f->kind == FAULT_SLOW_EDGE ? 10 : 30) * MINUTE);
    }
    if (!self->heals)
        self->faults[(size_t)below(&self->random, (double)self->count)].seconds = INFINITY;
}

/* ---- the disturbed run */

/* The course of the run, as site 0 sees it. */
typedef struct {
    uint32_t round;
    uint32_t whole;      /* rounds with all edges, in which the error was above `near` */
    uint32_t down_since; /* 0: all edges are live */
    uint32_t outages;
    int has_waited_long; /* for an edge, so that its dual vectors may have been released */
    uint32_t healed;     /* round in which the last fault has ended; 0: not yet */
} course;

static int
is_anyone_done(const world *w)
{
    for (size_t site = 0; site < SITES; site++)
        if (w->reports[site].end != P2P_END_NONE)
            return 1;
    return 0;
}

static void
follow(course *c, const world *w)
{
    c->round = world_round(w, 0);
    if (c->healed == 0 && faults_over() && invariants_connected(w) && !is_anyone_done(w))
        c->healed = c->round;
    if (invariants_connected(w)) {
        c->down_since = 0;
        c->whole += world_error(w) > near;
        return;
    }
    c->outages += c->down_since == 0;
    c->down_since = c->down_since > 0 ? c->down_since : c->round;
    c->has_waited_long |= 2 * c->round > 3 * c->down_since;
}

static int
has_edge_duals(const scenario *self, const world *w)
{
    const p2pi_machine *m = p2pi_sim_run_machine(w->run, 0);

    return self->key == NULL && (p2pi_first_part(m->engine)->uses & P2PI_USES_DUALS);
}

static p2p_status
check_tolerance(const scenario *self, const world *w, const course *c)
{
    for (size_t site = 0; site < SITES; site++) {
        const site_report *r = &w->reports[site];

        if (c->healed > 0 && r->end != P2P_END_TOLERANCE)
            return p2p_fail(P2P_EPROTO,
                            "site %zu ends in round %u without the tolerance, after faults until round %u: %s", site,
                            r->round, c->healed, p2pi_machine_look(p2pi_sim_run_machine(w->run, site)).message);
        if (r->end == P2P_END_TOLERANCE && strcmp(self->recipe.method, "admm") != 0 && world_gap(w, r->x) > tolerance)
            return p2p_fail(P2P_EPROTO, "site %zu reports the tolerance with f - f* = %g", site, world_gap(w, r->x));
    }
    if (has_edge_duals(self, w) && !c->has_waited_long && c->whole > 1.3 * self->rounds_to_near + 2 * c->outages + 5)
        return p2p_fail(P2P_EPROTO, "%u short faults have raised the rounds with all edges from %u to %u", c->outages,
                        self->rounds_to_near, c->whole);
    return P2P_OK;
}

/* A slow site or edge may take 30 times as long for each hop. A site that misses the end waits for return-timeout. */
static int
is_overdue(const scenario *self, const world *w, uint32_t rounds)
{
    const double late = world_now(w) - 40.0 * rounds * (double)self->hops * MINUTE;

    return late >= 0 && (!is_anyone_done(w) || late >= w->swarm->values.return_timeout * SPEEDUP);
}

static p2p_status
run_to_end(const scenario *self, world *w, course *c)
{
    const uint32_t allowed = 3 * self->rounds + 200;
    p2p_status st = P2P_OK;

    while (st == P2P_OK && (st = faults_apply()) == P2P_OK && p2pi_sim_run_step(w->run)) {
        st = invariants_check(w, p2pi_sim_run_last(w->run));
        if (world_round(w, 0) == c->round && !is_overdue(self, w, allowed))
            continue;
        follow(c, w);
        if (self->heals && c->healed > 0 && c->round > c->healed + allowed)
            return p2p_fail(
                P2P_ETIMEDOUT,
                "the error is %.3g in round %u, after faults until round %u; without them, the run takes %u rounds",
                world_error(w), c->round, c->healed, self->rounds);
        if (is_overdue(self, w, allowed))
            return p2p_fail(P2P_ETIMEDOUT, "the sites do not end: site 0 is in round %u", c->round);
    }
    return st;
}

static p2p_status
run_disturbed(scenario *self)
{
    const int must_reach = self->is_exact && self->heals;
    const uint32_t rounds = (self->is_exact ? 2 : 1) * self->rounds;
    course c = { 0 };
    world w;
    p2p_status st;

    set_keys(self, must_reach ? 100000 : rounds, must_reach);
    if ((st = world_open(&w, &self->recipe, WORLD_REALISTIC)) == P2P_OK) {
        faults_begin(&w, self->faults, self->count);
        if ((st = run_to_end(self, &w, &c)) == P2P_OK && self->is_common)
            st = invariants_one_model(&w);
        if (st == P2P_OK && must_reach)
            st = check_tolerance(self, &w, &c);
        if (st != P2P_OK && self->recipe.on_log != NULL)
            invariants_describe(&w);
        faults_end();
    }
    world_close(&w);
    return st;
}

/* Some methods need another problem, minibatches or options. They are drawn again. */
p2p_status
link_scenario(uint64_t seed, int verbose)
{
    P2PI_FLUSHED;
    scenario self = { .random = p2p_random_open(seed, 7, 0, P2P_STREAM_CHANNEL) };
    const char *given = getenv("LISTED");
    p2p_status st;

    do {
        self = (scenario){ .random = self.random,
                           .recipe = { .seed = seed,
                                       .compressor = "auto",
                                       .on_log = verbose ? world_print_log : NULL,
                                       .speedup = SPEEDUP } };
        draw_method(&self, given);
        self.recipe.hides = world_hiding(self.recipe.seed, self.recipe.method);
        if ((st = find_setting(&self)) != P2P_OK && verbose)
            printf("# %s does not run here: %s\n", self.recipe.method, p2p_last_error());
    } while (given == NULL && (st == P2P_ENOTSUP || st == P2P_EINVAL));
    if (st == P2P_OK) {
        draw_faults(&self);
        faults_print(self.faults, verbose ? self.count : 0);
        st = run_disturbed(&self);
    }
    if (st == P2P_OK)
        return st;
    return p2pi_fail_context(st, "%s, %s%s%s", self.recipe.method, self.recipe.topology, self.key != NULL ? ", " : "",
                             self.key != NULL ? self.key : "");
}
