/* p2popt status: shows the state of a running node and its neighbours. */
#include "commands.h"
#include "common/certificate.h"
#include "common/digits.h"
#include "common/json_output.h"
#include "common/plugin_arguments.h"
#include "common/terminal.h"
#include "operate/control_socket.h"
#include "operate/node_health.h"
#include "operate/status_page.h"
#include "run/site_waits.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <time.h>

enum { OPTION_JSON = 256, OPTION_ALL, OPTION_SWARM, OPTION_CERTIFICATE, OPTION_WEB, TIMEOUT = 10 /* seconds */ };
/* A node begins a survey at its next tick, and shows the replies at a later one. Ticks are at most a second apart. */
enum { SURVEY_SECONDS = 5, POLLS_PER_SECOND = 4 };

static double
number(const json_t *object, const char *key)
{
    return json_number_value(json_object_get(object, key));
}

/* Another machine has said it, and it goes to a terminal. */
static const char *
text(const json_t *object, const char *key)
{
    const char *value = json_string_value(json_object_get(object, key));

    for (const char *c = value; c != NULL && *c != '\0'; c++)
        if (iscntrl((unsigned char)*c))
            return "(not printable)";
    return value ? value : "";
}

/* "2 (bonn)", or "2". */
static p2p_node_label
label(const json_t *node)
{
    const char *name = text(node, "name");
    p2p_node_label out;

    snprintf(out.s, sizeof out.s, *name != '\0' ? "%.0f (%s)" : "%.0f%s", number(node, "rank"), name);
    return out;
}

static void
print_neighbour(const json_t *n, int width)
{
    printf("%-*s %-10s %10.0f %8s %9.0f %11s %11s %7.0f  %s\n", width, label(n).s, text(n, "state"),
           number(n, "since_round"), p2p_quantity_format(P2P_TIME, number(n, "seconds")).s, number(n, "exchanges"),
           p2p_quantity_format(P2P_RATE, number(n, "bits_per_second_out") / 8).s,
           p2p_quantity_format(P2P_RATE, number(n, "bits_per_second_in") / 8).s, number(n, "resyncs"),
           text(n, "reason"));
}

/* Where the node's iterate stands, as far as that is known. */
static void
print_iterate(const json_t *status)
{
    static const struct {
        const char *key, *name;
    } metrics[] = { { "local_objective", "local objective" },
                    { "optimality", "optimality" },
                    { "consensus_distance", "consensus distance" },
                    { "accuracy", "accuracy" },
                    { "validation_loss", "validation loss" } };
    char line[256] = "";

    for (size_t i = 0; i < sizeof metrics / sizeof *metrics; i++) {
        const size_t used = strlen(line);
        char when[32] = "";

        if (!json_is_number(json_object_get(status, metrics[i].key)))
            continue;
        if (i == 0)
            snprintf(when, sizeof when, " after round %.0f", number(status, "objective_round"));
        snprintf(line + used, sizeof line - used, "%s%s %.*g%s", used > 0 ? ", " : "", metrics[i].name,
                 NEAR_ONE(number(status, metrics[i].key)), when);
    }
    if (line[0] != '\0')
        terminal_line(stdout, "iterate: %s", line);
}

static void
print_waits(const json_t *status, const json_t *neighbours)
{
    const p2p_waiting waiting = site_waits_from_json(status);
    char slowest[sizeof(p2p_node_label) + 8] = "";

    for (size_t i = 0; i < json_array_size(neighbours); i++)
        if (number(json_array_get(neighbours, i), "rank") == (double)waiting.slowest)
            snprintf(slowest, sizeof slowest, "node %s", label(json_array_get(neighbours, i)).s);
    site_waits_print(waiting, "since its first round, the node", slowest);
}

typedef struct {
    char s[64];
} age_text;

/* "last check 3 s ago", or "no check". */
static age_text
age_of(const json_t *status, const char *key, const char *event)
{
    age_text out;

    if (json_is_number(json_object_get(status, key)))
        snprintf(out.s, sizeof out.s, "last %s %s ago", event, p2p_quantity_format(P2P_TIME, number(status, key)).s);
    else
        snprintf(out.s, sizeof out.s, "no %s", event);
    return out;
}

static void
print_swarm(const json_t *status)
{
    if (number(status, "reachable") > 0)
        terminal_line(stdout, "swarm: %.0f of %.0f nodes reachable, %s, %s", number(status, "reachable"),
                      number(status, "nodes"), age_of(status, "check_age_seconds", "check").s,
                      age_of(status, "checkpoint_age_seconds", "checkpoint").s);
    if (json_is_number(json_object_get(status, "model_age_seconds")))
        terminal_line(stdout, "continuous mode: %s", age_of(status, "model_age_seconds", "converged model").s);
}

