/* The names of a verdict's values, and queries on the library's record of it. */
#include <p2popt/internal/verdict_record.h>

#include <math.h>

/* ---- names */

#define NAME_IN(names, value) ((size_t)(value) < sizeof(names) / sizeof *(names) ? (names)[value] : "unknown")

const char *
p2p_outcome_name(p2p_outcome outcome)
{
    static const char *const names[] = { "none",      "converged", "stationary",   "approximate",
                                         "unchecked", "partial",   "not converged" };

    return NAME_IN(names, outcome);
}

const char *
p2p_reason_name(p2p_reason reason)
{
    static const char *const names[] = { "none",           "error",        "missing-nodes", "unbounded",
                                         "no-improvement", "badly-scaled", "not-certified", "refuted",
                                         "precision",      "stalled",      "stopped",       "not-checked",
                                         "round-limit" };

    return NAME_IN(names, reason);
}

const char *
p2p_measure_name(p2p_measure measure)
{
    static const char *const names[] = { "none",
                                         "suboptimality-bound",
                                         "residual",
                                         "error-in-x",
                                         "gradient-norm",
                                         "excess-loss-bound",
                                         "excess-loss-estimate",
                                         "loss-ratio-bound",
                                         "suboptimality-estimate",
                                         "sampled-residual" };

    return NAME_IN(names, measure);
}

const char *
p2p_certificate_name(p2p_certificate certificate)
{
    static const char *const names[] = {
        "none",          "valid",     "excludes-self",       "above-tolerance", "no-quorum",  "no-common-model",
        "no-statistics", "nonconvex", "too-many-parameters", "too-many-nodes",  "no-hessians"
    };

    return NAME_IN(names, certificate);
}

const char *
p2p_participation_name(p2p_participation participation)
{
    static const char *const names[] = { "vacant", "included", "missing", "excluded", "omitted" };

    return NAME_IN(names, participation);
}

const char *
p2p_baseline_name(p2p_baseline baseline)
{
    static const char *const names[] = { "none", "initial-point", "constant", "local-model" };

    return NAME_IN(names, baseline);
}

const char *
p2p_trend_name(p2p_trend trend)
{
    static const char *const names[] = { "none", "moving", "drifting", "unknown", "loss-falling" };

    return NAME_IN(names, trend);
}

/* ---- queries and changes */

int
p2p_verdict_lacks_check(const p2p_verdict_record *self)
{
    if (self->outcome != P2P_NOT_CONVERGED || self->no_better_than || self->is_unbounded || self->is_pooled)
        return 0;
    if (p2p_verdict_has_statistics(self))
        /* A valid certificate is then only a loss ratio. */
        return self->certificate == P2P_CERTIFICATE_VALID && self->trend != P2P_TREND_LOSS_FALLING;
    return self->measure == P2P_MEASURE_NONE && self->trend == P2P_TREND_NONE;
}

p2p_verdict_record
p2p_verdict_none(void)
{
    return (p2p_verdict_record){ .worst_layer = SIZE_MAX,
                                 .optimality = NAN,
                                 .tolerance = NAN,
                                 .duality_gap = NAN,
                                 .drift = NAN,
                                 .standard_error = NAN,
                                 .objective = NAN,
                                 .initial_objective = NAN,
                                 .seconds = NAN };
}

p2p_outcome
p2p_outcome_at_tolerance(p2p_measure measure)
{
    return measure == P2P_MEASURE_GRADIENT_NORM ? P2P_STATIONARY : P2P_CONVERGED;
}

void
p2p_verdict_add_missing(p2p_verdict_record *self, uint32_t rank)
{
    if (self->missing < sizeof self->first_missing / sizeof *self->first_missing)
        self->first_missing[self->missing] = rank;
    self->missing++;
    if (self->outcome != P2P_NOT_CONVERGED)
        self->outcome = P2P_PARTIAL;
}

int
p2p_verdict_has_member(const p2p_verdict_record *self, size_t rank)
{
    return rank < P2P_SEATS_MAX && (self->members[rank / 8] >> rank % 8 & 1);
}

int
p2p_verdict_has_statistics(const p2p_verdict_record *self)
{
    return self->certificate >= P2P_CERTIFICATE_VALID && self->certificate <= P2P_CERTIFICATE_NO_QUORUM;
}

int
p2p_verdict_covers(const p2p_verdict_record *self, size_t rank)
{
    return rank < P2P_COVERED_MAX && (self->covered[rank / 8] >> rank % 8 & 1);
}

int
p2p_verdict_excludes(const p2p_verdict_record *self, size_t rank)
{
    const bool has_bound = p2p_verdict_has_statistics(self) && self->certificate != P2P_CERTIFICATE_NO_QUORUM;
    const bool is_omitted = rank < P2P_INFLUENCE_MAX && (self->omitted >> rank & 1);

    return has_bound && rank < self->nodes && (!p2p_verdict_covers(self, rank) || is_omitted);
}

int
p2p_verdict_influential_site(const p2p_verdict_record *self)
{
    /* Chosen empirically to name most poisoned sites; see "Poisoned sites" in doc/PERFORMANCE.md. */
    static const double UNUSUAL_INFLUENCE = 5;
    int site = -1;

    for (size_t rank = 0; rank < self->influence_count; rank++)
        if (self->influence[rank] > (site < 0 ? UNUSUAL_INFLUENCE : self->influence[site]))
            site = (int)rank;
    return site;
}
