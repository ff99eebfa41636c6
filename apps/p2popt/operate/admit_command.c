/* p2popt admit: have running nodes go by the keys that their swarm description has now. */
#include "commands.h"
#include "operate/control_socket.h"

#include <stdio.h>

static long long
count(const json_t *answer, const char *key)
{
    return (long long)json_integer_value(json_object_get(answer, key));
}

static int
run(int argc, char **argv)
{
    const command *self = &admit_command;
    json_t *answer;
    p2p_status st = P2P_OK;

    while (command_next_option(self, argc, argv) != -1)
        ;
    if (optind == argc)
        return command_usage_error(self, "expected an ENDPOINT for each node to update, found none");
    for (int i = optind; i < argc && (st = control_socket_ask(argv[i], "admit", &answer)) == P2P_OK; i++) {
        printf("%s: %lld of %lld nodes have a key\n", argv[i], count(answer, "members"), count(answer, "nodes"));
        json_decref(answer);
    }
    return st == P2P_OK ? command_flush(self) : command_failure(self, st);
}

const command admit_command = {
    .name = "admit",
    .summary = "Load new keys of the swarm into running nodes",
    .usage = "ENDPOINT...",
    .run = run,
    .examples = { { "Let the node with --control node.control read the keys again", "p2popt admit node.control" },
                  { "Update two nodes", "p2popt admit node-0.control node-1.control" } },
    .operands = "FILE",
};
