/* Plays the part of the tree for the judges of a test (pooled.h). */
#include "pooled.h"

#include <stdio.h>
#include <stdlib.h>

/* The facts are those of a small graph whose method sends uncompressed vectors. */
enum { DIAMETER = 2, HOPS_MAX = 4 * (DIAMETER + 1), HEADER_BYTES = 32 };

pool_state pool;

static size_t ranks[POOL_SITES_MAX];
static p2p_problem *problems[POOL_SITES_MAX];
static p2p_swarm *swarm;
static p2pi_arena *arena;
static double iterate[POOL_DIM_MAX];
static size_t own_dim; /* per-node variables of a coupled problem, which stay 0 */
static double spacing;
static bool has_no_attempts;

p2p_status
pool_gradient(void *rank, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    const double c = pool.centre + (double)*(size_t *)rank - (double)(pool.sites - 1) / 2;

    (void)idx, (void)count;
    for (size_t k = 0; k < x.dim; k++)
        p2p_vec_set(g, k, p2p_vec_get(x, k) - (c + (double)k * spacing));
    return P2P_OK;
}

double *
all(double entry)
{
    static double x[POOL_DIM_MAX];

    for (size_t k = 0; k < POOL_DIM_MAX; k++)
        x[k] = entry;
    return x;
}

double *
solution_times(double factor)
{
    double *x = all(0);

    for (size_t k = 0; k < pool.dim; k++)
        x[k] = factor * (pool.centre + (double)k * spacing);
    return x;
}

static p2p_view
view_of(const double *x)
{
    return (p2p_view){ x, pool.dim, P2P_F64 };
}

/* ---- the sites */

static void
keep_line(const void *user, p2p_log_level level, const char *line)
{
    (void)user, (void)level;
    snprintf(pool.log, sizeof pool.log, "%s", line);
}

static void
configure(const char *const *settings)
{
    ck_ok(p2p_swarm_new(&swarm));
    ck_ok(p2p_swarm_set(swarm, "rounds", "100000"));
    for (; settings != NULL && *settings != NULL; settings += 2)
        ck_ok(p2p_swarm_set(swarm, settings[0], settings[1]));
    pool.values = swarm->values;
}

static void
make_problem(const pool_setup *setup, size_t site)
{
    const p2p_layer whole = { .name = "x", .rows = setup->dim > 0 ? setup->dim : SMALL, .cols = 1 };
    p2p_problem_definition definition = setup->problem;

    definition.size = sizeof definition;
    definition.layers = &whole;
    definition.layer_count = 1;
    if (definition.gradient == NULL)
        definition.gradient = pool_gradient;
    ranks[site] = site;
    if (setup->coupled != NULL)
        ck_ok(p2p_problem_new_coupled(&problems[site], setup->coupled, &ranks[site]));
    else
        ck_ok(p2p_problem_new_custom(&problems[site], &definition, &ranks[site], P2P_F64));
}

static void
make_judge(const pool_setup *setup, size_t site)
{
    pool.judge[site] = p2pi_judge_new(&(p2pi_judge_setting){ .problem = problems[site],
                                                             .values = &pool.values,
                                                             .grants = pool.grants,
                                                             .flags = setup->flags,
                                                             .dim = pool.dim,
                                                             .type = P2P_F64,
                                                             .nodes = pool.sites,
                                                             .rank = (uint32_t)site,
                                                             .round_overhead = HEADER_BYTES,
                                                             .check_overhead = HEADER_BYTES,
                                                             .arena = arena,
                                                             .log = keep_line });
    ck_assert_ptr_nonnull(pool.judge[site]);
    ck_ok(p2pi_judge_start(pool.judge[site], view_of(all(setup->start))));
    p2pi_judge_note_step(pool.judge[site], 1);
    p2pi_judge_begin_check(pool.judge[site]);
}

