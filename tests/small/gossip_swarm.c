/*
 * Runs a swarm without the tool, and prints the last round and the solution of each node.
 *
 *     gossip_swarm NODES sim KEY=VALUE...    all nodes in the simulator
 *     gossip_swarm NODES keys >keys          the key pairs for the next form
 *     gossip_swarm NODES RANK KEY=VALUE...   one encrypted node, with its socket in the current folder
 *
 * A key is either a swarm setting or `checkpoint`, the folder that the nodes save to and resume from. The last
 * form also accepts `chain=DIM` or `chain-vi=DIM`, which select an ill-conditioned problem that the node must solve.
 */
#include <p2popt.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A chain of springs with a weak ridge. Its solution is x[k] = 1 + k / dim. */
static struct {
    size_t dim, rank, nodes;
    bool is_vi;
} chain;
static const double RIDGE = 1e-6, SKEW = 1e-3;

static double
chain_error(p2p_view x, size_t k)
{
    return p2p_vec_get(x, k) - (1 + (double)k / (double)chain.dim);
}

/* Each node has one section of the springs. A skew-symmetric term distinguishes the VI from a minimisation. */
static p2p_status
chain_operator(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    const size_t springs = chain.dim - 1;
    const double skew = chain.is_vi ? SKEW : 0;
    double *force = g.data;

    (void)user, (void)idx, (void)count;
    for (size_t k = 0; k < chain.dim; k++)
        force[k] = RIDGE * chain_error(x, k);
    for (size_t k = springs * chain.rank / chain.nodes; k < springs * (chain.rank + 1) / chain.nodes; k++) {
        const double left = chain_error(x, k), right = chain_error(x, k + 1);

        force[k] += left - right + skew * right;
        force[k + 1] += right - left - skew * left;
    }
    return P2P_OK;
}

static p2p_status
chain_new(p2p_problem **out, size_t nodes, size_t rank)
{
    const p2p_layer layer = { .name = "x", .rows = chain.dim, .cols = 1 };
    const p2p_problem_definition table = {
        .size = sizeof table,
        .layers = &layer,
        .layer_count = 1,
        .kind = chain.is_vi ? P2P_VARIATIONAL_INEQUALITY : P2P_MINIMISATION,
        .gradient = chain_operator,
    };

    chain.nodes = nodes;
    chain.rank = rank;
    return p2p_problem_new_custom(out, &table, NULL, P2P_F64);
}

static p2p_status
require_convergence(const p2p_node *node)
{
    p2p_verdict verdict = { .size = sizeof verdict };

    P2P_TRY(p2p_node_verdict(node, &verdict));
    return verdict.outcome == P2P_CONVERGED ? P2P_OK : p2p_fail(P2P_EUSER, "%s", verdict.message);
}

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

    if (strcmp(key, "chain") == 0 || strcmp(key, "chain-vi") == 0) {
        chain.dim = strtoul(value, NULL, 10);
        chain.is_vi = strcmp(key, "chain-vi") == 0;
        return P2P_OK;
    }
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
    if (chain.dim > 0)
        P2P_TRY(chain_new(&config.problem, nodes, rank));
    if ((st = add_members(&config, nodes, &own)) == P2P_OK && (st = p2p_node_new(&node, &config)) == P2P_OK)
        st = p2p_node_run(node);
    if (st == P2P_OK && chain.dim > 0)
        st = require_convergence(node);
    p2p_node_destroy(&node);
    p2p_problem_destroy(&config.problem);
    return st;
}

static p2p_status
run_all(const p2p_node_config *config, size_t nodes)
{
    p2p_status st = P2P_OK;

    for (size_t i = 0; i < nodes && st == P2P_OK; i++)
        st = p2p_swarm_add(config->swarm, NULL, NULL);
    return st == P2P_OK ? p2p_swarm_run(config, "sim", NULL, NULL) : st;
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
