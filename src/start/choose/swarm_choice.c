/* The automatic choice: it sets the keys of the best candidate, its timeouts and its end, and explains them. */
#include "core/base/host.h"
#include "core/base/sized.h"
#include "core/base/text.h"
#include "core/swarm/round_limit.h"
#include "core/swarm/run_plan.h"
#include "start/choose/ranking.h"
#include "start/choose/tolerant_choice.h"

#include <math.h>
#include <p2popt/unstable/choice.h>
#include <p2popt/unstable/units.h>
#include <stdio.h>

enum { REPORTS = 100, REPORT_EVERY_MAX = 100, DAY = 86400 };

typedef struct {
    p2pi_situation situation;
    p2p_swarm *swarm;
    p2pi_estimate best[2];
    p2p_status status; /* the first error of a key */
} decision;

#define EXPLAIN(self, ...)                                                                                           \
    p2pi_text_append((self)->situation.choice.reason, sizeof(self)->situation.choice.reason, __VA_ARGS__)

static bool
has(const decision *self, unsigned flags)
{
    return (self->situation.flags & flags) != 0;
}

static bool
is_given(const decision *self, const char *key)
{
    return p2pi_situation_is_given(&self->situation, key);
}

static double
seconds_of(const p2p_swarm *swarm, const char *key)
{
    double seconds = 0;

    p2p_quantity_parse(P2P_TIME, key, p2p_swarm_get(swarm, key), &seconds);
    return seconds;
}

/* ---- the keys */

static void
set(decision *self, const char *key, const char *value)
{
    if (self->status != P2P_OK || *value == '\0' || is_given(self, key))
        return;
    self->status = p2p_swarm_set(self->swarm, key, value);
    EXPLAIN(self, "%s`%s` %s", self->situation.choice.reason[0] != '\0' ? " " : "", key, value);
}

static void
set_number(decision *self, const char *key, double value)
{
    char text[32];

    snprintf(text, sizeof text, "%.0f", ceil(value));
    set(self, key, text);
}

static void
raise_timeout(decision *self, const char *key, double seconds)
{
    if (seconds > seconds_of(self->swarm, key))
        set_number(self, key, fmin(seconds, DAY));
}

/* A neighbour may be one hop behind, and the links are only an estimate. */
static void
set_timeouts(decision *self)
{
    const double seconds = 4 * self->best->cost.dense_hop;

    raise_timeout(self, "round-timeout", seconds);
    raise_timeout(self, "round-timeout-most", 2 * seconds);
    raise_timeout(self, "connect-timeout", 2 * seconds);
}

/* Noise, a robust aggregator and the inexact methods have an error floor. */
static bool
is_exact(const decision *self)
{
    const unsigned inexact = P2PI_IF_NOISE | P2PI_IF_NETWORK | P2PI_IF_CHANNEL | P2PI_IF_ROBUST | P2PI_IF_PUSH;

    return !has(self, inexact) && !(has(self, P2PI_IF_CHANGING) && has(self, P2PI_IF_PROX));
}

static bool
trains(const decision *self)
{
    return self->best->candidate->law == P2PI_LAW_TRAINING;
}

/* The nodes end an exact method themselves. With local steps, ten times the estimate may be less than the usual rounds. */
static void
set_end(decision *self)
{
    const double rounds = (trains(self) ? 1 : 10) * self->best->cost.rounds;
    const double unit = pow(10, floor(log10(rounds))), limit = unit * ceil(rounds / unit);

    if (is_given(self, "rounds") || has(self, P2PI_IF_PROGRAM))
        return;
    if (is_exact(self))
        set_number(self, "report-every", fmin(self->best->cost.rounds / REPORTS, REPORT_EVERY_MAX));
    else if (self->best->candidate->local_steps > 1 && limit < P2PI_USUAL_ROUNDS)
        set_number(self, "rounds", limit);
}

