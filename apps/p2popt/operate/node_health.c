/* Reports the health of a running node as JSON or in the Prometheus text format. */
#include "operate/node_health.h"

#include "common/json_output.h"
#include "common/option_names.h"
#include "common/swarm_arguments.h"
#include "operate/refused_reload.h"
#include "operate/service_result.h"
#include "os_memory.h"
#include "run/site_waits.h"
#include "run/site_work.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The node's neighbours, to be freed; NULL without memory. */
static p2p_neighbour *
ask(p2p_node *node, p2p_health *health, p2p_statistics *statistics)
{
    p2p_neighbour *neighbours;

    health->size = sizeof *health;
    statistics->size = sizeof *statistics;
    p2p_node_health(node, health, statistics, NULL, 0);
    if ((neighbours = calloc(health->neighbours + 1, sizeof *neighbours)) == NULL)
        return NULL;
    neighbours->size = sizeof *neighbours;
    p2p_node_health(node, health, statistics, neighbours, health->neighbours);
    return neighbours;
}

static const char *
phase(const p2p_health *h)
{
    if (h->end != P2P_END_NONE)
        return "ended";
    return h->running ? "running" : "connecting";
}

/* ---- JSON */

/* Add the shares to the objects of the node and of its neighbours. */
static void
add_shares(json_t *object, p2p_node *node, const p2p_health *h)
{
    p2p_site_share *shares = calloc(h->neighbours + 1, sizeof *shares);
    const size_t count = p2p_node_shares(node, shares);

    for (size_t k = 0; k < count; k++) {
        const size_t place = k - (shares[k].rank > h->rank); /* the list has the node between its neighbours */
        json_t *neighbour = json_array_get(json_object_get(object, "neighbours"), place);

        if (!isnan(shares[k].use.share))
            json_add_share(shares[k].rank == h->rank ? object : neighbour, &shares[k].use);
    }
    free(shares);
}

static void
add_name(json_t *object, const p2p_swarm *swarm, size_t rank)
{
    if (p2p_swarm_node_name(swarm, rank) != NULL)
        json_object_set_new(object, "name", json_text(p2p_swarm_node_name(swarm, rank)));
}

static json_t *
neighbour_json(const p2p_neighbour *n, const p2p_swarm *swarm)
{
    json_t *object = json_pack(
        "{s:I, s:s, s:I, s:o, s:o, s:I, s:I, s:o, s:o, s:I, s:I, s:o}", "rank", (json_int_t)n->rank, "state",
        p2p_neighbour_state_name(n->state), "since_round", (json_int_t)n->since_round, "seconds",
        json_number(n->seconds), "reason", json_text(with_options(n->reason).s), "bytes_sent",
        (json_int_t)n->bytes_sent, "bytes_received", (json_int_t)n->bytes_received, "bits_per_second_out",
        json_number(n->rate_out), "bits_per_second_in", json_number(n->rate_in), "resyncs", (json_int_t)n->resyncs,
        "invalid_messages", (json_int_t)n->invalid_messages, "timeout", json_number(n->timeout));

    json_object_set_new(object, "exchanges", json_integer((json_int_t)n->exchanges));
    add_name(object, swarm, n->rank);
    return object;
}

static json_t *
out_of_reach(p2p_node *node, const p2p_swarm *swarm)
{
    json_t *ranks = json_array();

    for (size_t rank = 0; rank < p2p_swarm_size(swarm); rank++)
        if (p2p_node_misses(node, rank))
            json_array_append_new(ranks, json_integer((json_int_t)rank));
    return ranks;
}

static json_t *
named_rank(const p2p_swarm *swarm, size_t rank)
{
    json_t *object = json_pack("{s:I}", "rank", (json_int_t)rank);

    add_name(object, swarm, rank);
    return object;
}

