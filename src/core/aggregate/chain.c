/*
 * Parses and validates a chain of pre-aggregators followed by one aggregator (the "rule"), as in
 * "nnm|trimmed-mean:f=1" (chain.h). f is the number of attackers that a member tolerates, and its "rows" are its
 * input vectors.
 */
#include "core/aggregate/chain.h"

#include "core/aggregate/aggregator_family.h"
#include "core/base/fail.h"
#include "core/base/idle_options.h"
#include "core/base/option_value.h"
#include "core/base/spec.h"
#include "core/base/spec_reader.h"
#include "core/base/text.h"

#include <string.h>

static p2p_status
parse_member(p2pi_chain_member *member, p2pi_arena *arena, p2pi_span spec)
{
    p2pi_span name, options;
    size_t i;

    p2pi_spec_split(spec, &name, &options);
    P2P_TRY(p2pi_spec_find("aggregator", name, p2pi_aggregator_entry, &i));
    member->vt = p2pi_aggregator_table(i);
    if ((member->param = p2pi_arena_take(arena, member->vt->entry.param_size)) == NULL)
        return P2P_ENOMEM;
    P2P_TRY(p2pi_spec_parse("aggregator", &member->vt->entry, options, member->param));
    return p2pi_idle_options_check("aggregator", &member->vt->entry, member->param);
}

/* A member's option f, or `otherwise` if it has no such option. */
static int64_t
option_f(const p2pi_chain_member *member, int64_t otherwise)
{
    const p2p_option *f = p2pi_option_find(member->vt->entry.options, p2pi_span_of("f"));

    return f != NULL ? *(const int64_t *)((const char *)member->param + f->offset) : otherwise;
}

/* A pre-aggregator with f=auto inherits f from the final aggregator, or uses 1 if that has no such option. */
static void
settle_attackers(p2pi_chain *chain)
{
    for (size_t i = 0; i < chain->count; i++) {
        const int64_t f = option_f(&chain->member[i], 0);

        chain->member[i].f = (size_t)(f == P2P_AUTO_INT ? option_f(&chain->member[chain->count - 1], 1) : f);
    }
}

static p2p_status
check_order(const p2pi_chain *chain, const char *spec)
{
    for (size_t i = 0; i < chain->count; i++) {
        bool last = i + 1 == chain->count, is_rule = chain->member[i].vt->mix == NULL;

        if (last && !is_rule)
            return p2p_fail(P2P_EPARSE,
                            "aggregator \"%s\": %s is a pre-aggregator, so an aggregator must follow it: write "
                            "%s|AGGREGATOR, as in %s|median",
                            spec, chain->member[i].vt->entry.name, chain->member[i].vt->entry.name,
                            chain->member[i].vt->entry.name);
        if (!last && is_rule)
            return p2p_fail(P2P_EPARSE,
                            "aggregator \"%s\": %s must come last; only the pre-aggregators nnm, bucketing, clip and "
                            "arc can precede another aggregator",
                            spec, chain->member[i].vt->entry.name);
    }
    return P2P_OK;
}

p2p_status
p2pi_chain_parse(p2pi_chain *chain, p2pi_arena *arena, const char *spec)
{
    p2pi_span rest = p2pi_span_of(spec), piece;
    char text[P2PI_CHAIN_TEXT];

    chain->count = 0;
    chain->spec[0] = '\0';
    while (p2pi_span_next(&rest, '|', &piece)) {
        p2pi_chain_member *member = &chain->member[chain->count];

        if (chain->count == P2PI_CHAIN_MAX)
            return p2p_fail(P2P_EPARSE, "aggregator \"%s\": more than %d aggregators in the chain", spec,
                            P2PI_CHAIN_MAX);
        P2P_TRY(parse_member(member, arena, piece));
        p2pi_spec_format(&member->vt->entry, member->param, text, sizeof text);
        p2pi_text_append(chain->spec, sizeof chain->spec, "%s%s", chain->count++ ? "|" : "", text);
    }
    settle_attackers(chain);
    return check_order(chain, spec);
}

p2p_status
p2pi_aggregator_parse(const char *text, p2p_spec *out)
{
    p2pi_arena *arena;
    p2pi_chain chain;
    p2p_status st = p2pi_arena_new(&arena);

    if (st == P2P_OK)
        st = p2pi_chain_parse(&chain, arena, text);
    if (st == P2P_OK)
        st = p2pi_spec_fill(out, chain.spec, &chain.member[chain.count - 1].vt->entry,
                            chain.member[0].vt->traits & P2PI_RULE_TRUSTS ? 0 : P2P_SPEC_ROBUST);
    p2pi_arena_destroy(&arena);
    return st;
}

/*
 * The largest f in the chain. The rule's f defaults to a third of the neighbours (at least 1), or to 0 if it trusts
 * its inputs.
 */