/* What is wrong with a service that otherwise looks healthy. */
static void
print_troubles(const json_t *status)
{
    const json_t *left_out = json_object_get(status, "left_out_sites");

    for (size_t i = 0; i < json_array_size(left_out); i++)
        terminal_line(stdout, "warning: node %s is %s from the latest model", label(json_array_get(left_out, i)).s,
                      text(json_array_get(left_out, i), "participation"));
    if (number(status, "failed_fits") > 1)
        terminal_line(stdout, "warning: the last %.0f fits gave no certified model", number(status, "failed_fits"));
    else if (number(status, "failed_fits") > 0)
        terminal_line(stdout, "warning: the last fit gave no certified model");
    if (json_object_get(status, "failed_fit_reason") != NULL)
        terminal_line(stdout, "reason: %s", text(status, "failed_fit_reason"));
    if (json_object_get(status, "refused_reload") != NULL)
        terminal_line(stdout, "warning: %s", text(status, "refused_reload"));
    if (json_object_get(status, "refused_reload_reason") != NULL)
        terminal_line(stdout, "reason: %s", text(status, "refused_reload_reason"));
}

static bool
is_starting(const json_t *status)
{
    return strcmp(text(status, "state"), "connecting") == 0;
}

/* Returns the reason why the node cannot ask the other sites, or NULL. */
static const char *
why_no_survey(const json_t *status)
{
    if (number(status, "tolerated") > 0)
        return "sites in a robust swarm do not forward each other's status; ask each one with --swarm FILE SITE";
    return is_starting(status) ? "the node cannot query the other sites until the run has started" : NULL;
}

static void
print_pace(const json_t *status)
{
    const json_t *site = json_object_get(status, "pace");

    if (site != NULL)
        terminal_line(stdout, is_starting(status) ? "start: waiting for node %s" : "pace: set by node %s",
                      label(site).s);
}

static void
print_sites(const json_t *status)
{
    const json_t *sites = json_object_get(status, "sites");
    size_t width = strlen("site");

    for (size_t i = 0; i < json_array_size(sites); i++)
        width = MAX(width, strlen(label(json_array_get(sites, i)).s));
    printf("%-*s %-10s %10s %10s  %s\n", (int)width, "site", "state", "round", "last seen", "waits for");
    for (size_t i = 0; i < json_array_size(sites); i++) {
        const json_t *site = json_array_get(sites, i), *awaited = json_object_get(site, "waits_for");
        const bool has_news = json_is_number(json_object_get(site, "age_seconds"));
        char round[32] = "-";

        if (json_object_get(site, "round") != NULL)
            snprintf(round, sizeof round, "%.0f", number(site, "round"));
        printf("%-*s %-10s %10s %10s  %s\n", (int)width, label(site).s, text(site, "state"), round,
               has_news ? p2p_quantity_format(P2P_TIME, number(site, "age_seconds")).s : "-",
               awaited != NULL ? label(awaited).s : "");
    }
    if (why_no_survey(status) != NULL)
        terminal_line(stdout, "%zu of %.0f sites, as this node sees them: %s", json_array_size(sites),
                      number(status, "nodes"), why_no_survey(status));
}

static void
print_table(const json_t *status, bool shows_all)
{
    const double seconds = number(status, "seconds"), share = seconds > 0 ? 100 / seconds : 0;
    const json_t *neighbours = json_object_get(status, "neighbours");
    size_t width = strlen("neighbour");

    for (size_t i = 0; i < json_array_size(neighbours); i++)
        width = MAX(width, strlen(label(json_array_get(neighbours, i)).s));
    terminal_line(
        stdout,
        "node %s: %s, round %.0f, up for %s: %.0f %% computing, %.0f %% encoding, %.0f %% decoding, %.0f %% waiting",
        label(status).s, text(status, "state"), number(status, "round"), p2p_quantity_format(P2P_TIME, seconds).s,
        share * number(status, "compute_seconds"), share * number(status, "encode_seconds"),
        share * number(status, "decode_seconds"), share * number(status, "wait_seconds"));
    print_swarm(status);
    print_troubles(status);
    print_waits(status, neighbours);
    print_pace(status);
    print_iterate(status);
    if (shows_all) {
        print_sites(status);
        return;
    }
    printf("%-*s %-10s %10s %8s %9s %11s %11s %7s  %s\n", (int)width, "neighbour", "state", "from round", "for",
           "exchanges", "out", "in", "resyncs", "reason");
    for (size_t i = 0; i < json_array_size(neighbours); i++)
        print_neighbour(json_array_get(neighbours, i), (int)width);
}

