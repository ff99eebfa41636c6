/*
 * The versions of the columns that a site of a continuous swarm holds (column_growth.c): the one that its session
 * uses, that of its saved model, and the one for its next session.
 */
#include "core/base/fail.h"
#include "core/swarm/run_plan.h"
#include "tables/data/added_levels.h"
#include "tables/data/profile_sum.h"
#include "tables/provider/table_provider.h"

#include <stdlib.h>

void
p2pi_column_version_clear(p2pi_column_version *self)
{
    p2pi_arena_destroy(&self->arena);
    *self = (p2pi_column_version){ 0 };
}

void
p2pi_column_versions_free(p2pi_tables *self)
{
    p2pi_level_exchange_free(self->growth.exchange);
    p2pi_column_version_clear(&self->growth.used);
    p2pi_column_version_clear(&self->growth.of_model);
    p2pi_column_version_clear(&self->growth.next);
}

p2p_status
p2pi_column_version_make(const p2pi_tables *self, p2pi_column_version *out, const p2pi_span *list)
{
    p2pi_column_version_clear(out);
    P2P_TRY(p2pi_arena_new(&out->arena));
    if ((out->profile = p2pi_arena_take(out->arena, sizeof *out->profile)) == NULL)
        return P2P_ENOMEM;
    if (list != NULL)
        out->list = *list;
    else
        P2P_TRY(p2pi_level_exchange_lists(self->growth.exchange, out->arena, &out->list));
    return p2pi_added_levels_apply(out->profile, &out->digest, p2pi_column_statistics_result(self->column_statistics),
                                   out->list, out->arena);
}

void
p2pi_column_versions_advance(p2pi_tables *self)
{
    self->provider->must_carry =
        self->node->has_saved_startup && self->growth.next.digest != self->growth.used.digest;
    p2pi_column_version_clear(&self->growth.of_model);
    self->growth.of_model = self->growth.used;
    self->growth.used = self->growth.next;
    self->growth.next = (p2pi_column_version){ 0 };
}

/* Only a swarm with saved state can begin a new session. In any other, a new level remains an error. */
static p2p_status
declare_levels(p2pi_tables *self, bool *has_changed)
{
    const p2pi_profile *pooled = p2pi_column_statistics_result(self->column_statistics), *own = &self->scan->profile;
    uint8_t *bytes = malloc(P2PI_COLUMN_STATISTICS_BYTES);

    if (bytes == NULL)
        return p2pi_fail_memory("columns", P2PI_COLUMN_STATISTICS_BYTES);
    p2pi_writer w = p2pi_writer_of(bytes, P2PI_COLUMN_STATISTICS_BYTES);

    if (p2pi_plan_expects_state(self->node->values, NULL, 0) && p2pi_profile_compare(pooled, "", own, "") == P2P_OK)
        p2pi_added_levels_write(&w, pooled, own);
    const p2pi_span list = { (const char *)bytes, (size_t)(w.at - bytes) };
    const p2p_status st = p2pi_level_exchange_declare(self->growth.exchange, list, has_changed);

    free(bytes);
    return st;
}

/* A site whose own levels are unchanged starts with its saved version, which is known to suit the problem. */
p2p_status
p2pi_column_versions_begin(p2pi_tables *self, const p2pi_profile **columns)
{
    bool has_changed;

    *columns = p2pi_column_statistics_result(self->column_statistics);
    if (self->growth.exchange == NULL)
        return P2P_OK;
    self->growth.reference = self->scan->origin.input.param.reference;
    P2P_TRY(p2pi_column_version_make(self, &self->growth.used, &self->notes.levels));
    P2P_TRY(declare_levels(self, &has_changed));
    if (has_changed || self->notes.earlier == NULL) {
        P2P_TRY(p2pi_column_version_make(self, &self->growth.next, NULL));
        p2pi_column_versions_advance(self);
    }
    *columns = self->growth.used.profile;
    return P2P_OK;
}
