/* The summary of p2popt node, as text or as JSON. */
#include "operate/node_results.h"

#include "common/json_output.h"
#include "common/summary.h"
#include "common/swarm_arguments.h"
#include "operate/service_result.h"
#include "run/run_results.h"
#include "run/site_waits.h"

#include <math.h>
#include <p2popt/internal/node_details.h>
#include <p2popt/unstable/spec_traits.h>
#include <stdlib.h>
#include <string.h>

bool
node_has_tolerance(const p2p_swarm *swarm)
{
    return swarm != NULL && strtod(p2p_swarm_get(swarm, "tolerance"), NULL) > 0;
}

int
node_reached(p2p_node *node, const p2p_swarm *swarm)
{
    if (p2p_node_end(node) == P2P_END_TOLERANCE)
        return 1;
    if (swarm_is_continuous(swarm))
        return p2p_node_end(node) == P2P_END_FAILED ? 0 : -1;
    const p2p_verdict_record verdict = p2p_node_record(node);

    if (verdict.certificate != P2P_CERTIFICATE_NONE)
        return run_certificate_reached(&verdict, node_has_tolerance(swarm));
    return node_has_tolerance(swarm) || verdict.outcome == P2P_NOT_CONVERGED ? 0 : -1;
}

/* A service that is stopped has not failed to converge: its result is its latest model. */
static p2p_verdict_record
verdict_of(const p2p_node *node, const published_model *published)
{
    return published != NULL ? p2p_report_record(&published->report.report) : p2p_node_record(node);
}

/* A node with an iterate has its own verdict, unless that is of a robust fit which the service has not published. */
json_t *
node_earlier_verdict(p2p_node *node, const published_model *published)
{
    const bool has_own_verdict = p2p_node_solution(node).data != NULL && p2p_node_record(node).tolerated == 0;

    if (published != NULL || has_own_verdict || p2p_node_end(node) == P2P_END_FAILED)
        return NULL;
    return service_result_verdict();
}

void
node_print_json(const node_outcome *o, uint32_t rank)
{
    const p2p_report *r = o->last;
    const p2p_verdict_record verdict = verdict_of(o->node, o->published);
    json_t *object =
        json_pack("{s:I, s:s, s:I, s:o, s:I, s:o, s:o, s:o}", "rank", (json_int_t)rank, "end",
                  run_end_name(p2p_node_end(o->node)), "rounds", (json_int_t)r->round, "local_objective",
                  json_number(r->statistics->local_objective), "bits_sent", (json_int_t)r->statistics->bits_sent,
                  "seconds", json_number(r->statistics->seconds), "failed_sites", failed_sites_json(o->failed),
                  "unconfirmed_sites", failed_sites_unconfirmed_json(o->failed));

    if (p2p_report_has_scores(r)) {
        json_object_set_new(object, "objective", json_number(r->objective));
        json_add_quality(object, r->statistics->accuracy, r->statistics->validation_loss,
                         r->statistics->validation_accuracy);
    }
    json_object_set_new(object, "bytes_sent", json_integer((json_int_t)r->statistics->bytes_sent));
    json_object_set_new(object, "whole_run", json_boolean(!o->is_incomplete));
    json_object_set_new(object, "verdict",
                        o->earlier_verdict != NULL ? json_incref(o->earlier_verdict)
                                                   : run_verdict_json(&verdict, o->failed));
    site_shares_add_json(&o->shares, object);
    site_work_add_json(site_work_of(r), object);
    site_waits_add_json(r->statistics->waiting, object);
    slow_links_add_json(&o->slow, object);
    json_print(object, JSON_INDENT(2));
}

static void
print_period(const p2p_report *last)
{
    if (last->resumed > 0)
        summary_field("Note",
                      "not totals for the whole run: the time is counted from the restart, and the traffic omits "
                      "anything sent between round %u and the restart",
                      (unsigned)last->resumed);
    else
        summary_field("Note",
                      "not totals for the whole run: time and traffic are counted from when this process joined");
}

static const char *
text_at(const json_t *verdict, const char *key)
{
    const char *text = json_string_value(json_object_get(verdict, key));

    return text != NULL ? text : "";
}

static p2p_outcome
outcome_of(const p2p_verdict_record *verdict, const json_t *earlier)
{
    for (p2p_outcome outcome = P2P_CONVERGED; outcome < P2P_NOT_CONVERGED; outcome++)
        if (strcmp(text_at(earlier, "outcome"), p2p_outcome_name(outcome)) == 0)
            return outcome;
    return verdict->outcome;
}

