/*
 * The input is a series of messages to the relay log of node 0 on a ring of four, one in each round:
 *
 *     neighbour (1 byte), length (1 byte), message
 *
 * The method must get only whole trips, in order, and the node's own messages must stay within their bound.
 */
#include "core/collective/tree/relay_log.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum { NODES = 4, LONGEST = 8, INVALID = 0xff, KIND = 4 };

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

static void
require(bool condition)
{
    if (!condition)
        abort();
}

static size_t
write_entry(void *merged, uint8_t *out)
{
    (void)merged;
    memset(out, 1, LONGEST);
    return LONGEST;
}

static p2p_status
merge(void *merged, size_t origin, const uint8_t *bytes, size_t len)
{
    require(len <= LONGEST && origin == (*(size_t *)merged)++);
    return memchr(bytes, INVALID, len) == NULL ? P2P_OK : P2P_EPROTO;
}

static void
exchanged(void *merged)
{
    require(*(size_t *)merged == NODES);
}

static void
run_round(p2pi_relay_log *log, p2pi_group *group, size_t neighbour, const uint8_t *bytes, size_t len)
{
    uint8_t *copy = malloc(MAX(len, 1));

    require(copy != NULL);
    p2pi_relay_log_write(log);
    for (size_t j = 0; j < group->degree; j++)
        require(p2pi_relay_log_message(log, j, KIND).len <= p2pi_relay_log_bound(log));
    const bool is_current =
        p2pi_relay_log_take(log, neighbour, (p2pi_message){ .bytes = memcpy(copy, bytes, len), .len = len });

    if (!is_current || !p2pi_relay_log_deliver(log))
        p2pi_relay_log_clear(log, group->round + 1);
    group->round++;
    free(copy);
}

int
LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    size_t merged = 0;
    const p2p_tree_functions call = {
        .self = &merged, .longest_up = LONGEST, .merge = merge, .up = write_entry, .exchanged = exchanged
    };
    p2pi_states states = { 0 };
    p2p_topology *ring;
    p2pi_relay_log *log;
    p2pi_tree_map map;
    p2pi_group group;

    require(p2pi_arena_new(&states.arena) == P2P_OK);
    require(p2p_topology_new(&ring, "ring", "auto", NODES, 1) == P2P_OK);
    require(p2pi_group_init(&group, ring, 0, 1, states.arena) == P2P_OK);
    require(p2pi_tree_map_init(&map, &group, states.arena) == P2P_OK);
    require((map.bits = p2pi_arena_take(states.arena, map.bytes)) != NULL);
    require(p2pi_relay_log_new(&log, &group, &call, &states, "log") == P2P_OK);
    p2pi_relay_log_route(log, &map);
    for (size_t at = 0; at + 2 <= len; at += 2 + (size_t)bytes[at + 1]) {
        merged = 0;
        run_round(log, &group, bytes[at] % group.degree, bytes + at + 2, MIN(bytes[at + 1], len - at - 2));
    }
    p2pi_arena_destroy(&states.arena);
    p2p_topology_destroy(&ring);
    return 0;
}
