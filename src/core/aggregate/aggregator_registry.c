/* The aggregator registry: the entries of aggregators.def, followed by those that the application has registered. */
#include "core/aggregate/aggregator_family.h"
#include "core/aggregate/rule.h"
#include "core/base/catalogue.h"
#include "core/base/fail.h"
#include "core/base/sized.h"

#include <string.h>

#define P2P_AGGREGATOR(member) extern const p2pi_aggregator_vt p2pi_aggregator_##member;
#include "aggregators.def"
#undef P2P_AGGREGATOR

static const p2pi_aggregator_vt *const built_in[] = {
#define P2P_AGGREGATOR(member) &p2pi_aggregator_##member,
#include "aggregators.def"
#undef P2P_AGGREGATOR
};

enum { BUILT_IN = sizeof built_in / sizeof built_in[0], REGISTERED_MAX = 32 };

static p2pi_aggregator_vt registered[REGISTERED_MAX];
static p2p_aggregator_definition copies[REGISTERED_MAX];
static size_t registered_count;

const p2pi_aggregator_vt *
p2pi_aggregator_table(size_t i)
{
    if (i < BUILT_IN)
        return built_in[i];
    return i - BUILT_IN < registered_count ? &registered[i - BUILT_IN] : NULL;
}

const p2p_component_info *
p2pi_aggregator_entry(size_t i)
{
    const p2pi_aggregator_vt *table = p2pi_aggregator_table(i);

    return table == NULL ? NULL : &table->entry;
}

p2p_status
p2p_aggregator_register(const p2p_aggregator_definition *given)
{
    const p2p_component_info *known;
    p2p_aggregator_definition table;

    P2P_TRY(p2pi_sized_read("aggregator vtable", given, P2PI_SIZE_WITH(p2p_aggregator_definition, apply), &table,
                            sizeof table));
    const bool is_described = table.entry.name != NULL && table.entry.help != NULL;
    if (!is_described || table.breakdown == NULL || table.apply == NULL)
        return p2p_fail(P2P_EINVAL, "aggregator vtable \"%s\": name, help, breakdown and apply are required",
                        table.entry.name ? table.entry.name : "");
    for (size_t i = 0; (known = p2pi_aggregator_entry(i)) != NULL; i++)
        if (strcmp(known->name, table.entry.name) == 0)
            return p2p_fail(P2P_EINVAL, "aggregator vtable \"%s\": the name is taken", table.entry.name);
    if (registered_count == REGISTERED_MAX)
        return p2p_fail(P2P_ENOSPC, "aggregator vtable \"%s\": %d aggregators are already registered",
                        table.entry.name, REGISTERED_MAX);
    copies[registered_count] = table;
    registered[registered_count] = (p2pi_aggregator_vt){
        .entry = table.entry,
        .traits = P2PI_RULE_MEMORY | P2PI_RULE_WEIGHTED,
        .vectors_per_attacker = table.vectors_per_attacker,
        .least = table.extra_vectors,
        .breakdown = table.breakdown,
        .registered = &copies[registered_count],
    };
    registered_count++;
    return P2P_OK;
}

/*
 * A custom aggregator returns no status. It signals failure with a non-finite result, and may pass the reason to
 * p2p_fail.
 */
static p2p_status
call_rule(const p2p_aggregator_definition *rule, const void *param, const p2p_aggregator_input *in, p2p_vec z)
{
    rule->apply(param, in, z);
    return p2p_vec_first_nonfinite(p2p_view_of(z)) == z.dim ? P2P_OK : P2P_EUSER;
}

p2p_status
p2pi_registered_apply(const p2p_aggregator_definition *rule, const p2pi_rule_input *rows, p2pi_scratch *scratch,
                      p2p_vec z)
{
    const p2p_aggregator_input in = {
        .size = sizeof in,
        .count = rows->count,
        .vectors = scratch->view,
        .weights = rows->weight,
        .own = rows->own,
        .attackers = rows->attackers,
        .seed = rows->seed,
        .round = rows->round,
        .work = scratch->work,
    };

    for (size_t i = 0; i < rows->count; i++)
        scratch->view[i] = (p2p_view){ rows->row[i], rows->dim, rows->type };
    if (P2PI_CALLBACK(call_rule(rule, rows->param, &in, scratch->memory)) != P2P_OK) {
        p2p_vec_zero(scratch->memory);
        return p2pi_fail_context(P2P_EUSER, "aggregator \"%s\" produced a result that is not finite",
                                 rule->entry.name);
    }
    p2p_vec_copy(z, p2p_view_of(scratch->memory));
    return P2P_OK;
}
