/* Suggests alternatives when a method is rejected. */
#include "core/swarm/advice.h"

#include "core/base/option_value.h"
#include "core/base/text.h"
#include "core/method/method_family.h"
#include "core/problem/evaluation.h"
#include "core/swarm/run_plan.h"
#include "core/swarm/spec_families.h"

#include <p2popt/internal/swarm_details.h>
#include <stdio.h>
#include <string.h>

/* Each trial allocates the vectors of a method. With long vectors, only the usual methods are tried. */
enum { NAMES_MAX = 3, LONG_VECTOR = 1 << 16 };

/* Tried after the recommended methods, since they accept further settings, such as a channel or changing edges. */
static const char *const baselines[] = { "dyna-cold", "dyna-cold-vi", "choco", "robust-gossip", "diloco", "local-sgd",
                                         "allreduce", "dgd",          "gd",    "extragradient" };

/* A change to the settings that is tried if no method accepts them as they are. `words` describes it to the user. */
typedef struct {
    const char *compressor; /* NULL: it stays */
    const char *options, *words;
} concession;

static const concession concessions[] = {
    { NULL, "", "" },
    { P2P_COMPRESSOR_AUTO, "", " without a compressor" },
    { NULL, ":step=1", " with the option step" },
};

typedef struct {
    const p2p_swarm *swarm;
    const p2p_method *refused;
    const p2p_problem *problem;
    p2pi_accepts_fn *accepts;
    void *user;
    const concession *concession;
    const p2p_method *found[NAMES_MAX];
    size_t count;
} advice_search;

/*
 * Some methods would start but are poor suggestions: averaging methods ignore the problem, methods for variational
 * inequalities minimise slowly, and others accept an aggregator that cannot protect them. Inexact and
 * parameter-server methods may exchange only updates, which are zero in a consensus problem. `second-order` is
 * tested here because the configuration enforces it, not the engine that `accepts` builds.
 */
static bool
is_useful(const advice_search *self, const p2p_method *method)
{
    const unsigned kind = p2p_problem_flags(self->problem);

    for (size_t i = 0; i < self->count; i++)
        if (self->found[i] == method)
            return false;
    if ((method->traits & P2P_METHOD_CONSENSUS) && !(kind & P2P_PROBLEM_CONSENSUS))
        return false;
    if ((kind & P2P_PROBLEM_CONSENSUS) && (p2pi_method_graph_need(method) == P2P_GRAPH_ROOT ||
                                           !(method->traits & (P2P_METHOD_CONSENSUS | P2P_METHOD_EXACT))))
        return false;
    if ((method->traits & (P2P_METHOD_VI | P2P_METHOD_ROBUST)) == P2P_METHOD_VI && !(kind & P2P_PROBLEM_VI))
        return false;
    if ((self->swarm->values.aggregator.traits & P2P_SPEC_ROBUST) && !(method->traits & P2P_METHOD_ROBUST))
        return false;
    if (self->swarm->values.is_first_order && (method->traits & P2P_METHOD_SECOND_ORDER))
        return false;
    return method != self->refused && p2pi_method_is_built_in(method);
}

/*
 * The default graph depends on the method, so a user who follows the advice may get another one, such as a ring
 * instead of a star. A suggestion must work on both. The present graph comes first, because it is already built.
 */
static bool
try_graphs(const advice_search *self, p2p_swarm *copy)
{
    if (!self->accepts(self->user, &copy->values, self->swarm->layout))
        return false;
    for (size_t rank = 0; rank < self->swarm->count; rank++)
        if (p2p_swarm_add(copy, p2p_swarm_endpoint(self->swarm, rank), NULL) != P2P_OK)
            return false;
    if (strcmp(copy->values.topology.s, self->swarm->values.topology.s) == 0)
        return true;
    return p2pi_swarm_layout(copy) == P2P_OK && self->accepts(self->user, &copy->values, copy->layout);
}

