/* p2popt stop: end the run of a whole swarm, through the control socket of one of its nodes. */
#include "commands.h"
#include "operate/control_socket.h"

#include <stdio.h>

static p2p_status
stop_at(const char *endpoint)
{
    json_t *request = json_pack("{s:s}", "ask", "stop"), *answer;
    const p2p_status st = control_socket_ask(endpoint, request, &answer);

    if (st == P2P_OK)
        printf("%s: node %lld %s\n", endpoint, (long long)json_integer_value(json_object_get(answer, "rank")),
               json_is_true(json_object_get(answer, "robust"))
                   ? "stops; with a robust aggregator, each node needs a request of its own"
                   : "stops the swarm");
    json_decref(answer);
    json_decref(request);
    return st;
}

/* A node that does not answer must not keep the request from the other nodes. */
static int
run(int argc, char **argv)
{
    const command *self = &stop_command;
    int status = EXIT_OK;
    p2p_status st;

    while (command_next_option(self, argc, argv) != -1)
        ;
    if (optind == argc)
        return command_usage_error(self, "expected the ENDPOINT of a node, found none");
    for (int i = optind; i < argc; i++)
        if ((st = stop_at(argv[i])) != P2P_OK)
            status = command_failure(self, st);
    return status != EXIT_OK ? status : command_flush(self);
}

const command stop_command = { "stop", "Stop all nodes of a running swarm", "ENDPOINT...", NULL, run };