p2p_status
p2pi_aggregator_tolerance(const char *spec, size_t neighbours, size_t *count)
{
    p2pi_arena *arena;
    p2pi_chain chain;
    p2p_status st = p2pi_arena_new(&arena);

    *count = 0;
    if (st == P2P_OK)
        st = p2pi_chain_parse(&chain, arena, spec);
    if (st == P2P_OK) {
        const p2pi_chain_member *rule = &chain.member[chain.count - 1];
        const int64_t third = neighbours > 3 ? (int64_t)neighbours / 3 : 1;

        *count = (size_t)option_f(rule, rule->vt->traits & P2PI_RULE_TRUSTS ? 0 : third);
        for (size_t i = 0; i < chain.count; i++)
            if (chain.member[i].f > *count)
                *count = chain.member[i].f;
    }
    p2pi_arena_destroy(&arena);
    return st;
}

/* Finds the fewest vectors, including the local one, that the chain accepts, or limit + 1 if it needs more. */
p2p_status
p2pi_aggregator_minimum(const char *spec, size_t limit, size_t *count)
{
    p2pi_arena *arena;
    p2pi_chain chain;
    p2p_status st = p2pi_arena_new(&arena);

    *count = 2;
    if (st == P2P_OK)
        st = p2pi_chain_parse(&chain, arena, spec);
    if (st == P2P_OK)
        while (*count <= limit && p2pi_chain_check(&chain, P2P_ENOTSUP, *count, true, 0) != P2P_OK)
            ++*count;
    p2pi_arena_destroy(&arena);
    return st;
}

p2p_status
p2pi_aggregator_trusts_own(const char *spec, bool *trusts)
{
    p2pi_arena *arena;
    p2pi_chain chain;
    p2p_status st = p2pi_arena_new(&arena);
    unsigned traits = 0;

    if (st == P2P_OK)
        st = p2pi_chain_parse(&chain, arena, spec);
    for (size_t i = 0; st == P2P_OK && i < chain.count && !(traits & P2PI_RULE_MIXES_OWN); i++)
        traits |= chain.member[i].vt->traits;
    *trusts = (traits & P2PI_RULE_ANCHORED) != 0;
    p2pi_arena_destroy(&arena);
    return st;
}

static bool
rule_has_trait(const char *spec, unsigned trait)
{
    const char *bar = strrchr(spec, '|');
    p2pi_span name, options;
    size_t i;

    p2pi_spec_split(p2pi_span_of(bar != NULL ? bar + 1 : spec), &name, &options);
    return p2pi_spec_find("aggregator", name, p2pi_aggregator_entry, &i) == P2P_OK &&
           (p2pi_aggregator_table(i)->traits & trait);
}

bool
p2pi_aggregator_is_for_gradients(const char *spec)
{
    return rule_has_trait(spec, P2PI_RULE_GRADIENTS);
}

bool
p2pi_aggregator_is_weighted(const char *spec)
{
    return rule_has_trait(spec, P2PI_RULE_WEIGHTED);
}

/* Each vector that was refused as invalid counts as one of the f attackers, so fewer remain to be tolerated. */
size_t
p2pi_chain_attackers(const p2pi_chain_member *member, size_t refused)
{
    return member->f > refused ? member->f - refused : 0;
}

size_t
p2pi_chain_outputs(const p2pi_chain_member *member, size_t rows)
{
    return member->vt->outputs != NULL ? member->vt->outputs(member->param, rows) : rows;
}

static p2p_status
check_member(const p2pi_chain *chain, const p2pi_chain_member *member, p2p_status status, size_t rows, bool own,
             size_t f)
{
    const p2pi_aggregator_vt *vt = member->vt;
    bool neighbours = own && (vt->traits & P2PI_RULE_NEIGHBOURS);
    size_t have = rows - (size_t)neighbours, need = vt->vectors_per_attacker * f + vt->least;

    if (!own && (vt->traits & P2PI_RULE_OWN))
        return p2p_fail(status, "aggregator \"%s\": %s needs the node's own vector, and there is none", chain->spec,
                        vt->entry.name);
    const char *noun = neighbours ? "neighbour" : "vector";
    if (have < need)
        return p2p_fail(
            status, "aggregator \"%s\": got %zu %s%s%s, but %s with f=%zu needs at least %zu (breakdown point %s)",
            chain->spec, have, noun, have == 1 ? "" : "s", own && !neighbours ? " including the local one" : "",
            vt->entry.name, f, need, vt->breakdown);
    if (vt->check != NULL && !vt->check(rows, f))
        return p2pi_fail_context(status, "aggregator \"%s\"", chain->spec);
    return P2P_OK;
}

p2p_status
p2pi_chain_check(const p2pi_chain *chain, p2p_status status, size_t rows, bool own, size_t refused)
{
    for (size_t i = 0; i < chain->count; i++) {
        const p2pi_chain_member *member = &chain->member[i];

        P2P_TRY(check_member(chain, member, status, rows, own, p2pi_chain_attackers(member, refused)));
        rows = p2pi_chain_outputs(member, rows);
        own = own && !(member->vt->traits & P2PI_RULE_MIXES_OWN);
    }
    return P2P_OK;
}
