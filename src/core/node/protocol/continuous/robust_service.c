/* Runs a Byzantine-robust swarm in continuous mode as a series of fits. See robust_service.h. */
#include "core/node/protocol/continuous/robust_service.h"

#include "core/base/text.h"
#include "core/node/byzantine/rest.h"
#include "core/node/protocol/continuous/continuous_mode.h"
#include "core/node/protocol/monitoring/recording.h"
#include "core/problem/problems.h"
#include "core/wire/short_hash.h"

#include <math.h>
#include <p2popt/internal/units.h>
#include <p2popt/unstable/method_details.h>
#include <p2popt/unstable/oracle.h>
#include <p2popt/unstable/spec_traits.h>

/* Seconds between two tests of a user-defined objective. A choice. */
enum { WATCH_SECONDS = 5 };
/* Relative change of its gradient that causes a fit. It is above the rounding errors of single precision. */
static const double CHANGE_MIN = 1e-4;

/*
 * An application-driven loop and a stream of minibatches expect the rounds to go on. An average and per-node variables
 * have no certificate.
 */
bool
p2pi_service_applies(const p2pi_machine *self, const p2p_node_config *config)
{
    const p2pi_configuration *v = &config->swarm->values;
    const p2p_problem *problem = config->problem;

    if (!v->is_continuous || v->max_byzantine == 0 || self->setup.start.data != NULL)
        return false;
    if (problem == NULL)
        return !(v->problem.traits & P2P_SPEC_AVERAGES);
    if ((problem->flags & P2P_PROBLEM_CONSENSUS) || p2p_local_table(problem) != NULL)
        return false;
    return p2pi_problem_is_built_in(problem) || v->batch == 0;
}

/* The text of the setting stays "unlimited", so that the hello keeps the service apart from a single run. */
p2p_status
p2pi_service_adapt_settings(p2pi_machine *self)
{
    p2p_swarm *swarm = p2pi_arena_take(self->arena, sizeof *swarm);

    P2P_TRY(p2pi_arena_status(self->arena));
    *swarm = *self->node.swarm;
    swarm->values.is_continuous = false;
    swarm->values.rounds = P2P_AUTO_INT;
    self->node.swarm = swarm;
    return P2P_OK;
}

/* ---- requests */

/*
 * A new session cannot replace one whose statistics may already be part of an agreement. Two nodes whose link was down
 * at the start may still belong to the same fit.
 */
static bool
is_of_this_fit(p2pi_machine *self, const p2pi_node_message *hello, p2pi_run run)
{
    const p2pi_node_state *node = &self->node;

    if (node->phase == P2PI_RESTING)
        return false;
    if (hello->header.session == node->sessions[hello->from].number)
        return true;
    if (node->phase == P2PI_OPENING)
        return !node->sessions[hello->from].welcomed || !p2pi_handshake_allows_agreement(self->handshake);
    return run.has_begun && run.number == node->run.number;
}

/* The reason is worded for the log of the hello's sender. */
static void
refuse_for_now(p2pi_machine *self, const p2pi_node_message *hello)
{
    p2pi_refusal refusal = { .session = hello->header.session, .later = 1 };
    uint8_t bytes[P2PI_CONTROL_MAX];

    if (self->node.phase == P2PI_RESTING)
        p2pi_text_append(refusal.reason, sizeof refusal.reason, "it rests for %s after its recent fits",
                         p2p_quantity_format(P2P_TIME, ceil(p2pi_rest_pause(self->rest))).s);
    else
        p2pi_text_append(refusal.reason, sizeof refusal.reason, "it is completing a fit without this node");
    p2pi_outbox_reply(self->outbox, P2PI_REFUSE, bytes, p2pi_refusal_write(bytes, &refusal));
}

/* The start-up must not wait for the session that the request has replaced. An active edge times out by itself. */
static void
take_request(p2pi_machine *self, size_t i)
{
    static const p2pi_bye bye = { .end = P2P_END_LEFT, .final = 1 };

    p2pi_rest_note_request(self->rest, i);
    if (self->node.phase < P2PI_RUNNING && !self->node.edges[i].finished)
        p2pi_members_bye(self->members, i, &bye, self->node.round);
}

/* The application sees the health record before the next fit, so that it can still reload its own data for it. */
bool
p2pi_service_defer_hello(p2pi_machine *self, const p2pi_node_message *hello, p2pi_run run)
{
    if (self->rest == NULL || hello->from == P2PI_NOBODY)
        return false;
    if (is_of_this_fit(self, hello, run)) {
        p2pi_rest_note_hello(self->rest, hello->from, run.number);
        return false;
    }
    if (!run.has_begun)
        take_request(self, hello->from);
    if (self->node.phase == P2PI_RESTING && p2pi_rest_is_over(self->rest))
        p2pi_recording_health(self);
    else
        refuse_for_now(self, hello);
    return true;
}

/* ---- a user-defined objective, which can change without a reload */

static p2p_vec
new_vector(const p2pi_node_state *node)
{
    return (p2p_vec){ p2pi_arena_array(node->arena, node->dim, p2p_dtype_size(node->type)), node->dim, node->type };
}

static bool
evaluate(p2pi_machine *self, p2p_vec g)
{
    return p2p_problem_grad(self->provider->problem, p2pi_engine_iterate(self->engine), NULL, 0, g) == P2P_OK;
}

