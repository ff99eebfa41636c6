/* Encodes the public verdict and its diagnostics for model.json and the commands (verdict_json.h). */
#include "tables/model/verdict_json.h"

#include "core/base/json/json_values.h"

static json_t *
index_json(size_t index)
{
    return index != SIZE_MAX ? json_integer((json_int_t)index) : json_null();
}

static json_t *
diagnostics_json(const p2p_diagnostics *d, bool has_influence)
{
    json_t *participation = json_array(), *influence = json_array(), *entries = json_array();

    for (size_t rank = 0; rank < d->capacity; rank++) {
        json_array_append_new(participation, json_string(p2p_participation_name(d->participation[rank])));
        if (has_influence)
            json_array_append_new(influence, json_number(d->influence[rank]));
    }
    for (size_t k = 0; k < d->suspect_count; k++)
        json_array_append_new(entries, index_json(d->suspect_entries[k]));
    /* clang-format off */
    return json_pack("{s:o, s:o, s:I, s:o, s:o, s:o, s:o, s:o, s:s, s:s, s:o, s:s, s:s, s:I, s:I, "
                     "s:b, s:b, s:b, s:b, s:o}",
                     "participation", participation,
                     "influence", influence,
                     "round_limit", (json_int_t)d->round_limit,
                     "initial_objective", json_number(d->initial_objective),
                     "duality_gap", json_number(d->duality_gap),
                     "worst_layer", index_json(d->worst_layer),
                     "influential_node", index_json(d->influential_node),
                     "suspect_entries", entries,
                     "no_better_than", p2p_baseline_name(d->no_better_than),
                     "trend", p2p_trend_name(d->trend),
                     "drift", json_number(d->drift),
                     "certificate", p2p_certificate_name(d->certificate),
                     "baseline", p2p_baseline_name(d->baseline),
                     "skipped_gradients", (json_int_t)d->skipped_gradients,
                     "clipped_gradients", (json_int_t)d->clipped_gradients,
                     "newton_restart", d->newton_restart,
                     "lbfgs_restart", d->lbfgs_restart,
                     "timing_dependent", d->timing_dependent,
                     "wrong_gradient", d->wrong_gradient,
                     "standard_error", json_number(d->standard_error));
    /* clang-format on */
}

/* Returns NULL without memory. */
static json_t *
object_of(const p2p_verdict_record *record, const uint32_t *missing)
{
    p2p_verdict v = { .size = sizeof v };
    p2p_diagnostics d = { .size = sizeof d,
                          .participation = calloc(record->ranks + 1, sizeof *d.participation),
                          .influence = calloc(record->ranks + 1, sizeof *d.influence),
                          .capacity = record->ranks };
    json_t *object = NULL;

    if (d.participation != NULL && d.influence != NULL && p2p_verdict_publish(record, missing, &v, &d) == P2P_OK) {
        /* clang-format off */
        object = json_pack("{s:b, s:s, s:s, s:s, s:o, s:o, s:o, s:I, s:I, s:I, s:I, s:I, s:I, s:o, s:o, s:o}",
                           "success", v.success,
                           "outcome", p2p_outcome_name(v.outcome),
                           "reason", p2p_reason_name(v.reason),
                           "measure", record->is_pooled ? "pooled" : p2p_measure_name(v.measure),
                           "optimality", json_number(v.optimality),
                           "tolerance", json_number(v.tolerance),
                           "objective", json_number(v.objective),
                           "nodes", (json_int_t)v.nodes,
                           "missing", (json_int_t)v.missing,
                           "excluded", (json_int_t)v.excluded,
                           "rounds", (json_int_t)v.rounds,
                           "gradients", (json_int_t)v.gradients,
                           "bytes_sent", (json_int_t)v.bytes_sent,
                           "seconds", json_number(v.seconds),
                           "message", json_text(v.message),
                           "diagnostics", diagnostics_json(&d, record->influence_count > 0));
        /* clang-format on */
    }
    free(d.participation);
    free(d.influence);
    return object;
}

char *
p2p_verdict_json(const p2p_verdict_record *self, const uint32_t *missing)
{
    json_t *object = object_of(self, missing);
    char *text = json_dumps(object, JSON_COMPACT);

    json_decref(object);
    return text;
}

static void
set_to_null(json_t *object, const char *const *names)
{
    for (; *names != NULL; names++)
        json_object_set_new(object, *names, json_null());
}

json_t *
p2pi_verdict_common_json(const p2p_verdict_record *record, const uint32_t *missing)
{
    json_t *object = object_of(record, missing);

    set_to_null(object, (const char *const[]){ "rounds", "gradients", "bytes_sent", "seconds", NULL });
    set_to_null(
        json_object_get(object, "diagnostics"),
        (const char *const[]){ "round_limit", "trend", "drift", "skipped_gradients", "clipped_gradients", NULL });
    return object;
}
