#include "node/protocol/masked_start.h"

#include "collective/fixed_point.h"
#include "data/profile_shares.h"
#include "data/profile_sum.h"
#include "data/row_groups.h"
#include "data/site_comparison.h"
#include "node/protocol/ending.h"
#include "node/protocol/engine_setup.h"
#include "node/protocol/rounds.h"
#include "node/protocol/summaries.h"
#include "node/tables/loading.h"
#include "node/tables/rows_digest.h"
#include "problem/problems.h"

#include <string.h>

/* ---- before the start */

static p2p_status
check_settings(const p2pi_machine *self)
{
    const p2pi_scan *scan = self->given.scan;

    if (p2pi_has_own_loop(self) || self->given.filter.size > 0 || self->given.role != NULL ||
        (self->given.problem != NULL && !p2pi_problem_is_built_in(self->given.problem)))
        return p2p_fail(P2P_ENOTSUP,
                        "node %u: the run is masked: expected a built-in problem, and no own loop, filter or attack",
                        self->node.rank);
    if (self->node.layout->removed != SIZE_MAX)
        return p2p_fail(P2P_EINVAL, "node %zu has no key, and a run cannot begin without it: delete its entry",
                        self->node.layout->removed);
    if (scan != NULL && scan->profile.scale == P2P_SCALE_RANGE)
        return p2p_fail(P2P_ENOTSUP,
                        "node %u: scale=range needs minima and maxima, which a masked run does not send: expected "
                        "scale=standard or scale=none",
                        self->node.rank);
    return P2P_OK;
}

/* The rows of a scan are not yet scaled, so the digest is known before anything is sent. Other limits make other folds. */
static p2pi_rows_digest
digest_of(const p2pi_machine *self)
{
    p2pi_rows_digest digest = { { 0 } };

    if (self->given.scan != NULL) {
        const uint64_t parts[] = { self->given.scan->digest, p2pi_row_groups_digest(self->given.scan) };

        memcpy(digest.bytes, parts, sizeof parts);
    } else if (self->given.problem != NULL && self->given.problem->data != NULL)
        digest = p2pi_rows_digest_of(self->given.problem->data);
    return digest;
}

p2p_status
p2pi_masked_start_assemble(p2pi_machine *self, const p2p_node_config *config)
{
    const p2pi_node_state *node = &self->node;
    const p2pi_rows_digest digest = digest_of(self);
    p2p_status st;

    if ((st = check_settings(self)) != P2P_OK || (st = p2pi_summaries_prepare(self)) != P2P_OK ||
        (st = p2pi_checkpoints_bind_to(self->checkpoints, &digest)) != P2P_OK)
        return st;
    self->pooling.pool = p2pi_arena_take(node->arena, sizeof *self->pooling.pool);
    self->pooling.rows = p2pi_arena_array(node->arena, p2p_swarm_size(node->swarm), sizeof *self->pooling.rows);
    if (self->pooling.pool == NULL || self->pooling.rows == NULL)
        return P2P_ENOMEM;
    return p2pi_roll_call_new(&self->roll_call, node, self->given.scan != NULL ? &self->given.scan->profile : NULL,
                              config->identity, &digest, sizeof digest);
}

/* ---- the roll call, and the outlines of the tables */

static size_t
count_answers(p2pi_machine *self)
{
    return p2pi_roll_call_count(self->roll_call);
}

static p2p_status
fill_answer(p2pi_machine *self, double *share)
{
    p2pi_roll_call_share(self->roll_call, share);
    return P2P_OK;
}

static p2p_status
use_answers(p2pi_machine *self, const double *sums)
{
    double run;
    const p2p_status st = p2pi_roll_call_use(self->roll_call, sums, &run);

    if (st == P2P_OK)
        p2pi_readmission_begin(self->readmission, run);
    return st;
}

static size_t
count_outlines(p2pi_machine *self)
{
    return self->given.scan != NULL ? p2pi_outlines_count(self->roll_call) : 0;
}

static p2p_status
fill_outline(p2pi_machine *self, double *share)
{
    p2pi_outlines_share(self->roll_call, share);
    return P2P_OK;
}

static p2p_status
use_outlines(p2pi_machine *self, const double *sums)
{
    const p2p_status st = p2pi_outlines_use(self->roll_call, sums, self->pooling.pool, self->pooling.rows);

    return st == P2P_OK
               ? p2pi_profile_covers(self->pooling.pool, "the swarm", &self->given.scan->profile, "this node")
               : st;
}

/* ---- the numbers of the columns */

static size_t
count_totals(p2pi_machine *self)
{
    return p2pi_profile_totals_count(self->pooling.pool);
}

static p2p_status
fill_totals(p2pi_machine *self, double *share)
{
    p2pi_profile_totals_share(self->pooling.pool, &self->given.scan->profile, share);
    return P2P_OK;
}

static p2p_status
use_totals(p2pi_machine *self, const double *sums)
{
    return p2pi_profile_totals_use(self->pooling.pool, sums);
}

static size_t
count_deviations(p2pi_machine *self)
{
    return p2pi_profile_deviations_count(self->pooling.pool);
}

static p2p_status
fill_deviations(p2pi_machine *self, double *share)
{
    p2pi_profile_deviations_share(self->pooling.pool, &self->given.scan->profile, share);
    return P2P_OK;
}

static p2p_status
use_deviations(p2pi_machine *self, const double *sums)
{
    p2pi_profile_deviations_use(self->pooling.pool, sums);
    self->summaries.words = p2pi_fixed_words(p2pi_profile_exponent(self->pooling.pool));
    return P2P_OK;
}

