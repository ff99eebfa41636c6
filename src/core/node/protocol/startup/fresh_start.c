/* Lets nodes that have nothing to agree on begin their rounds straight after the hellos. See fresh_start.h. */
#include "core/node/protocol/startup/fresh_start.h"

#include "core/node/protocol/startup/engine_setup.h"
#include "core/node/protocol/startup/initial_model.h"
#include "core/node/protocol/startup/noise_test.h"
#include "core/problem/problems.h"
#include "core/swarm/spec_families.h"

/* Bytes of an initial point above which hashing it once more would take longer than the trips that it saves. */
enum { START_MAX = 16 << 20 };
/* A neighbour cannot close its first hop without this node, so it sends only a few messages. */
enum { EARLY_PER_NEIGHBOUR = 16 };
/* The digests of nodes that have a built-in problem, or will get it from the pooled column statistics. */
enum { BUILT_IN, POOLED };

bool
p2pi_ignores_constants(const p2pi_machine *self)
{
    return (p2pi_method_row(&self->node.values->method)->traits & P2P_METHOD_IGNORES_CONSTANTS) ||
           p2pi_plan_constants(self->node.values, self->provider->problem, p2pi_config_facts(self)).are_ignored;
}

/* In the other swarms, a welcome tells a node more than that its settings are accepted. */
static bool
has_plain_welcome(const p2pi_machine *self)
{
    const p2pi_configuration *v = self->node.values;

    return !p2pi_is_robust(&self->node) && !v->is_continuous && v->seats == 0 && self->roster == NULL;
}

/* A filter or a trained model is this node's own affair, which may make its proposal differ. */
static bool
may_be_fresh(const p2pi_machine *self)
{
    const bool has_history = p2pi_checkpoints_newest(self->checkpoints) > 0 || self->node.start != NULL;

    return self->node.layout->metrics.diameter == 1 && !has_history && p2pi_config_facts(self) == 0;
}

/*
 * Store the initial point of an application, and test its gradients for noise. Returns false if it needs the
 * agreement. An error recurs after the handshakes, when the neighbours can be told of it.
 */
static bool
describe_application(p2pi_machine *self)
{
    if (self->node.dim > START_MAX / p2p_dtype_size(self->node.type) || p2pi_initial_model_is_own(self))
        return false;
    if (p2pi_initial_model_store(self) != P2P_OK)
        return false;
    self->fresh.has_start = true;
    self->fresh.digest = p2pi_model_transfer_digest(self->model_transfer);
    return p2pi_noise_test_preview(self);
}

static bool
declares_nothing(const p2p_problem *problem)
{
    return !p2pi_problem_is_built_in(problem) && problem->user.smoothness == 0 && problem->user.strong_convexity == 0;
}

static bool
is_fresh(p2pi_machine *self)
{
    const p2p_problem *problem = self->provider->problem;

    if (!may_be_fresh(self))
        return false;
    if (problem == NULL)
        return self->setup.start.data == NULL;
    if (p2pi_engine_setup_method(self) != P2P_OK || !(p2pi_ignores_constants(self) || declares_nothing(problem)))
        return false;
    return (p2pi_problem_is_built_in(problem) && self->setup.start.data == NULL) || describe_application(self);
}

void
p2pi_fresh_start_offer(p2pi_machine *self)
{
    unsigned flags = 0;

    if (has_plain_welcome(self))
        flags = P2PI_FLAG_OPENING | (is_fresh(self) ? P2PI_FLAG_FRESH : 0);
    const uint64_t usual = self->provider->problem != NULL ? BUILT_IN : POOLED;

    p2pi_handshake_offer(self->handshake, flags, self->fresh.has_start ? (uint64_t)self->fresh.digest : usual);
}

/*
 * A method that needs the constants does so at all nodes. If only this node's application has changed its state since
 * the hello, the others begin, and this node joins them.
 */
bool
p2pi_fresh_start_is_agreed(const p2pi_machine *self, const p2pi_numbers *own)
{
    const bool has_constants = own->values[P2PI_AGREED_UNKNOWN] != P2PI_L_UNKNOWN || own->values[P2PI_AGREED_MU] != 0;

    return p2pi_are_all_fresh(&self->node) && !has_constants && own->values[P2PI_AGREED_DIGEST] == self->fresh.digest;
}

bool
p2pi_fresh_start_keep(p2pi_machine *self, uint32_t sender, p2pi_node_message *message)
{
    const p2pi_node_state *node = &self->node;
    const p2pi_kind kind = message->header.kind;
    size_t kept = 0;

    if (node->phase != P2PI_OPENING || (kind != P2PI_DATA && kind != P2PI_CHECK))
        return false;
    if (message->from == P2PI_NOBODY || !node->sessions[message->from].is_fresh)
        return false;
    if (self->fresh.early == NULL)
        self->fresh.early =
            p2pi_arena_array(node->arena, EARLY_PER_NEIGHBOUR * node->near.degree, sizeof *self->fresh.early);
    for (size_t k = 0; k < self->fresh.early_count; k++)
        kept += self->fresh.early[k].sender == sender;
    const bool is_full = self->fresh.early_count == EARLY_PER_NEIGHBOUR * node->near.degree;

    if (self->fresh.early == NULL || is_full || (sender != P2PI_SENDER_UNKNOWN && kept == EARLY_PER_NEIGHBOUR))
        return false;
    self->fresh.early[self->fresh.early_count++] = (struct p2pi_early_message){ sender, message->packet };
    message->packet = NULL;
    return true;
}
