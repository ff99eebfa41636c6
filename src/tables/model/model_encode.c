/* Encodes a model as a model.json document (model_encode.h). */
#include "tables/model/model_encode.h"

#include "core/base/json/json_values.h"
#include "core/base/text.h"
#include "core/swarm/node_names.h"
#include "core/swarm/seats.h"
#include "tables/model/verdict_json.h"

#include <math.h>
#include <p2popt/internal/node_details.h>
#include <p2popt/internal/swarm_details.h>
#include <p2popt/unstable/spec_traits.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

/* A larger linear model without feature names is stored in the .npz file, like a neural network. */
enum { UNNAMED_MAX = 100000 };

static const char *const kinds[] = { P2PI_MODEL_KINDS }, *const scales[] = { P2PI_MODEL_SCALES },
                         *const missing[] = { P2PI_MODEL_MISSING }, *const responses[] = { P2PI_MODEL_RESPONSES };

/* ---- columns and classes */

static json_t *
column_json(const p2p_column *column)
{
    json_t *levels;

    if (column->level_count == 0)
        return json_pack("{s:o, s:o, s:o, s:o}", "name", json_text(column->name), "mean", json_number(column->mean),
                         "offset", json_number(column->offset), "scale", json_number(column->scale));
    levels = json_array();
    for (size_t i = 0; i < column->level_count; i++)
        json_array_append_new(levels, json_text(column->levels[i]));
    return json_pack("{s:o, s:o}", "name", json_text(column->name), "levels", levels);
}

static json_t *
schema_json(const p2p_schema *schema)
{
    json_t *columns = json_array();

    for (size_t c = 0; c < schema->column_count; c++) {
        json_t *column = column_json(&schema->columns[c]);

        if (schema->units != NULL && schema->units[c] != NULL)
            json_object_set_new(column, "unit", json_text(schema->units[c]));
        json_array_append_new(columns, column);
    }
    return json_pack("{s:s, s:s, s:I, s:o}", "scale", scales[schema->scale], "missing", missing[schema->missing],
                     "feature_count", (json_int_t)schema->features, "columns", columns);
}

/* With the option classes, a model can have more classes than the label has levels. */
static json_t *
class_json(const p2p_column *label, double value)
{
    if (label->level_count == 0)
        return json_integer((json_int_t)value);
    if (value >= 0 && value < (double)label->level_count)
        return json_text(label->levels[(size_t)value]);
    return json_sprintf("class %.0f", value);
}

static json_t *
label_json(const p2pi_predictor *model, const p2p_column *label)
{
    json_t *classes = model->classes > 0 ? json_array() : json_null();

    for (size_t c = 0; c < model->classes; c++)
        json_array_append_new(classes, class_json(label, model->first_label + (double)c * model->label_step));
    return json_pack("{s:o, s:o, s:b}", "label", json_text(label->name), "classes", classes, "logits", model->logits);
}

/* ---- coefficients */

/* A column of the array: a number, or a list with a number for each class. */
static json_t *
coefficient_json(const p2p_array *a, size_t column)
{
    const double *entries = a->data;
    json_t *list;

    if (a->rows == 1)
        return json_number(entries[column]);
    list = json_array();
    for (size_t k = 0; k < a->rows; k++)
        json_array_append_new(list, json_number(entries[k * a->cols + column]));
    return list;
}

/* "age", "smoker=yes", or "x3" for a column without a name. */
static json_t *
feature_name(const p2p_column *column, size_t index, size_t level)
{
    const bool text = column->level_count > 0;
    char number[32];

    snprintf(number, sizeof number, "x%zu", index + 1);
    return json_sprintf("%s%s%s", column->name != NULL ? column->name : number, text ? "=" : "",
                        text ? column->levels[level] : "");
}

/* A name that is already taken gets the number of its feature. */
static void
add_coefficient(json_t *names, json_t *values, json_t *name, const p2p_array *w)
{
    const size_t feature = json_array_size(names);

    while (json_object_get(values, json_string_value(name)) != NULL) {
        json_t *longer = json_sprintf("%s#%zu", json_string_value(name), feature + 1);

        json_decref(name);
        name = longer;
    }
    json_object_set_new(values, json_string_value(name), coefficient_json(w, feature));
    json_array_append_new(names, name);
}

static json_t *
coefficients_json(const p2pi_predictor *model, const p2p_schema *schema)
{
    static const p2p_column unnamed;
    json_t *names = json_array(), *values = json_object();

    for (size_t c = 0; c < (schema->column_count > 0 ? schema->column_count : schema->features); c++) {
        const p2p_column *column = schema->column_count > 0 ? &schema->columns[c] : &unnamed;

        for (size_t level = 0; level == 0 || level < column->level_count; level++)
            add_coefficient(names, values, feature_name(column, c, level), &model->arrays[0]);
    }
    return json_pack("{s:o, s:o, s:o}", "coefficients", values, "intercept", coefficient_json(&model->arrays[1], 0),
                     "features", names);
}