/* site: a name or an endpoint. Only an endpoint has a colon, unless a name matches. */
static p2p_status
find_endpoint(const p2p_swarm *swarm, const char *swarm_file, const char *site, const char **endpoint)
{
    const size_t rank = p2p_swarm_find_name(swarm, site);

    *endpoint = rank != SIZE_MAX ? p2p_swarm_endpoint(swarm, rank) : NULL;
    if (*endpoint != NULL)
        return P2P_OK;
    *endpoint = site;
    if (strchr(site, ':') != NULL)
        return P2P_OK;
    return p2p_fail(P2P_EINVAL, "site %s: expected a name or an endpoint listed in %s", site, swarm_file);
}

/* At any machine, as a member of the swarm. */
static p2p_status
ask_there(const char *swarm_file, const char *certificate, const char *site, bool surveys, json_t **answer)
{
    const char *endpoint = NULL;
    p2p_identity identity;
    p2p_swarm *swarm;
    char *text = NULL;
    p2p_status st = p2p_swarm_read(&swarm, swarm_file);

    if (st == P2P_OK)
        st = find_endpoint(swarm, swarm_file, site, &endpoint);
    if (st == P2P_OK && certificate != NULL)
        st = certificate_read(certificate, &identity);
    if (st == P2P_OK)
        st = (surveys ? p2p_swarm_survey : p2p_swarm_ask)(swarm, certificate != NULL ? &identity : NULL, endpoint,
                                                          TIMEOUT, &text);
    p2p_identity_clear(&identity);
    p2p_swarm_destroy(&swarm);
    if (st == P2P_OK && (*answer = node_health_loads(text)) == NULL)
        st = p2p_fail(P2P_EPROTO, "%s: its answer is not JSON", site);
    free(text);
    return st;
}

static p2p_status
ask(const char *swarm_file, const char *certificate, const char *endpoint, bool surveys, json_t **answer)
{
    if (swarm_file != NULL)
        return ask_there(swarm_file, certificate, endpoint, surveys, answer);
    return control_socket_ask(endpoint, surveys ? "survey" : "status", answer);
}

/* A site that has given no sign in these seconds has not replied. Returns true if none of them is still expected. */
static bool
mark_silent_sites(json_t *sites, double seconds)
{
    bool is_complete = sites != NULL;

    for (size_t i = 0; i < json_array_size(sites); i++) {
        json_t *site = json_array_get(sites, i);

        if (json_number_at(site, "age_seconds") <= seconds || strcmp(text(site, "state"), "absent") == 0)
            continue;
        json_object_set_new(site, "state", json_string("silent"));
        is_complete = false;
    }
    return is_complete;
}

/* Put a site into the list, which is sorted by rank. It replaces an entry of that rank. Returns the new entry. */
static json_t *
put_site(json_t *sites, const json_t *node, const char *state)
{
    json_t *site = json_pack("{s:I, s:s}", "rank", json_integer_value(json_object_get(node, "rank")), "state", state);
    size_t place = 0;

    json_object_set(site, "name", json_object_get(node, "name"));
    while (place < json_array_size(sites) && number(json_array_get(sites, place), "rank") < number(node, "rank"))
        place++;
    if (number(json_array_get(sites, place), "rank") == number(node, "rank"))
        json_array_remove(sites, place);
    json_array_insert_new(sites, place, site);
    return site;
}

/* Without a survey, a node knows itself, its neighbours, and the site that holds up its start. */
static json_t *
known_sites(const json_t *status)
{
    const json_t *neighbours = json_object_get(status, "neighbours");
    json_t *missing = is_starting(status) ? json_object_get(status, "pace") : NULL, *sites = json_array(), *own;

    if (missing != NULL)
        put_site(sites, missing, "missing");
    for (size_t i = 0; i < json_array_size(neighbours); i++) {
        const json_t *neighbour = json_array_get(neighbours, i);

        if (strcmp(text(neighbour, "state"), "empty") != 0)
            put_site(sites, neighbour, text(neighbour, "state"));
    }
    own = put_site(sites, status, text(status, "state"));
    json_object_set(own, "round", json_object_get(status, "round"));
    json_object_set(own, "waits_for", missing);
    return sites;
}