/* Returns the members that the latest model does not include, each with its participation. swarm may be NULL. */
static json_t *
left_out_sites(const p2p_swarm *swarm)
{
    json_t *verdict = service_result_verdict(), *list = json_array();
    const json_t *all = json_object_get(json_object_get(verdict, "diagnostics"), "participation");

    for (size_t rank = 0; rank < json_array_size(all); rank++) {
        const char *word = json_string_value(json_array_get(all, rank));

        if (word == NULL || strcmp(word, p2p_participation_name(P2P_NODE_INCLUDED)) == 0 ||
            strcmp(word, p2p_participation_name(P2P_NODE_VACANT)) == 0)
            continue;
        json_t *site = named_rank(swarm, rank);

        json_object_set_new(site, "participation", json_text(word));
        json_array_append_new(list, site);
    }
    json_decref(verdict);
    return list;
}

/* Only a service has these members, and only while something is wrong. */
static void
add_troubles(json_t *object, const p2p_swarm *swarm)
{
    const refused_reload refusal = refused_reload_get();
    const size_t failures = service_result_failed_fits().count;
    json_t *left_out = left_out_sites(swarm);

    if (refusal.is_pending)
        json_object_set_new(object, "refused_reload", json_text(refusal.summary));
    if (failures > 0)
        json_object_set_new(object, "failed_fits", json_integer((json_int_t)failures));
    if (json_array_size(left_out) > 0)
        json_object_set(object, "left_out_sites", left_out);
    json_decref(left_out);
}

static json_t *
site_json(const p2p_swarm *swarm, size_t rank, p2p_site site)
{
    static const char *const states[] = { "unknown", "running", "waiting", "alone", "ended", "absent" };
    json_t *object = named_rank(swarm, rank);

    json_object_set_new(object, "state", json_string(states[site.state]));
    json_object_set_new(object, "round", json_integer(site.round));
    json_object_set_new(object, "age_seconds", json_number(site.age));
    if (site.awaited != rank)
        json_object_set_new(object, "waits_for", named_rank(swarm, site.awaited));
    return object;
}

/* The list exists only after a survey. It has no empty seats. */
static void
add_sites(json_t *object, p2p_node *node, const p2p_swarm *swarm)
{
    p2p_site *sites = calloc(p2p_swarm_size(swarm), sizeof *sites);
    const size_t pace = p2p_node_pace(node);

    if (pace != SIZE_MAX)
        json_object_set_new(object, "pace", named_rank(swarm, pace));
    if (p2p_node_sites(node, sites)) {
        json_t *list = json_array();

        for (size_t rank = 0; rank < p2p_swarm_size(swarm); rank++)
            if (!swarm_has_seats(swarm) || p2p_swarm_public_key(swarm, rank) != NULL)
                json_array_append_new(list, site_json(swarm, rank, sites[rank]));
        json_object_set_new(object, "sites", list);
    }
    free(sites);
}