/* ---- the run */

static bool
has_attacked(const p2p_training *t, size_t rank)
{
    return t->ignored != NULL && t->ignored[rank];
}

static bool
is_excluded(const p2p_training *t, size_t rank)
{
    return t->verdict != NULL && p2p_verdict_excludes(t->verdict, rank);
}

/* Returns whether the result includes a site: true, false, or null if that is unknown. A robust aggregator may have
 * left out a site that was present, so only its share or the certificate shows that it is included. A site that one
 * node of a sparse graph has left out can still reach that node through others. share may be NULL. */
static json_t *
contributed_json(const p2p_training *t, size_t rank, const p2p_site_share *share)
{
    if (has_attacked(t, rank) || is_excluded(t, rank))
        return json_false();
    if (t->share_count == 0 && t->verdict != NULL && p2p_verdict_covers(t->verdict, rank))
        return json_true();
    if (share == NULL || isnan(share->use.share))
        return t->tolerated > 0 || t->share_count > 0 ? json_null() : json_true();
    if (share->use.share > 0 && !p2p_share_warning(share, NULL, 0))
        return json_true();
    return t->observer == NULL || t->share_count == t->nodes ? json_false() : json_null();
}

static void
add_share(json_t *site, const p2p_training *t, const p2p_site_share *share)
{
    json_object_set_new(site, "contributed", contributed_json(t, share->rank, share));
    json_add_share(site, &share->use);
}

static json_t *
aggregator_json(const p2p_training *t)
{
    return json_pack("{s:o, s:o, s:o}", "aggregator", json_text(t->aggregator), "attack", json_text(t->attack),
                     "shares_seen_by",
                     t->observer != NULL && t->share_count > 0 ? json_integer(*t->observer) : json_null());
}

static json_t *
site_json(const p2p_training *t, const p2p_schema *schema, size_t rank)
{
    const bool listed = schema != NULL && rank < schema->site_count;
    const size_t rows = listed ? schema->site_rows[rank] : 0;
    const char *name = p2p_swarm_node_name(t->swarm, rank);

    if (name == NULL)
        name = listed && schema->site_names != NULL ? schema->site_names[rank] : p2p_swarm_endpoint(t->swarm, rank);
    return json_pack("{s:I, s:o, s:o, s:o}", "rank", (json_int_t)rank, "name", json_text(name), "rows",
                     rows > 0 ? json_integer((json_int_t)rows) : json_null(), "contributed",
                     contributed_json(t, rank, NULL));
}

static bool
is_member(const p2p_training *t, size_t rank)
{
    return t->verdict != NULL && p2p_verdict_has_member(t->verdict, rank);
}

static bool
is_empty_seat(const p2p_training *t, size_t rank)
{
    return t->swarm != NULL && p2pi_seats_is_empty(t->swarm, rank) && !is_member(t, rank);
}

/* The member list under dynamic membership, and the convergence check in continuous mode. */
static json_t *
check_json(const p2p_training *t)
{
    const time_t seconds = (time_t)t->time;
    json_t *all = json_object();
    char text[32];
    struct tm utc;

    if (t->verdict != NULL && t->swarm != NULL && t->swarm->values.seats > 0) {
        json_t *members = json_array();

        for (size_t rank = 0; rank < t->nodes; rank++)
            if (is_member(t, rank))
                json_array_append_new(members, json_integer((json_int_t)rank));
        json_object_set_new(all, "members", members);
    }
    if (t->verdict == NULL || t->time <= 0 || gmtime_r(&seconds, &utc) == NULL)
        return all;
    strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%SZ", &utc);
    json_object_set_new(
        all, "check",
        json_pack("{s:s, s:s, s:s?, s:o}", "time", text, "outcome", p2p_outcome_name(t->verdict->outcome), "measure",
                  p2p_measure_name(t->verdict->measure), "optimality", json_number(t->verdict->optimality)));
    return all;
}

/*
 * Nodes observe an outage in different rounds, or not at all. Omitting the sites that have contributed nevertheless
 * keeps the files of a complete result identical. A failed run lists every outage, as a possible cause.
 * sites: indexed by rank.
 */
