/*
 * Lets the columns of a continuous swarm follow the levels and classes of its members. The pooled statistics never
 * change. A *version* of the columns is the pooled profile with the levels that the sites have added
 * (level_exchange.h). When these change, each node recodes its rows, begins a new session, and carries its saved model
 * over. Nodes with different versions ignore each other meanwhile, as in a partition, so nobody waits for anybody.
 */
#include "tables/data/recoded_rows.h"
#include "tables/model/model_point.h"
#include "tables/provider/table_provider.h"

/* The caller destroys both results, also after an error. */
static p2p_status
open_version(const p2pi_tables *self, const p2pi_column_version *version, p2p_data **rows, p2p_problem **problem)
{
    P2P_TRY(p2pi_data_recode(rows, self->provider->data, version->profile, self->growth.reference.s));
    return p2pi_loading_open_problem(self->node, *rows, problem);
}

/* The levels of two sites may suit the problem separately but not together. That must not end the other sites. */
static void
prepare_next(p2pi_tables *self)
{
    p2pi_column_version *next = &self->growth.next;
    p2p_problem *problem = NULL;
    p2p_data *rows = NULL;
    p2p_status st = p2pi_column_version_make(self, next, NULL);

    if (st == P2P_OK && next->digest != self->growth.used.digest)
        st = open_version(self, next, &rows, &problem);
    if (st != P2P_OK)
        p2pi_node_log(self->node, P2P_LOG_WARNING, "keeping the present levels and classes: %s", p2p_last_error());
    if (problem == NULL)
        p2pi_column_version_clear(next);
    p2p_problem_destroy(&problem);
    p2p_data_destroy(&rows);
}

bool
p2pi_column_growth_review(p2pi_provider *provider)
{
    p2pi_tables *self = provider->state;

    if (self->growth.exchange == NULL || provider->problem == NULL)
        return false;
    const uint64_t stamp = p2pi_level_exchange_stamp(self->growth.exchange);

    p2pi_level_exchange_send(self->growth.exchange);
    if (stamp != self->growth.stamp)
        prepare_next(self);
    self->growth.stamp = stamp;
    return self->growth.next.arena != NULL;
}

/* The data set keeps its address, which the application may hold. */
p2p_status
p2pi_column_growth_regrow(p2pi_provider *provider)
{
    p2pi_tables *self = provider->state;
    p2p_data *rows;

    if (self->growth.next.arena == NULL)
        return P2P_OK;
    P2P_TRY(p2pi_data_recode(&rows, provider->data, self->growth.next.profile, self->growth.reference.s));
    p2pi_loading_close_problem(self);
    const p2p_data old = *provider->data;

    *provider->data = *rows;
    *rows = old;
    p2p_data_destroy(&rows);
    p2pi_column_versions_advance(self);
    return p2pi_loading_make_problem(self);
}

p2p_status
p2pi_column_growth_carry(p2pi_provider *provider, p2p_view saved, p2p_vec x)
{
    p2pi_tables *self = provider->state;
    p2p_problem *problem = NULL;
    p2p_data *rows = NULL;
    p2p_status st = open_version(self, &self->growth.of_model, &rows, &problem);

    provider->must_carry = false;
    if (st == P2P_OK && saved.dim != p2p_problem_dim(problem))
        st = p2p_fail(P2P_EINVAL, "it has %zu parameters: expected %zu", saved.dim, p2p_problem_dim(problem));
    if (st == P2P_OK)
        st = p2pi_model_carry(problem, saved.data, provider->problem, x);
    p2p_problem_destroy(&problem);
    p2p_data_destroy(&rows);
    return st;
}

bool
p2pi_column_growth_differs(const p2pi_provider *provider, size_t i)
{
    const p2pi_tables *self = provider->state;

    return self->growth.exchange != NULL && p2pi_level_exchange_differs(self->growth.exchange, i);
}
