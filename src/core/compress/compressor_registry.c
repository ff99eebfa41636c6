/* The compressor registry: the entries of compressors.def, followed by those that the application has registered. */
#include "core/compress/compressor_registry.h"

#include "core/base/catalogue.h"
#include "core/compress/custom_compressor.h"

#include <string.h>

#define P2P_COMPRESSOR_ALIAS(name, stands_for)
#define P2P_COMPRESSOR(name) extern const p2pi_compressor_vt p2pi_compressor_##name;
#include "compressors.def"
#undef P2P_COMPRESSOR

static const p2pi_compressor_vt *const members[] = {
#define P2P_COMPRESSOR(name) &p2pi_compressor_##name,
#include "compressors.def"
#undef P2P_COMPRESSOR
#undef P2P_COMPRESSOR_ALIAS
};

static const struct {
    const char *name, *stands_for;
} aliases[] = {
#define P2P_COMPRESSOR(name)
#define P2P_COMPRESSOR_ALIAS(name, stands_for) { name, stands_for },
#include "compressors.def"
};

enum { BUILT_IN = sizeof members / sizeof *members, REGISTERED_MAX = 32 };

static p2pi_custom_compressor registered[REGISTERED_MAX];
static size_t registered_count;

const p2pi_compressor_vt *
p2pi_compressor_member(size_t i)
{
    if (i < BUILT_IN)
        return members[i];
    return i - BUILT_IN < registered_count ? &registered[i - BUILT_IN].member : NULL;
}

const p2p_component_info *
p2pi_compressor_entry(size_t i)
{
    const p2pi_compressor_vt *member = p2pi_compressor_member(i);

    return member != NULL ? &member->entry : NULL;
}

const p2pi_compressor_vt *
p2pi_compressor_named(p2pi_span name)
{
    const p2pi_compressor_vt *member;

    for (size_t i = 0; (member = p2pi_compressor_member(i)) != NULL; i++)
        if (p2pi_span_is(name, member->entry.name))
            return member;
    return NULL;
}

const char *
p2pi_compressor_alias(p2pi_span name)
{
    for (size_t i = 0; i < sizeof aliases / sizeof *aliases; i++)
        if (p2pi_span_is(name, aliases[i].name))
            return aliases[i].stands_for;
    return NULL;
}

p2p_status
p2p_compressor_register(const p2p_compressor_definition *table)
{
    p2pi_custom_compressor own;
    const char *name;

    P2P_TRY(p2pi_custom_compressor_of(table, &own));
    name = own.member.entry.name;
    if (p2pi_compressor_named(p2pi_span_of(name)) != NULL || p2pi_compressor_alias(p2pi_span_of(name)) != NULL ||
        strcmp(name, "auto") == 0)
        return p2p_fail(P2P_EINVAL, "compressor vtable \"%s\": the name is taken", name);
    if (registered_count == REGISTERED_MAX)
        return p2p_fail(P2P_ENOSPC, "compressor vtable \"%s\": %d compressors are already registered", name,
                        REGISTERED_MAX);
    registered[registered_count++] = own;
    return P2P_OK;
}