/* Begin a survey, and ask again until all sites have replied, or its time is up. */
static p2p_status
ask_all(const char *swarm_file, const char *certificate, const char *endpoint, json_t **answer)
{
    const struct timespec pause = { .tv_nsec = 1000000000 / POLLS_PER_SECOND };

    P2P_TRY(ask(swarm_file, certificate, endpoint, true, answer));
    const double asked_at = number(*answer, "seconds");

    for (int poll = 0; poll < SURVEY_SECONDS * POLLS_PER_SECOND && why_no_survey(*answer) == NULL; poll++) {
        json_decref(*answer);
        nanosleep(&pause, NULL);
        P2P_TRY(ask(swarm_file, certificate, endpoint, false, answer));
        if (mark_silent_sites(json_object_get(*answer, "sites"), number(*answer, "seconds") - asked_at))
            break;
    }
    if (why_no_survey(*answer) != NULL || json_object_get(*answer, "sites") == NULL)
        json_object_set_new(*answer, "sites", known_sites(*answer));
    return P2P_OK;
}

/* The configuration file is the operand, or the argument of --swarm. */
static int
serve(web_page *page, const char *swarm, const char *certificate, char **operands, int count)
{
    p2p_status st;

    if (count + (swarm != NULL) != 1)
        return command_usage_error(&status_command, "--web: expected one swarm configuration, found %d",
                                   count + (swarm != NULL));
    st = status_page_serve(page, swarm != NULL ? swarm : operands[0], certificate);
    if (st != P2P_OK)
        return command_failure(&status_command, st);
    return EXIT_OK;
}

static int
run(int argc, char **argv)
{
    const command *self = &status_command;
    const char *swarm = NULL, *certificate = NULL;
    web_page page = { 0 };
    struct stat about;
    json_t *answer;
    int opt;
    bool json = false, all = false;
    p2p_status st;

    while ((opt = command_next_option(self, argc, argv)) != -1)
        switch (opt) {
        case OPTION_SWARM:
            swarm = optarg;
            break;
        case OPTION_CERTIFICATE:
            certificate = optarg;
            break;
        case OPTION_WEB:
            web_page_take(&page, self, argc, argv);
            break;
        case OPTION_ALL:
            all = true;
            break;
        default:
            json = true;
        }
    if (page.wanted)
        return json ? command_usage_error(self, "--json: expected either --json or --web")
                    : serve(&page, swarm, certificate, argv + optind, argc - optind);
    if (optind + 1 != argc)
        return command_usage_error(self, "expected one ENDPOINT, such as %s, found %d",
                                   swarm != NULL ? "tcp://HOST:5600 from the configuration"
                                                 : "the path of a node's --control socket",
                                   argc - optind);
    if (swarm == NULL && stat(argv[optind], &about) == 0 && S_ISREG(about.st_mode))
        return command_usage_error(self,
                                   "%s is not a node's --control socket. With a swarm configuration, use --web FILE "
                                   "for all nodes, or --swarm FILE --key KEY ENDPOINT for one",
                                   argv[optind]);
    if (certificate != NULL && swarm == NULL)
        return command_usage_error(self, "--key: requires --swarm FILE");
    if (certificate == NULL && swarm != NULL)
        certificate = certificate_find(swarm);
    st = all ? ask_all(swarm, certificate, argv[optind], &answer)
             : ask(swarm, certificate, argv[optind], false, &answer);
    if (st != P2P_OK)
        return command_failure(self, st);
    if (json)
        json_print(json_incref(answer), JSON_INDENT(2));
    else
        print_table(answer, all);
    json_decref(answer);
    return command_flush(self);
}

static const command_option options[] = {
    OPTION_GROUP(GROUP_COMMON),
    { "all", OPTION_ALL, NULL, "show every site in the swarm, not just the neighbours" },
    { "json", OPTION_JSON, NULL, "print a JSON object instead of the table" },
    WEB_OPTION(OPTION_WEB),
    OPTION_GROUP("Over the network"),
    { "swarm", OPTION_SWARM, "FILE",
      "query a node over the network; ENDPOINT is an endpoint or a site name in this configuration file" },
    { "key", OPTION_CERTIFICATE, "FILE",
      "secret key file of any node in that swarm [the only one next to the configuration]" },
    PLUGIN_OPTION,
    { NULL, 0, NULL, NULL },
};
const command status_command = {
    .name = "status",
    .summary = "Show the state of a running node",
    .usage = "[OPTION]... ENDPOINT\n--web [ADDRESS] [--key FILE] SWARM",
    .options = options,
    .run = run,
    .examples = { { "Query the node started with --control node.control", "p2popt status node.control" },
                  { "Print its state as JSON", "p2popt status --json node.control" } },
    .operands = "FILE",
};
