/*
 * Runs a swarm without the tool, and prints the last round and the solution of each node.
 *
 *     gossip_swarm NODES sim KEY=VALUE...    all nodes in the simulator
 *     gossip_swarm NODES keys >keys          the key pairs for the next form
 *     gossip_swarm NODES RANK KEY=VALUE...   one encrypted node, with its socket in the current folder
 *
 * A key is either a swarm setting or `checkpoint`, the folder that the nodes save to and resume from.
 */
#include <p2popt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void
report(void *user, const p2p_report *r)
{
    (void)user;
    if (r->end == P2P_END_NONE)
        return;
    printf("%zu %u %u", (size_t)r->rank, (unsigned)r->resumed, (unsigned)r->round);
    for (size_t k = 0; k < r->x.dim; k++)
        printf(" %.17g", p2p_vec_get(r->x, k));
    putchar('\n');
}

static p2p_status
take_setting(p2p_node_config *config, char *setting)
{
    const char *key = strtok(setting, "="), *value = strtok(NULL, "");

    if (strcmp(key, "checkpoint") != 0)
        return p2p_swarm_set(config->swarm, key, value);
    config->checkpoint = value;
    config->resume = P2P_RESUME_IF_ANY;
    return P2P_OK;
}

static p2p_status
print_keys(size_t nodes)
{
    p2p_identity keys;
    p2p_status st = P2P_OK;

    for (size_t i = 0; i < nodes && (st = p2p_identity_new(&keys)) == P2P_OK; i++)
        printf("%s %s\n", keys.public_key, keys.secret_key);
    return st;
}

static p2p_status
add_members(const p2p_node_config *config, size_t nodes, p2p_identity *own)
{
    char folder[200], endpoint[256];
    FILE *file = getcwd(folder, sizeof folder) != NULL ? fopen("keys", "r") : NULL;
    p2p_status st = P2P_OK;

    if (file == NULL)
        return p2p_fail(P2P_EIO, "the file keys cannot be read");
    for (size_t i = 0; i < nodes && st == P2P_OK; i++) {
        p2p_identity other, *keys = i == config->rank ? own : &other;

        snprintf(endpoint, sizeof endpoint, "ipc://%s/node-%zu", folder, i);
        st = fscanf(file, "%40s %40s", keys->public_key, keys->secret_key) == 2
                 ? p2p_swarm_add(config->swarm, endpoint, keys->public_key)
                 : p2p_fail(P2P_EPARSE, "the file keys has no node %zu", i);
    }
    fclose(file);
    return st;
}

static p2p_status
run_one(p2p_node_config config, size_t nodes, size_t rank)
{
    p2p_identity own;
    p2p_node *node = NULL;
    p2p_status st;

    config.rank = rank;
    config.identity = &own;
    if ((st = add_members(&config, nodes, &own)) == P2P_OK && (st = p2p_node_new(&node, &config)) == P2P_OK)
        st = p2p_node_run(node);
    p2p_node_destroy(&node);
    return st;
}

static p2p_status
run_all(const p2p_node_config *config, size_t nodes)
{
    p2p_status st = P2P_OK;

    for (size_t i = 0; i < nodes && st == P2P_OK; i++)
        st = p2p_swarm_add(config->swarm, NULL, NULL);
    return st == P2P_OK ? p2p_swarm_run(config, "sim", NULL, NULL, NULL) : st;
}

int
main(int argc, char **argv)
{
    p2p_node_config config = { .size = sizeof config, .on_report = report };
    const size_t nodes = argc > 2 ? strtoul(argv[1], NULL, 10) : 0;
    p2p_status st = nodes > 0 ? p2p_swarm_new(&config.swarm) : p2p_fail(P2P_EINVAL, "expected NODES and a form");

    for (int i = 3; i < argc && st == P2P_OK; i++)
        st = take_setting(&config, argv[i]);
    if (st == P2P_OK && strcmp(argv[2], "keys") == 0)
        st = print_keys(nodes);
    else if (st == P2P_OK)
        st = strcmp(argv[2], "sim") == 0 ? run_all(&config, nodes)
                                         : run_one(config, nodes, strtoul(argv[2], NULL, 10));
    if (st != P2P_OK)
        fprintf(stderr, "gossip_swarm: %s\n", p2p_last_error());
    p2p_swarm_destroy(&config.swarm);
    return st == P2P_OK ? EXIT_SUCCESS : EXIT_FAILURE;
}
