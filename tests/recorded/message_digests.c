/*
 * For tests/recorded/results.sh. Each line of the input begins with a method. The output has the method, and a digest of all
 * payloads that the nodes of a simulated ring, star and complete graph receive. "-": the run was refused.
 */
#include "core/engine/engine.h"

#include <p2popt.h>
#include <stdio.h>
#include <zlib.h>

static uint32_t digest;

/* The linker passes the calls of the node to this function. A sum does not depend on the order of arrival. */
typeof(p2pi_engine_hear) __real_p2pi_engine_hear, __wrap_p2pi_engine_hear;

p2p_status
__wrap_p2pi_engine_hear(p2pi_engine *engine, size_t neighbour, uint32_t number, p2pi_message message)
{
    if (message.len > 0)
        digest +=
            (uint32_t)crc32(neighbour << 16 | number << 8 | message.doublings, message.bytes, (uInt)message.len);
    return __real_p2pi_engine_hear(engine, neighbour, number, message);
}

static p2p_status
run(const char *method, const char *topology)
{
    const char *const keys[][2] = {
        { "method", method },  { "topology", topology }, { "problem", "quadratic:dim=20" },
        { "rounds", "12" },    { "tolerance", "0" },     { "search", "no" },
        { "security", "none" }
    };
    p2p_node_config config = { .size = sizeof config };
    p2p_status st = p2p_swarm_new(&config.swarm);

    for (size_t i = 0; i < sizeof keys / sizeof *keys && st == P2P_OK; i++)
        st = p2p_swarm_set(config.swarm, keys[i][0], keys[i][1]);
    for (size_t i = 0; i < 5 && st == P2P_OK; i++)
        st = p2p_swarm_add(config.swarm, NULL, NULL);
    if (st == P2P_OK)
        st = p2p_swarm_run(&config, "sim", NULL, NULL);
    p2p_swarm_destroy(&config.swarm);
    return st;
}

int
main(void)
{
    static const char *const topologies[] = { "ring", "star", "complete" };
    char line[256], method[256];

    while (fgets(line, sizeof line, stdin) != NULL && sscanf(line, "%255s", method) == 1) {
        fputs(method, stdout);
        for (size_t i = 0; i < sizeof topologies / sizeof *topologies; i++) {
            digest = 0;
            if (run(method, topologies[i]) == P2P_OK)
                printf(" %08x", digest);
            else
                fputs(" -", stdout);
        }
        putchar('\n');
    }
    return 0;
}
