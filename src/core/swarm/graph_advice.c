#include "core/swarm/graph_advice.h"

#include "core/base/span.h"
#include "core/base/text.h"
#include "core/swarm/run_plan.h"
#include "core/swarm/spec_families.h"

#include <p2popt/unstable/topology_details.h>
#include <string.h>

#define SAY(advice, ...) p2pi_text_append((advice)->text, sizeof(advice)->text, __VA_ARGS__)

/* ---- the undirected static graph */

/* With redraw=yes, erdos-renyi may use any edge. Without options, so may matchings. */
static const char *const static_forms[][2] = {
    { "directed-ring", "ring" },   { "directed-exponential", "exponential" },
    { "one-peer", "exponential" }, { "erdos-renyi", "complete" },
    { "matchings", "complete" },
};

/* Returns the spec of the undirected static graph, or an empty span if it has none, like the union of periodic. */
static p2pi_span
static_form(const p2p_topology *graph)
{
    const char *spec = p2p_topology_spec(graph), *last_option = strrchr(spec, ',');
    const p2pi_span name = { spec, strcspn(spec, ":") };

    if (p2pi_span_is(name, "matchings") && spec[name.len] == ':')
        return p2pi_span_unwrap(p2pi_span_of(spec + name.len + 1));
    for (size_t i = 0; i < sizeof static_forms / sizeof *static_forms; i++)
        if (p2pi_span_is(name, static_forms[i][0]))
            return p2pi_span_of(static_forms[i][1]);
    if (last_option != NULL && strcmp(last_option, ",directed=1") == 0)
        return (p2pi_span){ spec, (size_t)(last_option - spec) };
    return p2pi_span_of("");
}

/* The user should be able to paste the spec into a shell. */
static void
say_spec(p2pi_graph_advice *self, p2pi_span spec)
{
    const char *quote = strcspn(spec.at, " ()&;") < spec.len ? "'" : "";

    SAY(self, "%s%.*s%s", quote, (int)spec.len, spec.at, quote);
}

static void
say_static_graph(p2pi_graph_advice *self, const p2p_topology *graph)
{
    const p2pi_span spec = static_form(graph);

    SAY(self, "`topology` ");
    say_spec(self, spec.len > 0 ? spec : p2pi_span_of("file:static.edges"));
    SAY(self, " (the undirected static graph with the same connections");
    if (spec.len == 0) {
        SAY(self, "; create it with: p2popt topology make ");
        say_spec(self, p2pi_span_of(p2p_topology_spec(graph)));
        SAY(self, " >static.edges");
    }
    SAY(self, ")");
}

/* ---- the methods */

static bool
find_method(unsigned facts, unsigned requirements, p2p_spec *out)
{
    const char *name = p2pi_plan_default_method(facts, requirements)->name;

    return name != NULL && p2p_spec_parse("method", name, out) == P2P_OK;
}

/* Push-sum finds an average exactly, although it only approximates a minimum. */
static bool
is_exact(const p2p_spec *method, unsigned facts, unsigned requirements)
{
    const unsigned inexact = P2PI_RUN_NOISY | P2PI_RUN_NONCONVEX | P2PI_RUN_ROBUST | P2PI_RUN_ATTACKED;

    if ((facts & inexact) || (requirements & P2PI_ON_CHANNEL))
        return false;
    return (facts & P2PI_RUN_AVERAGE) || (p2pi_method_row(method)->traits & P2P_METHOD_EXACT);
}

static bool
accepts_problem(const p2p_spec *method, unsigned facts)
{
    const unsigned needed =
        (facts & P2PI_RUN_GAME ? P2P_METHOD_GAMES : 0u) | (facts & P2PI_RUN_PROX ? P2P_METHOD_PROX : 0u);

    return (p2pi_method_row(method)->traits & needed) == needed;
}

static bool
is_exact_on_static_graph(unsigned facts, unsigned requirements)
{
    p2p_spec method;

    requirements &= ~(unsigned)(P2PI_ON_CHANGING | P2PI_ON_PUSH);
    return find_method(facts, requirements, &method) && is_exact(&method, facts, requirements);
}

p2pi_graph_advice
p2pi_graph_advice_of(const p2p_swarm *swarm, const p2p_topology *graph, unsigned facts)
{
    const unsigned traits = p2p_topology_traits(graph);
    p2pi_graph_advice self = { .loses_exactness = false };
    p2p_spec method;

    if (traits == 0 || p2p_topology_size(graph) == 1)
        return self;
    const unsigned requirements = p2pi_requirements_of(swarm, graph);
    if (!find_method(facts, requirements, &method))
        return self;
    self.loses_exactness = !is_exact(&method, facts, requirements) && is_exact_on_static_graph(facts, requirements);
    SAY(&self, "topology %s is %s, ", p2p_topology_spec(graph),
        traits & P2P_TOPOLOGY_VARIES ? "time-varying" : "directed");
    if (!self.loses_exactness) {
        SAY(&self, "which slows down the run: it usually converges faster with ");
        say_static_graph(&self, graph);
        return self;
    }
    const bool can_run = accepts_problem(&method, facts);
    SAY(&self, "so %s: for an exact result, use ",
        can_run ? "the result would only be approximate" : "no method can solve this problem");
    say_static_graph(&self, graph);
    if (can_run) /* none of the approximate methods for these graphs compresses its messages */
        SAY(&self, "; to keep this graph, request `method` %s%s", method.s,
            requirements & P2PI_ON_LOSSY ? " `compressor` identity" : "");
    return self;
}