static void
set_keys(decision *self)
{
    p2p_text method = { "" };

    p2pi_text_append(method.s, sizeof method.s, "%s", self->best->candidate->method);
    if (self->best->local_steps != self->best->candidate->local_steps)
        p2pi_text_append(method.s, sizeof method.s, ":local=%.0f", self->best->local_steps);
    set(self, "method", method.s);
    set(self, "topology", self->best->topology);
    set(self, "compressor", self->best->compressor);
    if (has(self, P2PI_IF_NETWORK))
        set_number(self, "batch", P2PI_NETWORK_BATCH);
    set_timeouts(self);
    set_end(self);
}

/* ---- the reason */

static void
explain_inputs(decision *self)
{
    const p2pi_situation *is = &self->situation;
    const double rate = fmin(is->links.line, is->links.bandwidth);

    EXPLAIN(self, "\n  estimates for ");
    if (!trains(self))
        EXPLAIN(self, "an error of %g, ", P2PI_ESTIMATED_ERROR);
    EXPLAIN(self, "%.0f parameters%s", is->dim, is->assumed.dim ? " (assumed)" : "");
    if (!has(self, P2PI_IF_AVERAGE) && !trains(self))
        EXPLAIN(self, ", L/mu = %.0f%s", is->condition, is->assumed.condition ? " (assumed)" : "");
    EXPLAIN(self, ", links of %s and %s%s:", isinf(rate) ? "any rate" : p2p_quantity_format(P2P_RATE, rate).s,
            p2p_quantity_format(P2P_TIME, is->links.latency).s,
            is->assumed.links ? " (assumed, see `latency` and `bandwidth`)" : "");
}

static void
explain_estimate(decision *self, const p2pi_estimate *e)
{
    EXPLAIN(self, "\n  %s", e->candidate->method);
    if (*e->compressor != '\0')
        EXPLAIN(self, ", %.30s", e->compressor);
    if (*e->topology != '\0')
        EXPLAIN(self, ", %s", e->topology);
    if (e->cost.is_guess)
        EXPLAIN(self, ": %s in each round", p2p_quantity_format(P2P_SIZE, e->cost.bytes / e->cost.rounds).s);
    else
        EXPLAIN(self, ": %.0f %s%s, %s, %s", e->cost.rounds, e->candidate->law == P2PI_LAW_TREE ? "wave" : "round",
                e->cost.rounds > 1 ? "s" : "", p2p_quantity_format(P2P_SIZE, e->cost.bytes).s,
                p2p_quantity_format(P2P_TIME, e->cost.seconds).s);
    if (e->is_late)
        EXPLAIN(self, ", too slow for `round-timeout`");
}

static void
explain(decision *self)
{
    const p2pi_estimate *first = &self->best[0], *second = &self->best[1];

    explain_inputs(self);
    explain_estimate(self, first);
    if (trains(self))
        return;
    if (second->candidate != NULL)
        explain_estimate(self, second);
    if (second->candidate != NULL && !second->is_late && second->cost.seconds < first->cost.seconds * 0.999)
        EXPLAIN(self, "\n  Compressed gossip is preferred unless another method is twice as fast");
    if (first->candidate->law == P2PI_LAW_NEWTON)
        EXPLAIN(self, "\n  Hessians can reveal all rows of a small site, and other methods reveal rows too");
    if (first->candidate->law == P2PI_LAW_TREE)
        EXPLAIN(self,
                "\n  One node computes the steps, from sketches of the Hessians. For gossip, give `method` acold");
}

static p2p_status
refuse(const decision *self)
{
    if (has(self, P2PI_IF_PACED))
        return p2p_fail(P2P_ENOTSUP, "method auto: every needs a minimisation without a set or a 1-norm, the "
                                     "aggregator mean, and edges that do not change: leave out every");
    if (has(self, P2PI_IF_PATIENT))
        return p2p_fail(P2P_ENOTSUP, "method auto: `patience` needs a minimisation or a game, the aggregator mean, "
                                     "and edges that do not change: leave it out");
    if (has(self, P2PI_IF_ROBUST))
        return p2p_fail(P2P_ENOTSUP, "method auto: with this problem and compressor, every method would accumulate "
                                     "the bias of the robust aggregator: expected compressor identity, or aggregator "
                                     "mean");
    return p2p_fail(P2P_ENOTSUP, "method auto: no method accepts this problem with this compressor and topology: "
                                 "expected compressor identity, or a topology whose edges do not change");
}