static json_t *
failed_json(const p2p_training *t, const json_t *sites)
{
    json_t *failed = json_array();

    for (size_t i = 0; i < t->absence_count; i++) {
        const p2p_absence *a = &t->absences[i];
        const bool rejoined = a->until != P2P_STILL_ABSENT;

        if (t->end != P2P_END_FAILED && json_is_true(json_object_get(json_array_get(sites, a->rank), "contributed")))
            continue;
        json_array_append_new(failed, json_pack("{s:I, s:I, s:o}", "rank", (json_int_t)a->rank, "from_round",
                                                (json_int_t)a->from, "until_round",
                                                rejoined ? json_integer(a->until) : json_null()));
    }
    return failed;
}

static json_t *
sites_json(const p2p_training *t, const p2p_schema *schema)
{
    json_t *sites = json_array(), *unconfirmed = json_array();

    for (size_t rank = 0; rank < t->nodes; rank++)
        json_array_append_new(sites, site_json(t, schema, rank));
    for (size_t i = 0; i < t->share_count; i++)
        add_share(json_array_get(sites, t->shares[i].rank), t, &t->shares[i]);
    for (size_t i = 0; i < t->unconfirmed_count; i++) {
        json_object_set_new(json_array_get(sites, t->unconfirmed[i]), "contributed", json_null());
        json_array_append_new(unconfirmed, json_integer(t->unconfirmed[i]));
    }
    for (size_t i = 0; i < t->missing_count; i++)
        json_object_set_new(json_array_get(sites, t->missing[i]), "contributed", json_false());
    json_t *failed = failed_json(t, sites);

    for (size_t rank = t->nodes; rank-- > 0;)
        if (is_empty_seat(t, rank))
            json_array_remove(sites, rank);
    return json_pack("{s:o, s:o, s:o}", "sites", sites, "failed_sites", failed, "unconfirmed_sites", unconfirmed);
}

static json_t *
warning_json(const p2p_training *t, char text[P2PI_NOTICE_MAX])
{
    p2pi_swarm_add_names(t->swarm, text, P2PI_NOTICE_MAX);
    return json_text(text);
}

static bool
is_missing(const p2p_training *t, size_t rank)
{
    for (size_t i = 0; i < t->missing_count; i++)
        if (t->missing[i] == rank)
            return true;
    return false;
}

/* The exclusion of a failed node or a simulated attacker says nothing about its data. */
static void
add_exclusions(json_t *warnings, const p2p_training *t)
{
    char text[P2PI_NOTICE_MAX];

    for (size_t rank = 0; rank < t->nodes; rank++) {
        if (!is_excluded(t, rank) || is_missing(t, rank) || has_attacked(t, rank))
            continue;
        snprintf(text, sizeof text, "the %s excludes site %zu, so the model may not suit its data",
                 p2p_verdict_covers(t->verdict, rank) ? "final refit" : "certificate", rank);
        json_array_append_new(warnings, warning_json(t, text));
    }
}

static json_t *
warnings_json(const p2pi_differences *differences, const p2p_schema *schema, const p2p_training *t)
{
    json_t *list = json_array();
    char text[P2PI_NOTICE_MAX];

    if (t->warning != NULL)
        json_array_append_new(list, json_text(t->warning));
    for (size_t i = 0; differences != NULL && i < differences->count; i++)
        if (p2pi_differences_explain(differences, i, schema, text))
            json_array_append_new(list, warning_json(t, text));
    for (size_t i = 0; i < t->share_count; i++)
        if (!has_attacked(t, t->shares[i].rank) && p2p_share_warning(&t->shares[i], text, sizeof text))
            json_array_append_new(list, warning_json(t, text));
    add_exclusions(list, t);
    return list;
}

static json_t *
end_json(const p2p_training *t)
{
    static const char *const ends[] = { NULL, P2PI_MODEL_ENDS };
    const char *end = (size_t)t->end < sizeof ends / sizeof *ends ? ends[t->end] : NULL;

    return json_pack("{s:o, s:b, s:I, s:s?}", "objective", json_number(t->value), "objective_is_estimate",
                     t->value_is_estimate, "rounds", (json_int_t)t->rounds, "end", end);
}

/*
 * The members that describe one node are null, which keeps the files of sites with the same result identical. A failed
 * run saves its last finite model, about which its verdict says nothing.
 */
static json_t *
verdict_json(const p2p_training *t)
{
    if (t->end == P2P_END_FAILED || (t->verdict == NULL && t->outcome == P2P_NO_OUTCOME))
        return json_null();
    if (t->verdict != NULL)
        return p2pi_verdict_common_json(t->verdict, t->missing_count == t->verdict->missing ? t->missing : NULL);
    /* The model comes from a centralised solver, which reports only its outcome. */
    p2p_verdict_record record = p2p_verdict_none();

    record.end = P2P_END_ROUNDS;
    record.outcome = t->outcome;
    record.objective = t->value;
    record.nodes = record.ranks = (uint32_t)t->nodes;
    json_t *object = p2pi_verdict_common_json(&record, NULL);

    json_object_set_new(object, "message", json_string(p2p_outcome_name(t->outcome)));
    return object;
}