/* Add the method to the suggestions if a copy of the settings, with the current concession, is accepted with it. */
static void
try_method(advice_search *self, const p2p_method *method)
{
    const char *compressor = self->concession->compressor;
    p2p_swarm *copy;
    p2p_text spec;

    if (method == NULL || self->count == NAMES_MAX || !is_useful(self, method) ||
        p2p_swarm_copy_settings(&copy, self->swarm) != P2P_OK)
        return;
    snprintf(spec.s, sizeof spec.s, "%s%s", method->entry.name, self->concession->options);
    if (p2p_swarm_set(copy, "method", spec.s) == P2P_OK &&
        (compressor == NULL || p2p_swarm_set(copy, "compressor", compressor) == P2P_OK) && try_graphs(self, copy))
        self->found[self->count++] = method;
    p2p_swarm_destroy(&copy);
}

static void
try_name(advice_search *self, const char *name)
{
    const p2p_method *method;

    if (p2pi_families_method(name, &method) == P2P_OK)
        try_method(self, method);
}

/* Try the methods in order of distance from the refused one in the table, where related methods are adjacent. */
static void
try_nearest(advice_search *self)
{
    size_t at = 0;

    while (p2pi_method_table(at) != NULL && p2pi_method_table(at) != self->refused)
        at++;
    for (size_t distance = 1; distance <= at || p2pi_method_table(at + distance) != NULL; distance++) {
        try_method(self, p2pi_method_table(at + distance));
        try_method(self, distance <= at ? p2pi_method_table(at - distance) : NULL);
    }
}

/* Collect suggestions, reserving the last for a method related to the refused one. */
static void
find_methods(advice_search *self)
{
    const char *name;

    if (self->swarm->values.max_byzantine > 0) {
        try_name(self, p2pi_plan_default_method(P2PI_RUN_MAX_BYZANTINE, P2PI_ON_COMPLETE)->name);
        try_name(self, p2pi_plan_default_method(P2PI_RUN_MAX_BYZANTINE, 0)->name);
    }
    for (size_t i = 0; self->count < NAMES_MAX - 1 && (name = p2p_family_recommended(P2P_FAMILY_METHOD, i)); i++)
        try_name(self, name);
    for (size_t i = 0; self->count < NAMES_MAX - 1 && i < sizeof baselines / sizeof *baselines; i++)
        try_name(self, baselines[i]);
    if (p2p_problem_dim(self->problem) < LONG_VECTOR)
        try_nearest(self);
}

/* Unlike the other options of the refused method, prox changes the problem, so its loss must be mentioned. */
static bool
drops_prox(const advice_search *self)
{
    p2pi_prox prox;

    for (size_t i = 0; i < self->count; i++) {
        const p2p_option *options = self->found[i]->entry.options;

        if (options != NULL && p2pi_option_find(options, p2pi_span_of("prox")) != NULL)
            return false;
    }
    return self->count > 0 && p2pi_prox_of_method(&self->swarm->values.method, &prox) == P2P_OK &&
           !p2pi_prox_is_free(&prox);
}

/* Append to the last error the methods that would be accepted instead, under the first concession that yields any. */
void
p2pi_advise(const p2p_swarm *swarm, const p2p_method *refused, const p2p_problem *problem, p2pi_accepts_fn *accepts,
            void *user)
{
    advice_search self = {
        .swarm = swarm, .refused = refused, .problem = problem, .accepts = accepts, .user = user, .count = 0
    };
    char message[1024] = "";
    bool has_remedy;

    p2pi_text_append(message, sizeof message, "%s", p2p_last_error());
    has_remedy = strchr(message, ';') != NULL || strstr(message, ": expected ") != NULL;
    for (size_t i = 0; i < sizeof concessions / sizeof *concessions && self.count == 0; i++) {
        self.concession = &concessions[i];
        find_methods(&self);
    }
    if (self.count > 0)
        p2pi_text_append(message, sizeof message, "%s use method %s", has_remedy ? ", or" : ";",
                         self.found[0]->entry.name);
    for (size_t i = 1; i < self.count; i++)
        p2pi_text_append(message, sizeof message, "%s %s", i + 1 < self.count ? "," : " or",
                         self.found[i]->entry.name);
    p2p_fail(P2P_ENOTSUP, "%s%s%s", message, self.count > 0 ? self.concession->words : "",
             drops_prox(&self) ? " (which cannot apply the option prox)" : "");
}
