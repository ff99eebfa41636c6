/* p2popt stop: stops a whole swarm through one of its nodes. */
#include "commands.h"
#include "common/certificate.h"
#include "common/plugin_arguments.h"
#include "operate/control_socket.h"
#include "operate/node_health.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { OPTION_SWARM = 256, OPTION_CERTIFICATE };
enum { TIMEOUT_SECONDS = 5 };

static void
print_unreached(const char *endpoint, const json_t *ranks)
{
    const size_t count = json_array_size(ranks);

    if (count == 0)
        return;
    printf("%s: the request may not reach", endpoint);
    for (size_t k = 0; k < count; k++)
        printf("%s node %lld", k > 0 ? "," : "", (long long)json_integer_value(json_array_get(ranks, k)));
    puts("; stop each of these nodes at its own site if it is still running");
}

/* health: of the node when it got the request. */
static void
print_stop(const char *endpoint, long long rank, bool robust, const json_t *health)
{
    printf("%s: node %lld %s\n", endpoint, rank,
           robust ? "is stopping; with a robust aggregator, each node must be stopped separately"
                  : "is stopping the swarm");
    if (!robust)
        print_unreached(endpoint, json_object_get(health, "out_of_reach"));
}

static p2p_status
await_answer(const char *endpoint, control_request request)
{
    json_t *answer;
    const p2p_status st = control_socket_receive(request, &answer);

    if (st == P2P_OK)
        print_stop(endpoint, json_integer_value(json_object_get(answer, "rank")),
                   json_is_true(json_object_get(answer, "robust")), answer);
    json_decref(answer);
    return st;
}

/*
 * Returns an exit status. All requests are sent before any answer is read, because robust nodes must receive them
 * within a second, even if one node is slow to answer.
 */
static int
stop_locally(char **endpoints, size_t count)
{
    control_request *requests = calloc(count, sizeof *requests);
    int status = EXIT_OK;
    p2p_status st;

    if (requests == NULL)
        return command_failure(&stop_command, p2p_fail(P2P_ENOMEM, "no memory for %zu requests", count));
    for (size_t i = 0; i < count; i++) {
        st = control_socket_send(endpoints[i], "stop", &requests[i]);
        if (st != P2P_OK)
            status = command_failure(&stop_command, st);
    }
    for (size_t i = 0; i < count; i++) {
        st = requests[i].path != NULL ? await_answer(endpoints[i], requests[i]) : P2P_OK;
        if (st != P2P_OK)
            status = command_failure(&stop_command, st);
    }
    free(requests);
    return status;
}

/* A node obeys only its own key. Without keys, one node is enough unless the aggregator is robust. */
static bool
is_asked(const p2p_swarm *swarm, const p2p_identity *identity, size_t rank)
{
    const char *key = p2p_swarm_public_key(swarm, rank);

    if (identity == NULL)
        return rank == 0 || p2p_swarm_tolerated(swarm) > 0;
    return key != NULL && strcmp(key, identity->public_key) == 0;
}

static p2p_status
stop_member(const p2p_swarm *swarm, const p2p_identity *identity, size_t rank)
{
    const char *endpoint = p2p_swarm_endpoint(swarm, rank);
    char *text;
    json_t *health;

    P2P_TRY(p2p_swarm_stop(swarm, identity, endpoint, TIMEOUT_SECONDS, &text));
    health = node_health_loads(text);
    print_stop(endpoint, (long long)rank, identity != NULL && p2p_swarm_tolerated(swarm) > 0, health);
    json_decref(health);
    free(text);
    return P2P_OK;
}

/* Returns an exit status. */
static int
stop_members(const p2p_swarm *swarm, const p2p_identity *identity)
{
    int status = EXIT_OK;
    bool asked = false;
    p2p_status st;

    for (size_t rank = 0; rank < p2p_swarm_size(swarm); rank++) {
        if (!is_asked(swarm, identity, rank))
            continue;
        asked = true;
        st = stop_member(swarm, identity, rank);
        if (st != P2P_OK)
            status = command_failure(&stop_command, st);
    }
    return asked ? status : command_usage_error(&stop_command, "--key: expected the key pair of a node of the swarm");
}

static int
stop_over_network(const char *description, const char *certificate)
{
    p2p_identity identity;
    p2p_swarm *swarm;
    p2p_status st = p2p_swarm_read(&swarm, description);
    int status;

    if (st == P2P_OK && certificate != NULL)
        st = certificate_read(certificate, &identity);
    if (st == P2P_OK)
        status = stop_members(swarm, certificate != NULL ? &identity : NULL);
    else
        status = command_failure(&stop_command, st);
    p2p_identity_clear(&identity);
    p2p_swarm_destroy(&swarm);
    return status;
}

static int
run(int argc, char **argv)
{
    const command *self = &stop_command;
    const char *swarm = NULL, *certificate = NULL;
    int opt, status;

    while ((opt = command_next_option(self, argc, argv)) != -1)
        *(opt == OPTION_SWARM ? &swarm : &certificate) = optarg;
    if (certificate != NULL && swarm == NULL)
        return command_usage_error(self, "--key: requires --swarm FILE");
    if ((swarm != NULL) == (optind < argc))
        return command_usage_error(self, "expected either --swarm FILE or the ENDPOINT of a node");
    if (swarm != NULL)
        status = stop_over_network(swarm, certificate != NULL ? certificate : certificate_find(swarm));
    else
        status = stop_locally(argv + optind, (size_t)(argc - optind));
    return status != EXIT_OK ? status : command_flush(self);
}

static const command_option options[] = {
    OPTION_GROUP(GROUP_COMMON),
    { "swarm", OPTION_SWARM, "FILE", "the swarm's configuration file, to reach the node over the network" },
    { "key", OPTION_CERTIFICATE, "FILE",
      "secret key file of the node to contact (required if security is curve, otherwise not allowed)" },
    PLUGIN_OPTION,
    { NULL, 0, NULL, NULL },
};

const command stop_command = {
    .name = "stop",
    .summary = "Stop all nodes of a running swarm",
    .usage = "--swarm FILE [--key FILE]\nENDPOINT...",
    .options = options,
    .run = run,
    .examples = { { "Stop the swarm through the node started with --control node.control",
                    "p2popt stop node.control" },
                  { "With a robust aggregator, stop each node separately",
                    "p2popt stop node-0.control node-1.control" } },
    .operands = "FILE",
};
