#include "core/node/provider/provider.h"

#include "core/problem/problems.h"

#define P2P_PROVIDER(name) extern const p2pi_provider_vt p2pi_provider_##name;
#include "providers.def"
#undef P2P_PROVIDER

/* ---- the problem of a program */

p2p_status
p2pi_provider_use(p2pi_provider *self, p2p_problem *problem)
{
    const p2pi_node_state *node = self->setup.node;

    self->problem = problem;
    *self->setup.dim = p2p_problem_dim(problem);
    if (p2p_problem_type(problem) != node->type)
        return p2p_fail(P2P_EINVAL, "node %u: the problem has %s vectors, the swarm's dtype is %s", node->rank,
                        p2p_dtype_name(p2p_problem_type(problem)), p2p_dtype_name(node->type));
    return p2pi_weights_find(&self->weights, node, problem);
}

static p2p_status
refuse_idle(const char *setting, const char *value)
{
    return p2p_fail(P2P_EINVAL, "%s=%.40s does nothing with the problem of a program: expected an own table", setting,
                    value);
}

p2p_status
p2pi_provider_use_given(p2pi_provider *self, const p2p_node_config *config)
{
    if (config->problem == NULL)
        return p2p_fail(P2P_ENOTSUP, "this library has no built-in problems: expected config.problem or config.own");
    if (self->setup.flips_labels)
        return p2p_fail(P2P_ENOTSUP, "%s: node %zu has no data with labels", self->setup.role->name, config->rank);
    if (config->limits != NULL)
        return refuse_idle("limits", config->limits);
    if (config->sent_log != NULL)
        return refuse_idle("sent_log", config->sent_log);
    return p2pi_provider_use(self, config->problem);
}

static void
report_weights(p2pi_provider *self)
{
    p2pi_weights_report(&self->weights, self->setup.node, self->problem);
}

static const p2pi_provider_vt program = { .open = p2pi_provider_use_given, .start = report_weights };

/* ---- all providers */

static const p2pi_provider_vt *const providers[] = {
#define P2P_PROVIDER(name) &p2pi_provider_##name,
#include "providers.def"
#undef P2P_PROVIDER
    &program
};

p2p_status
p2pi_provider_new(p2pi_provider **out, const p2p_node_config *config, p2pi_provider_setup setup)
{
    const bool has_callbacks = config->problem != NULL && !p2pi_problem_is_built_in(config->problem);
    p2pi_provider *self = p2pi_arena_take(setup.node->arena, sizeof *self);

    *out = self;
    if (self == NULL)
        return P2P_ENOMEM;
    *self =
        (p2pi_provider){ has_callbacks ? &program : providers[0], .setup = setup, .validation = config->validation };
    if (config->swarm->study != NULL)
        return p2p_fail(P2P_EINVAL, "the swarm has a study: expected p2p_study_node_new, or a site of the tool");
    return self->vt->open(self, config);
}

void
p2pi_provider_free(p2pi_provider *self)
{
    if (self != NULL && self->vt->free != NULL)
        self->vt->free(self);
}

p2p_status
p2pi_provider_guard(p2pi_provider *self, const p2p_node_config *config)
{
    return self->vt->guard != NULL ? self->vt->guard(self, config) : P2P_OK;
}

void
p2pi_provider_start(p2pi_provider *self)
{
    if (self->vt->start != NULL)
        self->vt->start(self);
}

p2p_status
p2pi_provider_advance(p2pi_provider *self, bool is_greeted)
{
    return self->vt->advance != NULL ? self->vt->advance(self, is_greeted) : P2P_OK;
}

p2pi_change
p2pi_provider_take(p2pi_provider *self, const p2pi_node_message *message)
{
    return self->vt->take != NULL ? self->vt->take(self, message) : P2PI_NO_CHANGE;
}

p2p_status
p2pi_provider_trained_point(p2pi_provider *self, p2p_vec x)
{
    if (self->vt->trained_point == NULL)
        return p2p_fail(P2P_EINVAL, "the problem predicts nothing: expected a built-in classifier or regression");
    return self->vt->trained_point(self, x);
}

void
p2pi_provider_check_fit(p2pi_provider *self, p2p_view x, const p2p_verdict *verdict)
{
    if (self->vt->check_fit != NULL)
        self->vt->check_fit(self, x, verdict);
}

void
p2pi_provider_end(p2pi_provider *self)
{
    if (self->vt->end != NULL)
        self->vt->end(self);
}

p2p_status
p2pi_provider_resume(p2pi_provider *self, const p2pi_checkpoints *checkpoints)
{
    return self->vt->resume != NULL ? self->vt->resume(self, checkpoints) : P2P_OK;
}

p2p_status
p2pi_provider_bind(p2pi_provider *self, p2pi_checkpoints *checkpoints)
{
    return self->vt->bind != NULL ? self->vt->bind(self, checkpoints) : P2P_OK;
}

void
p2pi_provider_list(p2pi_provider *self, p2pi_checkpoints *checkpoints, uint32_t round)
{
    if (self->vt->list != NULL)
        self->vt->list(self, checkpoints, round);
}