/* A later change is noticed at rest, and an earlier one is part of the certificate. */
void
p2pi_service_note_objective(p2pi_machine *self)
{
    if (self->rest == NULL || self->end.reason != P2P_END_ROUNDS || p2pi_problem_is_built_in(self->provider->problem))
        return;
    self->watch.before = new_vector(&self->node);
    self->watch.now = new_vector(&self->node);
    if (self->watch.before.data != NULL && self->watch.now.data != NULL && evaluate(self, self->watch.before))
        self->watch.due = self->node.now + WATCH_SECONDS;
}

/* An error counts as a change, so that the next fit reports it. */
static bool
has_objective_changed(p2pi_machine *self)
{
    double squares = 0, change = 0;

    if (!evaluate(self, self->watch.now))
        return true;
    for (size_t k = 0; k < self->node.dim; k++) {
        const double before = p2p_vec_get(p2p_view_of(self->watch.before), k);
        const double difference = p2p_vec_get(p2p_view_of(self->watch.now), k) - before;

        squares += before * before;
        change += difference * difference;
    }
    return change > CHANGE_MIN * CHANGE_MIN * squares;
}

void
p2pi_service_tick(p2pi_machine *self)
{
    p2pi_rest_tick(self->rest);
    if (self->watch.due == 0 || self->node.now < self->watch.due)
        return;
    self->watch.due = self->node.now + WATCH_SECONDS;
    if (has_objective_changed(self))
        p2pi_rest_note_change(self->rest);
}

/* ---- the end of a fit */

/*
 * Other members must not be able to end the node, so it survives any failure but one of its own machine or
 * application. Only the swarm's first fit ends it for bad settings or data, as an operator expects.
 */
static bool
survives_failure(const p2pi_machine *self)
{
    const p2p_status status = self->end.status;

    if (self->end.cause.has_origin || status == P2P_ETIMEDOUT || status == P2P_EDIVERGED)
        return true;
    if (status == P2P_ENOMEM || status == P2P_EIO || status == P2P_EUSER)
        return false;
    return self->setup.details.is_restart || !p2pi_rest_is_first_fit(self->rest);
}

bool
p2pi_service_continues(const p2pi_machine *self)
{
    if (self->rest == NULL || self->request.is_abandoned)
        return false;
    if (self->node.phase == P2PI_WITHDRAWING || self->end.reason == P2P_END_LEFT)
        return false;
    if (self->end.reason == P2P_END_STOPPED)
        return !self->request.stops;
    return self->end.reason != P2P_END_FAILED || survives_failure(self);
}

/* A site that the certificate excludes has the same model as the others, and its verdict says that it is excluded. */
static bool
is_certified(const p2pi_machine *self, const p2p_verdict_record *verdict)
{
    return self->end.reason == P2P_END_ROUNDS && p2p_verdict_has_statistics(verdict) &&
           verdict->outcome != P2P_NOT_CONVERGED;
}

static uint64_t
digest_of(p2p_view x)
{
    p2pi_short_hash hash;

    p2pi_short_hash_begin(&hash);
    p2pi_short_hash_add(&hash, x.data, x.dim * p2p_dtype_size(x.type));
    return p2pi_short_hash_end(&hash, 8) | 1;
}

static void
report_failed_fit(const p2pi_machine *self, const char *reason)
{
    if (self->setup.details.on_failed_fit != NULL)
        self->setup.details.on_failed_fit(self->node.user, reason);
    p2pi_node_log(&self->node, P2P_LOG_WARNING, "the fit has no certified model, so any earlier one remains: %s",
                  reason);
}

/* Returns the digest of the model if it was published, and otherwise 0. */
static uint64_t
publish(p2pi_machine *self)
{
    if (self->end.reason == P2P_END_FAILED) {
        report_failed_fit(self, self->end.message != NULL ? self->end.message : "no memory");
        return 0;
    }
    const p2p_verdict_record verdict = p2pi_machine_verdict(self);

    if (!is_certified(self, &verdict)) {
        report_failed_fit(self, self->end.reason == P2P_END_STOPPED ? "other nodes have stopped it"
                                                                    : p2p_verdict_describe(&verdict).s);
        return 0;
    }
    p2pi_node_log(&self->node, verdict.certificate == P2P_CERTIFICATE_VALID ? P2P_LOG_NOTICE : P2P_LOG_WARNING,
                  "new model after %u rounds: %s", self->node.round, p2p_verdict_describe(&verdict).s);
    p2pi_continuous_note_model(self);
    p2pi_recording_fit(self, &verdict);
    return digest_of(p2pi_recording_point(self));
}

/* A quarantine ends with its fit, or a new process of that site could never request the next one. */
void
p2pi_service_rest(p2pi_machine *self)
{
    p2pi_node_enter(&self->node, P2PI_RESTING);
    self->clock.due = self->node.now;
    const p2pi_ended_fit fit = {
        .seconds = p2pi_has_begun_rounds(self) ? self->node.now - self->run.began : 0,
        .model = publish(self),
        .is_futile = self->certification.obstacle != P2P_CERTIFICATE_NONE,
        .lacks_site = self->end.status == P2P_ETIMEDOUT && !p2pi_has_begun_rounds(self),
    };

    p2pi_rest_begin(self->rest, fit);
    for (size_t i = 0; i < self->node.near.degree; i++)
        if (self->node.edges[i].state == P2PI_QUARANTINED)
            p2pi_members_set(self->members, i, P2PI_ABSENT);
    p2pi_recording_health(self);
}