/* ---- the choice */

static p2p_status
choose_fastest(decision *self)
{
    const double timeout = is_given(self, "round-timeout") ? seconds_of(self->swarm, "round-timeout") : INFINITY;

    P2P_TRY(p2pi_rank(&self->situation, timeout, self->best));
    if (self->best->candidate == NULL)
        return refuse(self);
    set_keys(self);
    explain(self);
    return self->status;
}

/* Each tolerant method sends one vector in a round. Only that of a complete graph needs no step size with minibatches. */
static p2p_status
choose_tolerant(decision *self)
{
    const p2pi_plan plan = { P2PI_LAW_GOSSIP, 1, "identity", 0, self->situation.graph, false };
    const long long tolerated = self->swarm->values.tolerate;
    const bool may_train = has(self, P2PI_IF_NETWORK) && !has(self, P2PI_IF_PROGRAM) && !is_given(self, "method");

    self->status = p2pi_tolerant_choice(self->swarm, &self->situation);
    if (may_train && (self->situation.facts & P2PI_RUN_COMPLETE))
        set_number(self, "batch", P2PI_NETWORK_BATCH);
    self->best->cost = p2pi_cost_of(&self->situation, &plan);
    set_timeouts(self);
    EXPLAIN(self, ", because the swarm must tolerate %lld Byzantine node%s", tolerated, tolerated > 1 ? "s" : "");
    return self->status;
}

static bool
suits_newton(const decision *self)
{
    const unsigned needs = P2PI_IF_HARD_TABLE | P2PI_IF_ROOT | P2PI_IF_WHOLE | P2PI_IF_DOUBLE | P2PI_IF_FINITE;

    return (self->situation.flags & needs) == needs && !has(self, P2PI_DEMANDS & ~P2PI_IF_PROX);
}

/* A node receives a packed Hessian from each other node. */
static p2p_status
choose_newton(decision *self)
{
    const p2pi_situation *is = &self->situation;
    const double nodes = (double)is->choice.nodes, dim = is->assumed.dim ? 0 : is->dim;
    const double bytes = is->entry * dim * (dim + 5) / 2;

    set(self, "method", "proximal-newton");
    if (p2pi_situation_topology_is_free(is))
        set(self, "topology", nodes <= P2PI_COMPLETE_NODES_MAX ? "complete" : "star");
    self->best->cost.dense_hop = is->links.latency + bytes * fmax(nodes / is->links.line, 1 / is->links.bandwidth);
    set_timeouts(self);
    if (!is_given(self, "rounds"))
        set(self, "report-every", "1");
    EXPLAIN(self, ", because the summed Hessian fits columns in any units");
    return self->status;
}

/* Seats and local variables need the edges of the description, so the topology stays. */
static p2p_status
choose_default(decision *self, const p2pi_default_method *method)
{
    set(self, "method", method->name);
    EXPLAIN(self, ", because %s", method->reason);
    return self->status;
}

static p2p_status
choose(decision *self)
{
    const p2pi_default_method *method = p2pi_plan_default_method(self->situation.facts);

    self->situation.choice.reason[0] = '\0';
    if (method->reason != NULL)
        return choose_default(self, method);
    if (self->situation.facts & P2PI_RUN_TOLERATE)
        return choose_tolerant(self);
    return suits_newton(self) ? choose_newton(self) : choose_fastest(self);
}

int
p2p_swarm_is_given(const p2p_swarm *swarm, const char *key)
{
    return p2p_swarm_get(swarm, key) != NULL && p2pi_swarm_is_given(swarm, key);
}

p2p_status
p2p_swarm_choose(p2p_swarm *swarm, p2p_choice *choice)
{
    decision self = { .swarm = swarm };

    if (swarm == NULL || choice == NULL)
        return p2pi_fail_null(__func__);
    P2P_TRY(p2pi_situation_find(&self.situation, swarm, choice));
    P2P_TRY(choose(&self));
    return p2pi_sized_write("p2p_choice", choice, &self.situation.choice, sizeof self.situation.choice);
}