static json_t *
health_json(p2p_node *node, const p2p_swarm *swarm)
{
    json_t *list = json_array(), *object;
    p2p_health h;
    p2p_statistics s;
    p2p_neighbour *neighbours = ask(node, &h, &s);

    for (size_t i = 0; neighbours != NULL && i < h.neighbours; i++)
        json_array_append_new(list, neighbour_json(&neighbours[i], swarm));
    free(neighbours);
    object = json_pack(
        "{s:I, s:s, s:I, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:o}",
        "rank", (json_int_t)h.rank, "state", phase(&h), "round", (json_int_t)h.round, "seconds",
        json_number(h.uptime), "compute_seconds", json_number(s.compute), "encode_seconds", json_number(s.encode),
        "decode_seconds", json_number(s.decode), "wait_seconds", json_number(h.wait), "consensus_distance",
        json_number(h.consensus), "optimality", json_number(s.optimality), "local_objective",
        json_number(s.local_objective), "objective_round", (json_int_t)h.objective_round, "bits_sent",
        (json_int_t)s.bits_sent, "bytes_sent", (json_int_t)s.bytes_sent, "bytes_received",
        (json_int_t)s.bytes_received, "refusals", (json_int_t)h.refusals, "invalid_messages",
        (json_int_t)h.invalid_messages, "resyncs", (json_int_t)h.resyncs, "resident_bytes",
        (json_int_t)p2pi_os_resident_bytes(), "neighbours", list);
    json_object_set_new(
        object, "nodes",
        json_integer((json_int_t)(swarm_has_seats(swarm) ? swarm_count_keys(swarm) : p2p_swarm_size(swarm))));
    json_object_set_new(object, "tolerated", json_integer((json_int_t)p2p_swarm_tolerated(swarm)));
    json_object_set_new(object, "reachable", json_integer((json_int_t)h.reachable));
    json_object_set_new(object, "out_of_reach", out_of_reach(node, swarm));
    json_object_set_new(object, "check_age_seconds", json_number(h.check_age));
    json_object_set_new(object, "checkpoint_age_seconds", json_number(h.checkpoint_age));
    json_object_set_new(object, "model_age_seconds", json_number(h.model_age));
    add_troubles(object, swarm);
    json_add_quality(object, s.accuracy, s.validation_loss, s.validation_accuracy);
    add_name(object, swarm, h.rank);
    add_shares(object, node, &h);
    add_sites(object, node, swarm);
    site_work_add_json((site_work){ s.local_steps, s.busy }, object);
    site_waits_add_json(s.waiting, object);
    return object;
}

json_t *
node_health_json(p2p_node *node, const p2p_swarm *swarm, const char *swarm_file)
{
    p2p_swarm *present = swarm_read_members(swarm, swarm_file);
    json_t *object = health_json(node, present != NULL ? present : swarm);

    p2p_swarm_destroy(&present);
    return object;
}

static double
fraction_at(const json_t *object, const char *key)
{
    const double number = json_number_at(object, key);

    return isnan(number) ? NAN : fmin(fmax(number, 0), 1);
}

static p2p_share
parse_share(const json_t *object)
{
    return (p2p_share){ .weight = fraction_at(object, "weight"),
                        .share = fraction_at(object, "share"),
                        .clipped = fraction_at(object, "clipped"),
                        .rejected = fraction_at(object, "rejected") };
}

static bool
parse_neighbour(json_t *object, p2p_neighbour *n)
{
    const char *state, *reason;
    json_int_t out, in;

    if (json_unpack(object, "{s:s, s:s, s:I, s:I}", "state", &state, "reason", &reason, "bytes_sent", &out,
                    "bytes_received", &in) != 0)
        return false;
    *n = (p2p_neighbour){ .size = sizeof *n, .bytes_sent = (uint64_t)out, .bytes_received = (uint64_t)in };
    snprintf(n->reason, sizeof n->reason, "%s", reason);
    for (n->state = P2P_NEIGHBOUR_CONNECTING; n->state <= P2P_NEIGHBOUR_STANDBY; n->state++)
        if (strcmp(state, p2p_neighbour_state_name(n->state)) == 0)
            return true;
    return false;
}

static void
parse_measurements(const json_t *object, p2p_health *h, p2p_statistics *s)
{
    h->round = (uint32_t)json_integer_value(json_object_get(object, "round"));
    s->bytes_sent = (uint64_t)json_integer_value(json_object_get(object, "bytes_sent"));
    h->uptime = json_number_at(object, "seconds");
    s->compute = json_number_at(object, "compute_seconds");
    s->encode = json_number_at(object, "encode_seconds");
    s->decode = json_number_at(object, "decode_seconds");
    h->consensus = json_number_at(object, "consensus_distance");
    s->optimality = json_number_at(object, "optimality");
    s->local_objective = json_number_at(object, "local_objective");
    s->accuracy = json_number_at(object, "accuracy");
    s->validation_loss = json_number_at(object, "validation_loss");
    s->validation_accuracy = json_number_at(object, "validation_accuracy");
    s->waiting = site_waits_from_json(object);
}