void
pool_start(pool_setup setup)
{
    pool_clear();
    pool.sites = setup.sites > 0 ? setup.sites : 3;
    pool.centre = 100;
    spacing = setup.spacing;
    pool.facts = (p2pi_check_facts){ .hops_per_round = 1,
                                     .hops_max = HOPS_MAX,
                                     .tree_digest = 1,
                                     .tree_size = pool.sites,
                                     .tree_depth = 1,
                                     .diameter = DIAMETER,
                                     .graph_changed_at = NAN,
                                     .includes_enough = true };
    configure(setup.settings);
    for (size_t site = 0; site < pool.sites; site++)
        make_problem(&setup, site);
    pool.dim = p2p_problem_dim(problems[0]);
    own_dim = setup.coupled != NULL ? setup.coupled->dim : 0;
    p2pi_plan_checks(pool.grants, &pool.values, problems[0], setup.flags & P2PI_CHECKS_CYCLES);
    has_no_attempts = setup.has_no_attempts;
    if (has_no_attempts)
        pool.grants[P2PI_NEWTON_RESTARTS] = p2pi_rule_out("the test supplies the points");
    ck_ok(p2pi_arena_new(&arena));
    for (size_t site = 0; site < pool.sites; site++)
        make_judge(&setup, site);
}

void
pool_clear(void)
{
    for (size_t site = 0; site < pool.sites; site++) {
        if (pool.judge[site] != NULL)
            p2pi_judge_clear(pool.judge[site]);
        p2p_problem_destroy(&problems[site]);
    }
    p2pi_arena_destroy(&arena);
    p2p_swarm_destroy(&swarm);
    memset(&pool, 0, sizeof pool);
}

TCase *
pool_case(Suite *suite, const char *name)
{
    TCase *tc = tcase_create(name);

    tcase_add_checked_fixture(tc, NULL, pool_clear);
    suite_add_tcase(suite, tc);
    return tc;
}

/* ---- the facts */

static void
set_time(uint64_t round)
{
    pool.facts.round = (uint32_t)round;
    pool.facts.hops = round;
    pool.facts.bits = round * pool.dim * 64;
}

p2pi_check_facts
pool_facts(size_t site)
{
    p2pi_check_facts facts = pool.facts;
    bool is_in_subtree[POOL_SITES_MAX] = { false };

    facts.is_root = site == 0;
    facts.contributors = 0;
    for (size_t i = site; i < pool.sites; i++) {
        is_in_subtree[i] = i == site || is_in_subtree[pool.parent[i]];
        facts.contributors += is_in_subtree[i];
    }
    return facts;
}

/* ---- the iterates */

static p2pi_round_outcome
outcome_at(size_t site)
{
    static const double zeros[POOL_DIM_MAX];

    return (p2pi_round_outcome){ .x = view_of(iterate),
                                 .own = { zeros, own_dim, P2P_F64 },
                                 .of_own.bound = pool.residual[site] };
}

void
pool_round(uint32_t round, const double *x)
{
    set_time(round);
    memcpy(iterate, x, pool.dim * sizeof *x);
    for (size_t site = 0; site < pool.sites; site++) {
        const p2pi_check_facts facts = pool_facts(site);
        const p2pi_round_outcome outcome = outcome_at(site);

        p2pi_judge_round(pool.judge[site], &facts, &outcome);
    }
}

/* No setting forbids descent attempts alone, but a new tree cancels the leg that the root has planned. */
void
pool_copy(uint32_t round, const double *x)
{
    pool.facts.countdown = 0;
    pool.facts.tree_digest += has_no_attempts;
    pool_round(round, x);
    pool.facts.copied = round;
    pool.points = 0;
    for (size_t site = 0; site < pool.sites; site++) {
        const p2pi_check_facts facts = pool_facts(site);
        const p2pi_round_outcome outcome = outcome_at(site);

        ck_assert(p2pi_terms_copy_iterate(pool.judge[site], &facts, &outcome));
    }
}

p2pi_decision
pool_choose(void)
{
    p2pi_decision decision;

    for (size_t site = pool.sites - 1; site > 0; site--) {
        const p2pi_check_facts facts = pool_facts(site);
        p2pi_judge *child = pool.judge[site];

        p2pi_terms_round_iterates(child, &facts);
        p2pi_terms_add_iterates(pool.judge[pool.parent[site]], p2pi_terms_vectors(child).sum,
                                p2pi_judge_request(child)->precision, p2pi_terms_has_stepped(child));
    }
    const p2pi_check_facts facts = pool_facts(0);

    ck_ok(p2pi_judge_iterates(pool.judge[0], &facts, &decision));
    return decision;
}

