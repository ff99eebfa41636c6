#include "node/protocol/masked_start.h"

#include "node/protocol/ending.h"
#include "node/protocol/engine_setup.h"
#include "node/protocol/node_verdict.h"
#include "node/protocol/rounds.h"
#include "node/protocol/start_model.h"
#include "node/protocol/summaries.h"
#include "problem/problems.h"

p2p_status
p2pi_masked_start_assemble(p2pi_machine *self)
{
    p2p_status st;

    if (p2pi_has_own_loop(self) || self->given.filter.size > 0 || self->given.role != NULL ||
        (self->loaded->problem != NULL && !p2pi_problem_is_built_in(self->loaded->problem)))
        return p2p_fail(P2P_ENOTSUP,
                        "node %u: the run is masked: expected a built-in problem, and no own loop, filter or attack",
                        self->node.rank);
    if (self->node.layout->removed != SIZE_MAX)
        return p2p_fail(P2P_EINVAL, "node %zu has no key, and a run cannot begin without it: delete its entry",
                        self->node.layout->removed);
    if ((st = p2pi_sums_new(&self->sums, &self->node, self->outbox)) != P2P_OK)
        return st;
    return p2pi_tables_bind(self->tables, self->checkpoints);
}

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
        (st = p2pi_verdict_prepare(self)) != P2P_OK)
        return st;
    if (p2pi_engine_agreement(self->engine, &values) > 1) /* the engine itself has one */
        return p2p_fail(P2P_ENOTSUP, "method %s: a masked run has no maxima over the nodes", node->values->method.s);
    p2pi_node_log(node, 2, "the run is masked: the sites see only sums over all %zu sites",
                  p2p_swarm_size(node->swarm));
    p2pi_rounds_start(self, 0);
    return P2P_OK;
}

/* Returns 1 if the columns are pooled, and the node has its problem. A study has none. */
static int
pool(p2pi_machine *self)
{
    const int is_done = p2pi_summaries_advance(self, p2pi_tables_pooling, self->tables, &self->summaries.pooling);

    if (self->loaded->run > 0)
        p2pi_readmission_begin(self->readmission, self->loaded->run);
    return is_done && self->loaded->study == NULL && self->loaded->refusal.status == P2P_OK;
}

void
p2pi_masked_start_advance(p2pi_machine *self, int report)
{
    p2pi_node_state *node = &self->node;

    (void)report;
    if (node->phase >= P2PI_RUNNING ||
        !p2pi_ending_ok(self, p2pi_tables_advance(self->tables, p2pi_handshake_complete(self->handshake))) ||
        self->loaded->refusal.status != P2P_OK)
        return;
    p2pi_sums_send(self->sums, 0);
    if (node->phase == P2PI_OPENING &&
        (p2pi_handshake_complete(self->handshake) || p2pi_sums_number(self->sums) > 0)) {
        node->phase = P2PI_AGREEING;
        for (size_t i = 0; i < node->near.degree; i++)
            p2pi_failure_detector_note(self->failure_detector, i, P2PI_SIGN_EXPECTED);
    }
    if (pool(self) && p2pi_summaries_advance(self, p2pi_start_model_summaries, self, &self->summaries.models))
        p2pi_ending_ok(self, begin_rounds(self));
}
