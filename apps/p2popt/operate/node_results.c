#include "operate/node_results.h"

#include "common/json_output.h"
#include "common/summary.h"
#include "common/swarm_arguments.h"
#include "run/run_results.h"
#include "run/site_waits.h"

#include <stdlib.h>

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
    if (swarm_is_service(swarm))
        return -1;
    const p2p_verdict verdict = node_verdict(node);

    if (verdict.proof != P2P_PROOF_NONE)
        return run_proof_reached(&verdict, node_has_tolerance(swarm));
    return node_has_tolerance(swarm) || verdict.outcome == P2P_NOT_CONVERGED ? 0 : -1;
}

static json_t *
members_json(const p2p_verdict *verdict)
{
    json_t *members = json_array();

    for (int seat = 0; seat < P2P_SEATS_MAX; seat++)
        if (p2p_verdict_has_member(verdict, (size_t)seat))
            json_array_append_new(members, json_integer(seat));
    return members;
}

void
node_print_json(const node_outcome *o, uint32_t rank)
{
    const p2p_report *r = o->last;
    const p2p_verdict verdict = node_verdict(o->node);
    json_t *object = json_pack(
        "{s:I, s:s, s:I, s:o, s:o, s:o, s:I, s:o, s:o, s:o}", "rank", (json_int_t)rank, "end",
        run_end_name(p2p_node_end(o->node)), "rounds", (json_int_t)r->round, "reached",
        o->reached < 0 ? json_null() : json_boolean(o->reached), "local_value", json_number(r->value), "residual",
        json_number(r->residual), "payload_bits", (json_int_t)r->bits_sent, "seconds", json_number(r->seconds),
        "failed_sites", failed_sites_json(o->failed), "unconfirmed_sites", failed_sites_unconfirmed_json(o->failed));

    if (p2p_report_has_scores(r)) {
        json_object_set_new(object, "value", json_number(r->objective));
        json_add_quality(object, r->accuracy, r->validation_value, r->validation_accuracy);
    }
    json_object_set_new(object, "bytes_out", json_integer((json_int_t)r->bytes_out));
    json_object_set_new(object, "whole_run", json_boolean(!o->is_incomplete));
    json_object_set_new(object, "verdict", run_verdict_json(&verdict, o->failed));
    if (swarm_has_seats(o->swarm))
        json_object_set_new(json_object_get(object, "verdict"), "members", members_json(&verdict));
    site_shares_add_json(&o->shares, object);
    site_work_add_json(site_work_of(r), object);
    site_waits_add_json(r->waiting, object);
    json_print(object, JSON_INDENT(2));
}

static void
print_period(const p2p_report *last)
{
    if (last->resumed > 0)
        printf("not totals of the run: the time counts from the restart, and the bytes lack any between round %u and "
               "the restart\n",
               (unsigned)last->resumed);
    else
        puts("not totals of the run: the time and the bytes count from the moment at which this process has joined");
}

void
node_print_summary(const node_outcome *o)
{
    static const char *const ends[] = { "",        "all rounds done", "tolerance reached",
                                        "stopped", "failed",          "left the swarm" };
    const p2p_end end = p2p_node_end(o->node);
    const p2p_verdict verdict = node_verdict(o->node);
    const bool is_proven = verdict.outcome == P2P_CONVERGED && verdict.measure < P2P_MEASURE_RESIDUAL;
    const summary_traffic sent = { (double)o->last->bytes_out, (double)o->last->bits_sent,
                                   (double)o->last->vectors_sent, "from this node" };

    summary_print_settings(stdout, "", o->swarm, o->last->x.dim, o->last->parameters);
    printf("%s after round %u: %s", ends[end], (unsigned)o->last->round,
           p2p_quantity_format(P2P_TIME, o->last->seconds).s);
    if (verdict.measure == P2P_MEASURE_BOUND)
        printf("; bound %.3g for the data of %zu nodes", verdict.figure, o->last->checked);
    if (!is_proven || swarm_has_seats(o->swarm))
        printf("%s%s", verdict.measure == P2P_MEASURE_NONE && verdict.proof == P2P_PROOF_NONE ? "; " : "\n",
               p2p_verdict_text(&verdict).s);
    putchar('\n');
    summary_print_traffic(o->swarm, o->last->x.dim, sent);
    if (o->is_incomplete)
        print_period(o->last);
    site_work_print(site_work_of(o->last), o->swarm, o->last->rank);
    site_waits_print(o->last->waiting, "this node", p2p_swarm_label(o->swarm, o->last->waiting.slowest).s);
    site_shares_print(&o->shares, &verdict, stdout);
}