/* ---- warnings: an entry for each site and column, with 0 or 1 + the kind of the difference */

static size_t
count_warnings(p2pi_machine *self)
{
    return p2p_swarm_size(self->node.swarm) * self->pooling.pool->count;
}

static p2p_status
fill_warnings(p2pi_machine *self, double *share)
{
    const p2pi_profile *site = &self->given.scan->profile;
    p2pi_profile *pool = self->pooling.pool;
    p2pi_differences own = { 0 };
    p2p_status st;

    p2pi_profile_estimate_spreads(pool, site);
    st = p2pi_site_compare(&own, site, self->node.rank, pool, 1);
    for (size_t k = 0; k < own.count; k++)
        share[self->node.rank * pool->count + own.of[k].column] = 1 + own.of[k].kind;
    return st;
}

/* A site cannot see whether the other sites are constant too. If most are, the column only names the sites. */
static int
names_sites(const double *column, size_t sites, size_t stride)
{
    size_t constant = 0;

    for (size_t rank = 0; rank < sites; rank++)
        constant += column[rank * stride] == 1 + P2PI_DIFFERS_CONSTANT;
    return 2 * constant > sites;
}

static p2p_status
use_warnings(p2pi_machine *self, const double *sums)
{
    const p2pi_profile *pool = self->pooling.pool;
    const size_t sites = p2p_swarm_size(self->node.swarm);
    p2pi_differences all = { 0 };
    p2p_status st;

    for (uint32_t column = 0; column < pool->count; column++)
        for (uint32_t rank = 0; rank < sites; rank++) {
            const double entry = sums[rank * pool->count + column];
            const uint32_t kind = entry >= 1 && entry <= P2PI_DIFFERS_NOT ? (uint32_t)entry - 1 : P2PI_DIFFERS_NOT;

            if (kind != P2PI_DIFFERS_NOT && !names_sites(sums + column, sites, pool->count))
                p2pi_differences_add(&all, (p2pi_difference){ column, kind, kind == P2PI_DIFFERS_GROUPS ? 0 : rank });
        }
    st = p2pi_column_statistics_set(self->column_statistics, pool, self->pooling.rows, &all);
    return st == P2P_OK ? p2pi_loading_read(self) : st;
}

/* ---- the start */

#define SUMMARY(name, count, fill, use, words) (&(const p2pi_summary){ name, count, fill, use, 1, words })

static const p2pi_summary *const pooling[] = {
    SUMMARY("roll call", count_answers, fill_answer, use_answers, P2PI_WORDS_INTEGER),
    SUMMARY("names and rows", count_outlines, fill_outline, use_outlines, P2PI_WORDS_INTEGER),
    SUMMARY("totals of the columns", count_totals, fill_totals, use_totals, P2PI_WORDS_EXACT),
    SUMMARY("variances of the columns", count_deviations, fill_deviations, use_deviations, P2PI_WORDS_EXACT),
    SUMMARY("warnings about columns", count_warnings, fill_warnings, use_warnings, P2PI_WORDS_INTEGER),
    NULL,
};

/* A checkpoint only proves that the table is the same. A site that returns needs the sums of all rounds anyway. */
static p2p_status
check_checkpoints(const p2pi_machine *self)
{
    const uint32_t round = p2pi_checkpoints_newest(self->checkpoints);

    if (round > 0)
        p2pi_node_log(&self->node, 2,
                      "the table is that of the checkpoint of round %u; a masked run repeats its rounds", round);
    return round > 0 || p2pi_sums_has_replayed(self->sums) ? P2P_OK
                                                           : p2pi_checkpoints_check_unused(self->checkpoints);
}

/* The constants L and mu of a site stay there, so the method has none. */
static p2p_status
begin_rounds(p2pi_machine *self)
{
    const p2pi_node_state *node = &self->node;
    double *const *values;
    p2p_status st;

    if ((st = check_checkpoints(self)) != P2P_OK || (st = p2pi_engine_setup_try(self, 0, 0)) != P2P_OK ||
        (st = p2pi_ending_prepare(self)) != P2P_OK)
        return st;
    if (p2pi_engine_agreement(self->engine, &values) > 1) /* the engine itself has one */
        return p2p_fail(P2P_ENOTSUP, "method %s: a masked run has no maxima over the nodes", node->values->method.s);
    p2pi_node_log(node, 2, "the run is masked: the sites see only sums over all %zu sites",
                  p2p_swarm_size(node->swarm));
    p2pi_rounds_start(self, 0);
    return P2P_OK;
}

void
p2pi_masked_start_advance(p2pi_machine *self)
{
    p2pi_node_state *node = &self->node;

    if (node->phase >= P2PI_RUNNING || !p2pi_ending_ok(self, p2pi_loading_advance(self)) ||
        self->given.refusal.status != P2P_OK)
        return;
    p2pi_sums_send(self->sums, 0);
    if (node->phase == P2PI_OPENING &&
        (p2pi_handshake_complete(self->handshake) || p2pi_sums_number(self->sums) > 0)) {
        node->phase = P2PI_AGREEING;
        for (size_t i = 0; i < node->near.degree; i++)
            p2pi_failure_detector_note(self->failure_detector, i, P2PI_SIGN_EXPECTED);
    }
    if (p2pi_summaries_advance(self, pooling, &self->pooling.done) && self->given.refusal.status == P2P_OK &&
        p2pi_summaries_before_rounds(self))
        p2pi_ending_ok(self, begin_rounds(self));
}
