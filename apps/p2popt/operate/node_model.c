/* Writes the model file and prints advice for a single node, which has only its local data. */
#include "operate/node_model.h"

#include "operate/refused_reload.h"
#include "run/model_output.h"
#include "run/slow_run.h"

#include <math.h>
#include <p2popt/internal/statistics.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/* The problem and the solution of the node in double precision. */
typedef struct {
    p2p_problem *problem;
    double *x;
    double *hessian; /* NULL unless the point may be one of many optima, or there may be none */
} solved;

static bool
is_stationary(const node_outcome *o)
{
    return p2p_report_record(o->last).outcome == P2P_STATIONARY;
}

static p2p_status
open_solved(solved *out, const node_outcome *o)
{
    const p2p_view x = o->x;

    if ((out->x = calloc(x.dim, sizeof *out->x)) == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for the solution");
    p2p_vec_convert((p2p_vec){ out->x, x.dim, P2P_F64 }, x);
    out->hessian = p2p_node_hessian(o->node);
    P2P_TRY(p2p_problem_new_builtin(&out->problem, p2p_swarm_get(o->swarm, "problem"), p2p_node_data(o->node),
                                    P2P_F64, o->last->rank, p2p_swarm_size(o->swarm),
                                    strtoull(p2p_swarm_get(o->swarm, "seed"), NULL, 10)));
    return p2p_problem_bound_coefficients(out->problem, o->swarm);
}

static void
close_solved(solved *self)
{
    p2p_problem_destroy(&self->problem);
    free(self->x);
    free(self->hessian);
}

/* The values of the estimate must be from the sites that the file names. */
static bool
has_estimate(const node_outcome *o)
{
    for (size_t rank = 0; rank < p2p_swarm_size(o->swarm); rank++) {
        const p2p_absence *a = failed_sites_at(o->failed, rank);

        if (a != NULL && (a->until != P2P_STILL_ABSENT ? a->until : a->from) >= o->estimate.round)
            return false;
    }
    return !isnan(o->estimate.value);
}

void
node_model_choose(node_outcome *o, const last_model *kept)
{
    const p2p_end end = p2p_node_end(o->node);
    const p2p_verdict_record verdict = p2p_node_record(o->node);

    o->x = end != P2P_END_FAILED ? p2p_node_solution(o->node) : (p2p_view){ 0 };
    o->round = o->last->round;
    /* A certificate refers to the model after the final passes, which also follow a stop. */
    const bool has_certificate =
        p2p_verdict_has_statistics(&verdict) && verdict.certificate != P2P_CERTIFICATE_NO_QUORUM;
    /* After a stop, the node may also return the mean of all models, or the last point that passed a descent test. */
    const bool has_other_point = end == P2P_END_STOPPED && o->x.data != NULL && o->x.data != kept->source;

    /* In continuous mode, the columns may have changed since the last round. */
    const bool has_kept = kept->round > 0 && kept->x.dim == p2p_node_solution(o->node).dim;

    if (end >= P2P_END_STOPPED && has_kept && !has_certificate && !has_other_point) {
        o->x = p2p_view_of(kept->x);
        o->round = kept->round;
    }
}

p2p_status
node_model_publish(published_model *self, const p2p_report *report)
{
    node_model_clear_published(self);
    P2P_TRY(p2p_stored_report_set(&self->report, report));
    last_model_take(&self->model, report->x, report->x.type, report->round);
    if (self->model.x.data == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for a model of %zu parameters", report->x.dim);
    self->time = (double)time(NULL);
    return P2P_OK;
}

bool
node_model_use_published(node_outcome *o, const published_model *published)
{
    if (published == NULL || published->time == 0)
        return false;
    o->last = &published->report.report;
    o->x = p2p_view_of(published->model.x);
    o->round = published->model.round;
    o->checked_at = published->time;
    o->reached = 1;
    o->estimate.value = NAN;
    return true;
}

void
node_model_clear_published(published_model *self)
{
    p2p_stored_report_clear(&self->report);
    last_model_clear(&self->model);
    self->time = 0;
    self->lacks_columns = false;
}

/* The result borrows from `s` and `verdict`. */
static model_output
model_of(const node_outcome *o, const solved *s, const p2p_verdict_record *verdict)
{
    const bool estimated = isnan(o->last->objective) && has_estimate(o);
    p2p_training training = { .problem = p2p_swarm_get(o->swarm, "problem"),
                              .two_way_topology = p2p_swarm_two_way_topology(o->swarm),
                              .data = p2p_swarm_get(o->swarm, "data"),
                              .nodes = p2p_swarm_size(o->swarm),
                              .swarm = o->swarm,
                              .value = estimated ? o->estimate.value : o->last->objective,
                              .value_is_estimate = estimated,
                              .bound = model_output_bound(o->last->end, verdict),
                              .tolerance = strtod(p2p_swarm_get(o->swarm, "tolerance"), NULL),
                              .outcome = verdict->outcome,
                              .rounds = o->round,
                              .tolerated = p2p_swarm_tolerated(o->swarm),
                              .end = o->checked_at > 0 ? P2P_END_NONE : p2p_node_end(o->node),
                              .warning = o->warning,
                              .verdict = verdict,
                              .time = o->checked_at,
                              .hessian = s->hessian,
                              .is_stationary = is_stationary(o) };

    if (o->checked_at > 0)
        training.bound = model_output_bound(P2P_END_TOLERANCE, verdict);
    site_shares_describe(&o->shares, &training);
    return (model_output){ .problem = s->problem, .x = s->x, .training = training, .failed = o->failed };
}

p2p_status
node_model_save(const node_outcome *o, p2p_save *save, const char *folder)
{
    solved s = { 0 };
    p2p_status st = p2p_node_data(o->node) != NULL ? open_solved(&s, o) : P2P_OK;
    const p2p_verdict_record verdict = p2p_report_record(o->last);
    const model_output model = model_of(o, &s, &verdict);

    if (st == P2P_OK)
        st = model_output_save(&model, save, folder);
    close_solved(&s);
    return st;
}

/* Returns true if the list had such a warning. */
static bool
remove_refusal(json_t *warnings)
{
    for (size_t i = 0; i < json_array_size(warnings); i++) {
        const char *text = json_string_value(json_array_get(warnings, i));

        if (text != NULL && strncmp(text, REFUSED_RELOAD_PREFIX, strlen(REFUSED_RELOAD_PREFIX)) == 0)
            return json_array_remove(warnings, i) == 0;
    }
    return false;
}

static p2p_status
update_refusal(json_t *model, p2p_save *save, const char *path)
{
    const refused_reload refusal = refused_reload_get();
    json_t *warnings = json_object_get(model, "warnings");
    FILE *stream;

    if (!json_is_array(warnings))
        return p2p_fail(P2P_EIO, "%s: cannot be read as a model", path);
    if (!remove_refusal(warnings) && !refusal.is_pending)
        return P2P_OK;
    if (refusal.is_pending && json_array_insert_new(warnings, 0, json_string(refusal.summary)) != 0)
        return p2p_fail(P2P_ENOMEM, "%s: no memory", path);
    P2P_TRY(p2p_save_open(save, path, P2P_FILE_PLAIN, &stream));
    if (json_dumpf(model, stream, JSON_INDENT(2)) != 0 && !ferror(stream))
        return p2p_fail(P2P_ENOMEM, "%s: no memory", path);
    fputc('\n', stream);
    return P2P_OK;
}

/* The file is edited, because the node cannot write it anew after a restart, a reload or the start of another fit. */
p2p_status
node_model_update_refusal(const char *folder)
{
    p2p_save save = { 0 };
    char path[4200];

    snprintf(path, sizeof path, "%s/model.json", folder);
    json_t *model = json_load_file(path, 0, NULL);
    const p2p_status st = p2p_save_finish(&save, update_refusal(model, &save, path));

    json_decref(model);
    return st;
}

void
node_model_print(const node_outcome *outcome, FILE *out)
{
    node_outcome kept = *outcome;
    const node_outcome *o = node_model_use_published(&kept, outcome->published) ? &kept : outcome;
    solved s = { 0 };

    if (o->earlier_verdict != NULL || (o->published != NULL && o->published->lacks_columns))
        return;
    if (o->x.data != NULL && p2p_node_data(o->node) != NULL && open_solved(&s, o) == P2P_OK) {
        const p2p_verdict_record verdict = p2p_report_record(o->last);
        const model_output model = model_of(o, &s, &verdict);

        model_output_print(&model, out);
        if (model.training.tolerated > 0) /* a robust swarm may have dropped categories of this site */
            model_output_print_caveats(&model, out);
    }
    close_solved(&s);
}

void
node_model_explain(const node_outcome *o, FILE *out)
{
    solved s = { 0 };
    slow_run run = { .swarm = o->swarm,
                     .parts = &s.problem,
                     .count = 1,
                     .data = p2p_node_data(o->node),
                     .parameters = o->last->parameters,
                     .rounds = o->last->round,
                     .end = o->last->end,
                     .inaccurate = o->reached == 0 };

    if (o->x.data != NULL && slow_run_is(&run) && open_solved(&s, o) == P2P_OK) {
        run.x = s.x;
        slow_run_explain(&run, out);
    }
    close_solved(&s);
}

/* The kept data of the node, which are part of its checkpoints. */
typedef struct {
    double value, rounds;
} kept_estimate;

double
node_model_saved_estimate(p2p_node *node, const p2p_report *last)
{
    kept_estimate kept;

    if (last->resumed != last->round || p2p_node_get_app_state(node, &kept, sizeof kept) != sizeof kept)
        return NAN;
    return kept.rounds == last->round ? kept.value : NAN;
}

/* A mean needs about one round for each edge of a path. Twice as many leave a margin. */
void
node_model_estimate(node_estimate *self, p2p_node *node, p2p_swarm *swarm, uint32_t round, const p2p_report *last)
{
    kept_estimate kept = { last->statistics->local_objective, p2p_node_record(node).round_limit };
    const p2p_topology *topology;

    if (!isnan(self->value) || !isfinite(kept.value) || p2p_swarm_tolerated(swarm) > 0)
        return;
    if (p2p_swarm_topology(swarm, &topology) != P2P_OK ||
        round + 2 * (p2p_topology_diameter(topology) + 1) < kept.rounds)
        return;
    if (self->round == 0)
        self->round = last->round;
    if (p2p_node_mean(node, &kept.value, 1) != P2P_OK)
        return;
    p2p_node_set_app_state(node, &kept, sizeof kept);
    self->value = kept.value;
}
