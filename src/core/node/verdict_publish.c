/*
 * Converts the library's record of a verdict to the public p2p_verdict and p2p_diagnostics. The rule for success and
 * the reason for a failure (p2popt-verdict(7)) are decided only here.
 */
#include <p2popt/internal/verdict_record.h>

#include "core/base/sized.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

/* Returns why a run that has ended normally has not converged, in the order of p2p_reason. */
static p2p_reason
reason_not_converged(const p2p_verdict_record *self)
{
    if (self->is_unbounded)
        return P2P_REASON_UNBOUNDED;
    if (self->no_better_than != P2P_BASELINE_NONE)
        return P2P_REASON_NO_IMPROVEMENT;
    if (self->suspect_count > 0)
        return P2P_REASON_BADLY_SCALED;
    if (self->certificate != P2P_CERTIFICATE_NONE && self->certificate != P2P_CERTIFICATE_VALID)
        return P2P_REASON_NOT_CERTIFIED;
    if (self->is_pooled || self->end == P2P_END_TOLERANCE) /* only a command overrules the nodes */
        return P2P_REASON_REFUTED;
    if (self->stall >= P2P_STALLED_ABOVE_WITNESS)
        return P2P_REASON_REFUTED;
    if (self->stall != P2P_NOT_STALLED)
        return self->stall == P2P_STALLED_BY_ROUNDING ? P2P_REASON_PRECISION : P2P_REASON_STALLED;
    if (self->end != P2P_END_ROUNDS)
        return P2P_REASON_STOPPED;
    if ((p2p_verdict_lacks_check(self) && !self->has_checks) || self->optimality <= self->tolerance)
        return P2P_REASON_NOT_CHECKED;
    return P2P_REASON_ROUND_LIMIT;
}

static p2p_reason
reason_of(const p2p_verdict_record *self)
{
    if (self->end == P2P_END_NONE)
        return P2P_REASON_NONE;
    if (self->end == P2P_END_FAILED)
        return P2P_REASON_ERROR;
    if (self->outcome == P2P_NOT_CONVERGED || self->outcome == P2P_NO_OUTCOME)
        return reason_not_converged(self);
    return self->missing > self->tolerated ? P2P_REASON_MISSING_NODES : P2P_REASON_NONE;
}

static int
compare_ranks(const void *a, const void *b)
{
    const uint32_t first = *(const uint32_t *)a, second = *(const uint32_t *)b;

    return (first > second) - (first < second);
}

static bool
is_missing(const p2p_verdict_record *self, const uint32_t *missing, uint32_t rank)
{
    const size_t named = sizeof self->first_missing / sizeof *self->first_missing;

    if (self->missing > named && missing != NULL)
        return bsearch(&rank, missing, self->missing, sizeof rank, compare_ranks) != NULL;
    for (size_t k = 0; k < self->missing && k < named; k++)
        if (self->first_missing[k] == rank)
            return true;
    return false;
}

/* A member that was removed after the last check is still part of its result, although its rank is now vacant. */
static p2p_participation
participation_of(const p2p_verdict_record *self, const uint32_t *missing, size_t rank)
{
    if (rank >= self->ranks)
        return P2P_NODE_VACANT;
    if (is_missing(self, missing, (uint32_t)rank))
        return P2P_NODE_MISSING;
    if (self->nodes < self->ranks && !p2p_verdict_has_member(self, rank))
        return P2P_NODE_VACANT;
    if (!p2p_verdict_excludes(self, rank))
        return P2P_NODE_INCLUDED;
    return p2p_verdict_covers(self, rank) ? P2P_NODE_OMITTED : P2P_NODE_EXCLUDED;
}

