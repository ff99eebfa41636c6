/* p2popt admit: makes running nodes reload the public keys from their configuration, or removes a member. */
#include "commands.h"
#include "common/swarm_arguments.h"
#include "operate/admitting_site.h"
#include "operate/control_socket.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { OPTION_REMOVE = 256, OPTION_CERTIFICATE, OPTION_CONTROL };

static const command_option options[] = {
    OPTION_GROUP(GROUP_COMMON),
    { "remove", OPTION_REMOVE, "NAME|RANK", "remove this member from the swarm in DIR and free its seat" },
    { "key", OPTION_CERTIFICATE, "FILE",
      "with --remove: the key that authorises membership changes [the one in DIR]" },
    { "control", OPTION_CONTROL, "FILE", "with --remove: the control socket of this site's node [DIR/control]" },
    { NULL, 0, NULL, NULL },
};

static long long
count(const json_t *answer, const char *key)
{
    return (long long)json_integer_value(json_object_get(answer, key));
}

/* A name is never only digits, but a guest may choose one that strtoul would take for a rank, such as "+1". */
static p2p_status
find_member(const p2p_swarm *swarm, const char *word, size_t *rank)
{
    *rank = strtoul(word, NULL, 10);
    if (word[0] != '\0' && word[strspn(word, "0123456789")] == '\0')
        return P2P_OK;
    *rank = p2p_swarm_find_name(swarm, word);
    if (*rank != SIZE_MAX)
        return P2P_OK;
    return p2p_fail(P2P_EINVAL, "--remove %s: expected the name or the rank of a member", word);
}

/* The node reads its own configuration file, which may differ from the one in this folder. */
static p2p_status
pass_removal(const admitting_site *site, const char *folder)
{
    json_t *answer;
    p2p_status st = control_socket_ask(site->control, "admit", &answer);

    if (st == P2P_OK && count(answer, "members") != (long long)swarm_count_keys(site->swarm))
        st = p2p_fail(P2P_EREFUSED,
                      "the node at %s did not receive the peer record: expected a node that runs %s/swarm.yaml",
                      site->control, folder);
    json_decref(answer);
    return st;
}

static int
remove_member(const char *folder, const char *member, const char *certificate, const char *control)
{
    admitting_site site;
    size_t rank = 0;
    p2p_status st = admitting_site_open(&site, folder, certificate, control);

    if (st == P2P_OK)
        st = find_member(site.swarm, member, &rank);
    if (st == P2P_OK)
        st = admitting_site_ask(&site, "status");
    if (st == P2P_OK)
        st = p2p_swarm_remove_member(site.swarm, &site.identity, rank);
    if (st == P2P_OK)
        st = pass_removal(&site, folder);
    if (st == P2P_OK)
        printf("seat %zu is empty: this site's node will tell the other members\n", rank);
    admitting_site_close(&site);
    if (st != P2P_OK)
        return command_failure(&admit_command, st);
    return command_flush(&admit_command);
}

static int
run(int argc, char **argv)
{
    const command *self = &admit_command;
    json_t *answer;
    const char *member = NULL, *certificate = NULL, *control = NULL;
    p2p_status st = P2P_OK;

    for (int opt; (opt = command_next_option(self, argc, argv)) != -1;)
        if (opt == OPTION_REMOVE)
            member = optarg;
        else if (opt == OPTION_CERTIFICATE)
            certificate = optarg;
        else
            control = optarg;
    if (member != NULL && optind + 1 != argc)
        return command_usage_error(self, "--remove: expected one DIR, the folder of the inviting site");
    if (member != NULL)
        return remove_member(argv[optind], member, certificate, control);
    if (certificate != NULL || control != NULL)
        return command_usage_error(self, "--%s has no effect without --remove", control != NULL ? "control" : "key");
    if (optind == argc)
        return command_usage_error(self, "expected an ENDPOINT for each node to update, found none");
    for (int i = optind; i < argc; i++) {
        st = control_socket_ask(argv[i], "admit", &answer);
        if (st != P2P_OK)
            return command_failure(self, st);
        printf("%s: %lld of %lld nodes have a key\n", argv[i], count(answer, "members"), count(answer, "nodes"));
        json_decref(answer);
    }
    return command_flush(self);
}

const command admit_command = {
    .name = "admit",
    .summary = "Reload the public keys in running nodes, or remove a member",
    .usage = "ENDPOINT...\nDIR --remove NAME|RANK [OPTION]...",
    .options = options,
    .run = run,
    .examples = { { "Reload the keys in the node started with --control node.control", "p2popt admit node.control" },
                  { "Update two nodes", "p2popt admit node-0.control node-1.control" } },
    .operands = "FILE",
};