/* ---- dropped categories */

/* The warning names as many categories as fit into a line of the summary. */
static json_t *
dropped_warning(const p2p_column *column)
{
    enum { NAMES_WIDTH = 64 };
    char names[P2PI_NOTICE_MAX] = "";
    size_t k = 0;

    for (; k < column->level_count && (k == 0 || strlen(names) + strlen(column->levels[k]) < NAMES_WIDTH); k++)
        p2pi_text_append(names, sizeof names, "%s\"%.*s\"", k > 0 ? ", " : "", NAMES_WIDTH, column->levels[k]);
    if (k < column->level_count)
        p2pi_text_append(names, sizeof names, " and %zu more", column->level_count - k);
    char text[P2PI_NOTICE_MAX] = "";

    p2pi_text_append(text, sizeof text,
                     "column \"%.32s\": the model and its error bound ignore %s, which too few sites have",
                     column->name, names);
    return json_text(text);
}

bool
p2pi_model_add_dropped(json_t *document, const p2p_column *columns, size_t count)
{
    json_t *list = json_array();
    int failed = 0;

    for (size_t c = 0; c < count; c++) {
        failed |= json_array_append_new(list, column_json(&columns[c]));
        failed |= json_array_insert_new(json_object_get(document, "warnings"), c, dropped_warning(&columns[c]));
    }
    return json_object_set_new(document, "dropped_categories", list) == 0 && !failed;
}

/* ---- the document */

/* Returns the data spec. For sites with local files, the path becomes "*" plus its suffix, so that all sites write an
 * identical model.json. Predictions need only the options and the suffix. */
static json_t *
data_json(const p2p_training *t)
{
    const char *colon, *suffix;
    char spec[P2P_TEXT_MAX + 2];

    if (t->data == NULL || p2p_swarm_size(t->swarm) < 2 ||
        !(p2p_swarm_spec(t->swarm, "shard")->traits & P2P_SPEC_OWN_TABLES) ||
        strncmp(t->data, "sample:", strlen("sample:")) == 0)
        return json_text(t->data);
    colon = strrchr(t->data, ':');
    suffix = strrchr(t->data, '.');
    snprintf(spec, sizeof spec, "%.*s*%s", colon != NULL ? (int)(colon + 1 - t->data) : 0, t->data,
             suffix != NULL && strpbrk(suffix, ":/") == NULL ? suffix : "");
    return json_text(spec);
}

static bool
needs_npz(const p2pi_predictor *model, const p2p_schema *schema)
{
    return model->kind != P2P_MODEL_LINEAR ||
           (schema->column_count == 0 && model->arrays[0].rows * model->arrays[0].cols > UNNAMED_MAX);
}

json_t *
p2pi_model_encode(const p2pi_predictor *model, const p2p_schema *schema, const p2pi_differences *differences,
                  const p2p_training *training)
{
    json_t *all =
        json_pack("{s:s, s:o, s:o, s:s}", "format", P2PI_MODEL_FORMAT, "problem", json_text(training->problem),
                  "data", schema != NULL ? data_json(training) : json_null(), "kind", kinds[model->kind]);
    int failed = 0;

    if (model->kind != P2P_MODEL_NONE) {
        failed |= json_object_update_new(all, label_json(model, &schema->label));
        if (model->response != P2PI_RESPONSE_SCORE)
            failed |= json_object_set_new(all, "predicts", json_string(responses[model->response]));
        failed |= needs_npz(model, schema) ? json_object_set_new(all, "layers", json_null())
                                           : json_object_update_new(all, coefficients_json(model, schema));
        failed |= json_object_update_new(all, schema_json(schema));
    }
    failed |= json_object_update_new(all, aggregator_json(training));
    if (training->two_way_topology != NULL)
        failed |= json_object_set_new(all, "edges_used_in_both_directions", json_text(training->two_way_topology));
    failed |= json_object_update_new(all, sites_json(training, schema));
    failed |= json_object_set_new(all, "warnings", warnings_json(differences, schema, training));
    failed |= json_object_update_new(all, end_json(training));
    failed |= json_object_set_new(all, "verdict", verdict_json(training));
    failed |= json_object_update_new(all, check_json(training));
    if (!failed)
        return all;
    json_decref(all);
    return NULL;
}