static p2p_status
write_verdict(const p2p_verdict_record *self, const uint32_t *missing, p2p_verdict *out)
{
    const bool has_outcome = self->end != P2P_END_NONE && self->end != P2P_END_FAILED;
    p2p_verdict v = { .size = sizeof v,
                      .outcome = has_outcome ? self->outcome : P2P_NO_OUTCOME,
                      .reason = reason_of(self),
                      .measure = self->measure,
                      .optimality = self->optimality,
                      .tolerance = self->tolerance,
                      .objective = self->objective,
                      .nodes = self->nodes,
                      .missing = self->missing,
                      .rounds = self->rounds,
                      .gradients = self->gradients,
                      .bytes_sent = self->bytes_sent,
                      .seconds = self->seconds };

    v.success = has_outcome && v.reason == P2P_REASON_NONE;
    for (uint32_t rank = 0; p2p_verdict_has_statistics(self) && rank < self->nodes; rank++)
        v.excluded += p2p_verdict_excludes(self, rank) && !is_missing(self, missing, rank);
    if (self->end != P2P_END_NONE)
        snprintf(v.message, sizeof v.message, "%s",
                 has_outcome ? p2p_verdict_describe(self).s : "the run has ended with an error");
    return p2pi_sized_write("p2p_verdict", out, P2PI_SIZE_WITH(p2p_verdict, message), &v, sizeof v);
}

static p2p_status
write_diagnostics(const p2p_verdict_record *self, const uint32_t *missing, p2p_diagnostics *out)
{
    const int influential = p2p_verdict_influential_site(self);

    if (out->size < P2PI_SIZE_WITH(p2p_diagnostics, wrong_gradient))
        return p2p_fail(P2P_EINVAL, "p2p_diagnostics: size %zu: expected sizeof of the struct", out->size);
    p2p_diagnostics d = { .size = sizeof d,
                          .participation = out->participation,
                          .influence = out->influence,
                          .capacity = out->capacity,
                          .round_limit = self->round_limit,
                          .initial_objective = self->initial_objective,
                          .duality_gap = self->duality_gap,
                          .worst_layer = self->worst_layer,
                          .influential_node = influential >= 0 ? (size_t)influential : SIZE_MAX,
                          .suspect_count = self->suspect_count,
                          .no_better_than = self->no_better_than,
                          .trend = self->trend,
                          .drift = self->drift,
                          .certificate = self->certificate,
                          .baseline = self->baseline,
                          .skipped_gradients = self->skipped_gradients,
                          .clipped_gradients = self->clipped_gradients,
                          .newton_restart = self->newton_restart,
                          .lbfgs_restart = self->lbfgs_restart,
                          .timing_dependent = self->timing_dependent,
                          .wrong_gradient = self->wrong_gradient,
                          .standard_error = self->standard_error };

    for (size_t k = 0; k < d.suspect_count; k++)
        d.suspect_entries[k] = self->suspect_entries[k];
    P2P_TRY(p2pi_sized_write("p2p_diagnostics", out, P2PI_SIZE_WITH(p2p_diagnostics, wrong_gradient), &d, sizeof d));
    for (size_t rank = 0; d.participation != NULL && rank < d.capacity; rank++)
        d.participation[rank] = participation_of(self, missing, rank);
    for (size_t rank = 0; d.influence != NULL && rank < d.capacity; rank++)
        d.influence[rank] = rank < self->influence_count ? self->influence[rank] : NAN;
    return P2P_OK;
}

p2p_status
p2p_verdict_publish(const p2p_verdict_record *self, const uint32_t *missing, p2p_verdict *verdict,
                    p2p_diagnostics *diagnostics)
{
    if (verdict != NULL)
        P2P_TRY(write_verdict(self, missing, verdict));
    return diagnostics != NULL ? write_diagnostics(self, missing, diagnostics) : P2P_OK;
}

/* ---- reports */

void
p2p_report_set_verdict(p2p_report *report, p2p_reported_verdict *storage, p2p_verdict_record record)
{
    *storage = (p2p_reported_verdict){ .verdict.size = sizeof(p2p_verdict),
                                       .diagnostics.size = sizeof(p2p_diagnostics),
                                       .record = record };
    p2p_verdict_publish(&record, report->missing_count == record.missing ? report->missing : NULL, &storage->verdict,
                        &storage->diagnostics);
    report->verdict = &storage->verdict;
    report->diagnostics = &storage->diagnostics;
}

p2p_verdict_record
p2p_report_record(const p2p_report *report)
{
    return report->verdict != NULL ? ((const p2p_reported_verdict *)report->verdict)->record : p2p_verdict_none();
}
