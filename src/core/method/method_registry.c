/* The table of methods: the built-in ones, followed by those that the application registers. */
#include "core/base/catalogue.h"
#include "core/base/sized.h"
#include "core/method/method_family.h"

#include <p2popt/internal/listing.h>
#include <string.h>

#define P2P_METHOD(name, graph, evidence) extern const p2p_method p2pi_method_##name;
#include "methods.def"
#undef P2P_METHOD

static const p2p_method *const built_in[] = {
#define P2P_METHOD(name, graph, evidence) &p2pi_method_##name,
#include "methods.def"
#undef P2P_METHOD
};

enum { BUILT_IN = sizeof built_in / sizeof built_in[0], REGISTERED_MAX = 32 };

static p2p_method registered[REGISTERED_MAX];
static size_t registered_count;

const p2p_method *
p2pi_method_table(size_t i)
{
    if (i < BUILT_IN)
        return built_in[i];
    return i - BUILT_IN < registered_count ? &registered[i - BUILT_IN] : NULL;
}

const p2p_component_info *
p2pi_method_entry(size_t i)
{
    return p2pi_method_table(i) != NULL ? &p2pi_method_table(i)->entry : NULL;
}

bool
p2pi_method_is_built_in(const p2p_method *table)
{
    for (size_t i = 0; i < BUILT_IN; i++)
        if (built_in[i] == table)
            return true;
    return false;
}

p2p_graph_requirement
p2pi_method_graph_need(const p2p_method *table)
{
    static const p2p_graph_requirement needs[] = {
#define P2P_METHOD(name, graph, evidence) P2P_GRAPH_##graph,
#include "methods.def"
#undef P2P_METHOD
    };

    for (size_t i = 0; i < BUILT_IN; i++)
        if (built_in[i] == table)
            return needs[i];
    return table->graph;
}

/* The labels of methods.def. A repository must belong to an author of the paper. */
#define RUN(repository) ("checked against the code of its authors, which we have run: github.com/" repository)
#define READ(repository) ("checked against the code of its authors, which we have only read: github.com/" repository)
#define EQUATIONS "checked against its published equations"
#define RECONSTRUCTION "a reconstruction from the abstract"
#define OWN P2P_OWN_DESIGN

const char *
p2p_method_evidence(const p2p_component_info *entry)
{
    static const char *const labels[] = {
#define P2P_METHOD(name, graph, evidence) evidence,
#include "methods.def"
#undef P2P_METHOD
    };

    for (size_t i = 0; i < BUILT_IN; i++)
        if (&built_in[i]->entry == entry)
            return labels[i];
    return NULL;
}

/* ---- custom methods */

static p2p_status
check_table(const p2p_method *table)
{
    const char *name = table->entry.name;
    const bool has_code = table->start != NULL && table->stages != NULL && table->stage_count != 0;

    if (name == NULL || table->entry.help == NULL || !has_code)
        return p2p_fail(P2P_EINVAL, "method vtable \"%s\": name, help, start and stages are required",
                        name ? name : "");
    if (table->entry.param_size < sizeof(p2p_method_options))
        return p2p_fail(P2P_EINVAL,
                        "method vtable \"%s\": entry.param_size %zu is less than sizeof(p2p_method_options) = %zu",
                        name, table->entry.param_size, sizeof(p2p_method_options));
    if ((unsigned)table->graph > P2P_GRAPH_PAIRS)
        return p2p_fail(P2P_EINVAL, "method vtable \"%s\": graph %d: expected a P2P_GRAPH_* constant", name,
                        (int)table->graph);
    if (table->instance_size < table->entry.param_size)
        return p2p_fail(P2P_EINVAL, "method vtable \"%s\": instance_size %zu is less than entry.param_size %zu", name,
                        table->instance_size, table->entry.param_size);
    return P2P_OK;
}

p2p_status
p2p_method_register(const p2p_method *given)
{
    p2p_method copy, *table = &copy;
    const p2p_component_info *known;

    P2P_TRY(p2pi_sized_read("method vtable", given, P2PI_SIZE_WITH(p2p_method, conclude), &copy, sizeof copy));
    P2P_TRY(check_table(table));
    for (size_t i = 0; (known = p2pi_method_entry(i)) != NULL; i++)
        if (strcmp(known->name, table->entry.name) == 0)
            return p2p_fail(P2P_EINVAL, "method vtable \"%s\": the name is taken", table->entry.name);
    if (registered_count == REGISTERED_MAX)
        return p2p_fail(P2P_ENOSPC, "method vtable \"%s\": %d methods are already registered", table->entry.name,
                        REGISTERED_MAX);
    registered[registered_count++] = copy;
    return P2P_OK;
}