static void
print_verdict(const node_outcome *o, const p2p_verdict_record *verdict)
{
    const bool is_certified = verdict->outcome == P2P_CONVERGED && verdict->measure < P2P_MEASURE_RESIDUAL;

    summary_print_bound(verdict, p2p_node_end(o->node));
    /* The usual text recommends another tolerance, which would not help a node that has left or never started. */
    if (p2p_node_end(o->node) == P2P_END_LEFT && p2p_verdict_lacks_check(verdict))
        summary_field("Verdict", "%s: this node left before the end of the run", p2p_outcome_name(verdict->outcome));
    else if (o->x.data == NULL && o->published == NULL)
        summary_field("Verdict", "%s: this node has no result, because it ended before its first round",
                      p2p_outcome_name(verdict->outcome));
    else if (!is_certified || swarm_has_seats(o->swarm))
        summary_print_verdict(verdict);
    summary_print_restart(verdict);
}

/* A node knows the global objective only from a convergence check. */
static void
print_quality(const node_outcome *o, const p2p_verdict_record *verdict)
{
    const p2p_report *r = o->last;

    if (!isnan(r->objective))
        summary_field("Objective", "%.3g on the data of %zu node%s", r->objective, r->included,
                      r->included == 1 ? "" : "s");
    else if (!isnan(r->statistics->local_objective))
        summary_field("Objective", "%.3g on this node's data only", r->statistics->local_objective);
    if (o->earlier_verdict != NULL)
        summary_field("Verdict", "%s", text_at(o->earlier_verdict, "message"));
    else
        print_verdict(o, verdict);
    if (p2p_report_has_scores(r))
        summary_print_scores(r->statistics->accuracy, r->statistics->validation_loss,
                             r->statistics->validation_accuracy);
    summary_print_overfitting(&o->validation);
    summary_print_minibatches(verdict->skipped_gradients, verdict->clipped_gradients);
}

/* An average with few entries is the whole result, which the user should not have to read from a file. */
static void
print_average(const node_outcome *o)
{
    enum { ENTRIES_MAX = 8, ENTRY_TEXT = 20 };
    char text[ENTRIES_MAX * ENTRY_TEXT] = "";

    if (!(p2p_spec_traits("problem", p2p_swarm_get(o->swarm, "problem")) & P2P_SPEC_AVERAGES) ||
        o->x.dim > ENTRIES_MAX)
        return;
    for (size_t k = 0; k < o->x.dim; k++)
        snprintf(text + strlen(text), ENTRY_TEXT, "%s%.8g", k > 0 ? " " : "", p2p_vec_get(o->x, k));
    summary_field("Average", "%s", text);
}

void
node_print_summary(const node_outcome *o, bool has_failed)
{
    const p2p_report *r = o->last;
    const p2p_verdict_record verdict = verdict_of(o->node, o->published);
    const summary_traffic sent = { .bytes = (double)r->statistics->bytes_sent,
                                   .bits = (double)r->statistics->bits_sent,
                                   .vectors = (double)r->statistics->vectors_sent,
                                   .whose = "by this node" };
    p2p_text notice;

    summary_print_run(&(summary_run){ .swarm = o->swarm,
                                      .dim = r->x.dim,
                                      .parameters = r->parameters,
                                      .end = has_failed ? P2P_END_FAILED : p2p_node_end(o->node),
                                      .outcome = outcome_of(&verdict, o->earlier_verdict),
                                      .rounds = r->round,
                                      .seconds = r->statistics->seconds });
    if (p2p_node_solver_notice(o->node, &notice))
        summary_field("Note", "%s", notice.s);
    if (has_failed)
        return;
    print_quality(o, &verdict);
    if (o->x.data != NULL)
        print_average(o);
    summary_print_traffic(o->swarm, r->x.dim, sent);
    if (o->is_incomplete)
        print_period(r);
    site_work_print(site_work_of(r), o->swarm, r->rank);
    site_waits_print(r->statistics->waiting, "this node",
                     p2p_swarm_label(o->swarm, r->statistics->waiting.slowest).s);
    slow_links_print(&o->slow, o->swarm);
    site_shares_print(&o->shares, &verdict);
}

/* The reason for a failure stays at its site, because it may quote the data. */
json_t *
node_public_summary(p2p_node *node, const p2p_report *last, const published_model *published)
{
    const p2p_verdict_record verdict = verdict_of(node, published);
    json_t *earlier = node_earlier_verdict(node, published);

    summary_capture_begin();
    summary_print_status(&(summary_run){ .end = p2p_node_end(node),
                                         .outcome = outcome_of(&verdict, earlier),
                                         .rounds = last->round,
                                         .seconds = last->statistics->seconds });
    if (earlier != NULL)
        summary_field("Verdict", "%s", text_at(earlier, "message"));
    else if (p2p_node_end(node) != P2P_END_FAILED)
        summary_print_verdict(&verdict);
    json_decref(earlier);
    return summary_capture_end();
}