/*
 * The library has replaced the control characters, but an escape could bring them back. A node needs only two
 * escapes.
 */
json_t *
node_health_loads(const char *text)
{
    char *copy = strdup(text);
    json_t *object;

    if (copy == NULL)
        return NULL;
    for (char *at = copy; (at = strchr(at, '\\')) != NULL && at[1] != '\0'; at += 2)
        if (at[1] != '"' && at[1] != '\\')
            *at = '?';
    object = json_loads(copy, 0, NULL);
    free(copy);
    return object;
}

p2p_status
node_health_parse(const char *text, p2p_health *health, p2p_statistics *statistics, p2p_neighbour *neighbours,
                  p2p_share *shares)
{
    json_t *object = node_health_loads(text), *list = NULL;
    const char *state = "";
    bool valid = json_unpack(object, "{s:s, s:o}", "state", &state, "neighbours", &list) == 0 &&
                 json_array_size(list) == health->neighbours;

    for (size_t i = 0; valid && i < health->neighbours; i++) {
        valid = parse_neighbour(json_array_get(list, i), &neighbours[i]);
        shares[i + 1] = parse_share(json_array_get(list, i));
    }
    shares[0] = parse_share(object);
    health->running = strcmp(state, "running") == 0;
    health->end = strcmp(state, "ended") == 0 ? P2P_END_STOPPED : P2P_END_NONE; /* the state does not say why */
    parse_measurements(object, health, statistics);
    json_decref(object);
    return valid ? P2P_OK
                 : p2p_fail(P2P_EPROTO, "invalid reply: expected the status of a node with %zu neighbours",
                            health->neighbours);
}

/* ---- Prometheus */

static void
family(FILE *out, const char *name, const char *type, const char *help)
{
    fprintf(out, "# HELP p2popt_%s %s\n# TYPE p2popt_%s %s\n", name, help, name, type);
}

static void
counter(FILE *out, const char *name, const char *help, uint64_t value)
{
    family(out, name, "counter", help);
    fprintf(out, "p2popt_%s %" PRIu64 "\n", name, value);
}

static void
gauge(FILE *out, const char *name, const char *help, double value)
{
    family(out, name, "gauge", help);
    fprintf(out, isnan(value) ? "p2popt_%s NaN\n" : "p2popt_%s %.9g\n", name, value);
}

static void
print_seconds(FILE *out, const p2p_health *h, const p2p_statistics *s)
{
    const struct {
        const char *what;
        double seconds;
    } parts[] = { { "compute", s->compute }, { "encode", s->encode }, { "decode", s->decode }, { "wait", h->wait } };

    family(out, "seconds_total", "counter", "Seconds that the node spent in each activity.");
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++)
        fprintf(out, "p2popt_seconds_total{in=\"%s\"} %.6f\n", parts[i].what, parts[i].seconds);
}

