/* p2popt stop: stops a whole swarm through one of its nodes. */
#include "commands.h"
#include "common/certificate.h"
#include "common/plugin_arguments.h"
#include "common/side_thread.h"
#include "operate/control_socket.h"
#include "operate/node_health.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { OPTION_SWARM = 256, OPTION_CERTIFICATE };
enum { TIMEOUT_SECONDS = 5 };
/* Each request over the network opens up to 18 files, and some systems allow a process only 256. */
enum { PARALLEL_REQUESTS = 12 };

typedef struct {
    p2p_status status;
    char *health;     /* the reply, if the request succeeded */
    char error[1024]; /* otherwise the message, because p2p_last_error is local to the sender's thread */
} stop_result;

typedef struct {
    const p2p_swarm *swarm;
    const p2p_identity *identity;
    atomic_size_t next_rank;
    stop_result *results; /* by rank */
} stop_requests;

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

static void *
send_requests(void *user)
{
    stop_requests *self = user;
    const size_t nodes = p2p_swarm_size(self->swarm);

    for (size_t rank = self->next_rank++; rank < nodes; rank = self->next_rank++) {
        stop_result *result = &self->results[rank];

        if (!is_asked(self->swarm, self->identity, rank))
            continue;
        result->status = p2p_swarm_stop(self->swarm, self->identity, p2p_swarm_endpoint(self->swarm, rank),
                                        TIMEOUT_SECONDS, &result->health);
        if (result->status != P2P_OK)
            snprintf(result->error, sizeof result->error, "%s", p2p_last_error());
    }
    return NULL;
}

/* As in stop_locally, a silent node must not delay the others. If no thread can start, this one sends everything. */
static void
send_in_parallel(stop_requests *self, size_t count)
{
    side_thread threads[PARALLEL_REQUESTS - 1];
    const size_t extra = (count < PARALLEL_REQUESTS ? count : PARALLEL_REQUESTS) - 1;

    for (size_t k = 0; k < extra; k++)
        side_thread_start(&threads[k], send_requests, self);
    send_requests(self);
    for (size_t k = 0; k < extra; k++)
        side_thread_join(&threads[k]);
}

static void
print_reply(const stop_requests *self, size_t rank)
{
    json_t *health = node_health_loads(self->results[rank].health);

    print_stop(p2p_swarm_endpoint(self->swarm, rank), (long long)rank,
               self->identity != NULL && p2p_swarm_tolerated(self->swarm) > 0, health);
    json_decref(health);
}

/* Returns an exit status. */
static int
stop_members(const p2p_swarm *swarm, const p2p_identity *identity)
{
    const size_t nodes = p2p_swarm_size(swarm);
    stop_requests requests = { .swarm = swarm, .identity = identity };
    int status = EXIT_OK;
    size_t count = 0;

    for (size_t rank = 0; rank < nodes; rank++)
        count += is_asked(swarm, identity, rank);
    if (count == 0)
        return command_usage_error(&stop_command, "--key: expected the key pair of a node of the swarm");
    requests.results = calloc(nodes, sizeof *requests.results);
    if (requests.results == NULL)
        return command_failure(&stop_command, p2p_fail(P2P_ENOMEM, "no memory for %zu requests", count));
    send_in_parallel(&requests, count);
    for (size_t rank = 0; rank < nodes; rank++) {
        const stop_result *result = &requests.results[rank];

        if (result->status != P2P_OK)
            status = command_failure(&stop_command, p2p_fail(result->status, "%s", result->error));
        else if (result->health != NULL)
            print_reply(&requests, rank);
        free(result->health);
    }
    free(requests.results);
    return status;
}

static int
stop_over_network(const char *swarm_file, const char *certificate)
{
    p2p_identity identity;
    p2p_swarm *swarm;
    p2p_status st = p2p_swarm_read(&swarm, swarm_file);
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