/* ---- the terms */

uint8_t *
pool_details(size_t site, p2pi_terms_layout *layout, size_t *bytes)
{
    *layout = p2pi_terms_describe(pool.judge[site]);
    *bytes = p2pi_terms_detail_bytes(pool.judge[site], layout);
    uint8_t *details = malloc(*bytes > 0 ? *bytes : 1);

    ck_assert_ptr_nonnull(details);
    p2pi_terms_write_details(pool.judge[site], layout, details);
    return details;
}

static void
compute_terms(size_t site, p2p_view point)
{
    const p2pi_check_facts facts = pool_facts(site);
    bool counts;

    ck_ok(p2pi_terms_begin(pool.judge[site], &facts, point, true, &counts));
    ck_assert(counts);
    ck_ok(p2pi_terms_compute(pool.judge[site], view_of(iterate)));
}

static void
send_to_parent(size_t site)
{
    p2pi_judge *parent = pool.judge[pool.parent[site]];
    p2pi_terms_layout layout;
    size_t bytes;
    uint8_t *details = pool_details(site, &layout, &bytes);

    ck_assert(p2pi_terms_allow(parent, p2pi_judge_request(pool.judge[site]), &layout));
    ck_assert_uint_eq(p2pi_terms_detail_bytes(parent, &layout), bytes);
    ck_assert(p2pi_terms_are_valid(parent, &layout, details));
    ck_assert(p2pi_terms_add(parent, &layout, p2pi_terms_vectors(pool.judge[site]).sum, details));
    free(details);
}

void
pool_sum(p2pi_decision decision)
{
    ck_assert_int_eq(decision.action, P2PI_EVALUATE);
    pool.points++;
    pool.facts.point_digest = ++pool.facts.timestamp;
    compute_terms(0, decision.point);
    for (size_t site = 1; site < pool.sites; site++) {
        p2pi_terms_follow(pool.judge[site], p2pi_judge_request(pool.judge[0]));
        compute_terms(site, p2pi_terms_vectors(pool.judge[0]).point);
    }
    for (size_t site = pool.sites - 1; site > 0; site--)
        send_to_parent(site);
}

/* ---- the decision */

const p2pi_precond *
pool_precond(void)
{
    return p2pi_judge_stored_precond(pool.judge[0]);
}

double
pool_point(size_t entry)
{
    return p2p_vec_get(p2pi_terms_vectors(pool.judge[0]).point, entry);
}

void
pool_adopt(size_t first, const p2pi_precond_head *precond)
{
    for (size_t site = first; site < pool.sites; site++) {
        const p2pi_check_facts facts = pool_facts(site);

        ck_assert(p2pi_judge_accepts_precond(pool.judge[site], precond, precond->has_matrix));
        ck_assert(p2pi_judge_adopt_precond(pool.judge[site], &facts, precond));
    }
}

p2pi_decision
pool_decide(void)
{
    p2pi_decision decision;

    set_time(pool.facts.copied + pool.duration);
    const p2pi_check_facts facts = pool_facts(0);

    ck_ok(p2pi_judge_gradients(pool.judge[0], &facts, &decision));
    if (decision.has_new_precond)
        pool_adopt(1, pool_precond()->head);
    for (size_t site = 0; site < pool.sites && decision.action != P2PI_EVALUATE; site++) {
        ck_assert(p2pi_judge_accepts_result(pool.judge[site], &decision.result));
        p2pi_judge_hear(pool.judge[site], &decision.result, true);
        if (decision.action == P2PI_WAIT)
            p2pi_judge_begin_check(pool.judge[site]);
    }
    return decision;
}

p2pi_decision
pool_check(uint32_t round, const double *x)
{
    pool_copy(round, x);
    p2pi_decision decision = pool_choose();

    while (decision.action == P2PI_EVALUATE) {
        pool_sum(decision);
        decision = pool_decide();
    }
    return decision;
}