static void
print_neighbours(FILE *out, const p2p_neighbour *n, size_t count)
{
    family(out, "neighbour_state", "gauge", "1 for the current state of each neighbour, otherwise 0.");
    for (size_t i = 0; i < count; i++)
        for (p2p_neighbour_state s = P2P_NEIGHBOUR_CONNECTING; s <= P2P_NEIGHBOUR_STANDBY; s++)
            fprintf(out, "p2popt_neighbour_state{neighbour=\"%u\",state=\"%s\"} %d\n", (unsigned)n[i].rank,
                    p2p_neighbour_state_name(s), n[i].state == s);
    family(out, "bytes_total", "counter", "Bytes on the wire, headers included.");
    for (size_t i = 0; i < count; i++)
        fprintf(out,
                "p2popt_bytes_total{neighbour=\"%u\",direction=\"out\"} %" PRIu64 "\n"
                "p2popt_bytes_total{neighbour=\"%u\",direction=\"in\"} %" PRIu64 "\n",
                (unsigned)n[i].rank, n[i].bytes_sent, (unsigned)n[i].rank, n[i].bytes_received);
    family(out, "bits_per_second", "gauge", "Bits per second, averaged over at least the last second.");
    for (size_t i = 0; i < count; i++)
        fprintf(out,
                "p2popt_bits_per_second{neighbour=\"%u\",direction=\"out\"} %.0f\n"
                "p2popt_bits_per_second{neighbour=\"%u\",direction=\"in\"} %.0f\n",
                (unsigned)n[i].rank, n[i].rate_out, (unsigned)n[i].rank, n[i].rate_in);
    family(out, "neighbour_resyncs_total", "counter", "Number of resynchronisations of the edge.");
    for (size_t i = 0; i < count; i++)
        fprintf(out, "p2popt_neighbour_resyncs_total{neighbour=\"%u\"} %" PRIu64 "\n", (unsigned)n[i].rank,
                n[i].resyncs);
    family(out, "neighbour_exchanges_total", "counter",
           "Exchanges in which all of the neighbour's messages were used.");
    for (size_t i = 0; i < count; i++)
        fprintf(out, "p2popt_neighbour_exchanges_total{neighbour=\"%u\"} %" PRIu64 "\n", (unsigned)n[i].rank,
                n[i].exchanges);
}

static void
print_troubles(FILE *out)
{
    json_t *left_out = left_out_sites(NULL);

    gauge(out, "last_reload_successful", "0 from a refused reload of the data until the next successful one.",
          !refused_reload_get().is_pending);
    gauge(out, "failed_fits", "Fits of a robust service that have given no model since the latest one.",
          (double)service_result_failed_fits().count);
    gauge(out, "left_out_sites", "Members that the latest model of continuous mode lacks or excludes.",
          (double)json_array_size(left_out));
    json_decref(left_out);
}

char *
node_health_metrics(p2p_node *node, size_t *len)
{
    p2p_health h;
    p2p_statistics s;
    p2p_neighbour *neighbours = ask(node, &h, &s);
    char *text = NULL;
    FILE *out = neighbours != NULL ? open_memstream(&text, len) : NULL;

    if (out != NULL) {
        counter(out, "rounds_total", "Rounds completed.", h.round);
        counter(out, "bits_sent_total", "Payload bits of the vectors sent, counting each message once.", s.bits_sent);
        print_seconds(out, &h, &s);
        print_neighbours(out, neighbours, h.neighbours);
        gauge(out, "reachable_nodes", "Reachable nodes, including this one.", (double)h.reachable);
        gauge(out, "check_age_seconds", "Seconds since the last convergence check.", h.check_age);
        gauge(out, "checkpoint_age_seconds", "Seconds since the last checkpoint was written.", h.checkpoint_age);
        gauge(out, "model_age_seconds", "Seconds since the latest converged model, in continuous mode.", h.model_age);
        print_troubles(out);
        gauge(out, "consensus_distance", "Root mean square distance to the neighbours.", h.consensus);
        gauge(out, "optimality", "Optimality measure of the last convergence check, such as a bound on f - f*.",
              s.optimality);
        gauge(out, "local_objective", "Local objective at the node's iterate, as of its last report.",
              s.local_objective);
        gauge(out, "accuracy", "Fraction of the node's samples that are classified correctly.", s.accuracy);
        gauge(out, "validation_loss", "Loss on the validation data.", s.validation_loss);
        gauge(out, "validation_accuracy", "Accuracy on the validation data.", s.validation_accuracy);
        counter(out, "refusals_total", "Rejected nodes and keys.", h.refusals);
        counter(out, "invalid_messages_total", "Messages discarded as unusable.", h.invalid_messages);
        counter(out, "resyncs_total", "Number of resynchronisations of all edges.", h.resyncs);
        gauge(out, "resident_memory_bytes", "Memory used by the process.", (double)p2pi_os_resident_bytes());
        fclose(out);
    }
    free(neighbours);
    return text;
}
