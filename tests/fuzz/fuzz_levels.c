/*
 * Decodes what a site of a continuous swarm stores or receives about changed data: the input is read as a table of
 * added levels, whose lists are then applied to a profile, and as the record of a site's earlier rows.
 */
#include "tables/data/added_levels.h"
#include "tables/data/reloaded_rows.h"
#include "tables/provider/level_exchange.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

static void
require(bool condition)
{
    if (!condition)
        abort();
}

/* The label has numeric classes, the first feature has a level, and the second one has numbers. */
static void
apply(p2pi_span list, p2pi_arena *arena)
{
    p2pi_tally tally = { "east", 1, 1 };
    p2pi_column_profile columns[] = { { .count = 1 }, { .tally_count = 1, .tallies = &tally }, { .count = 1 } };
    const p2pi_profile pooled = { .rows = 1, .count = 3, .columns = columns, .classes = { 1, { 0 } } };
    p2pi_profile grown;
    uint32_t digest;

    require(p2pi_profile_set_levels(&columns[1], arena) == P2P_OK && p2pi_added_levels_are_valid(list));
    if (p2pi_added_levels_apply(&grown, &digest, &pooled, list, arena) == P2P_OK)
        require(p2pi_word_index_find(&grown.columns[1].by_level, "east") != P2PI_NO_WORD);
}

int
LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    static p2p_swarm *swarm;
    p2pi_reader r = p2pi_reader_of(bytes, len);
    p2pi_level_exchange *exchange;
    p2pi_earlier_rows earlier;
    p2pi_span lists;

    if (swarm == NULL) {
        require(p2p_swarm_new(&swarm) == P2P_OK);
        for (int rank = 0; rank < 3; rank++)
            require(p2p_swarm_add(swarm, NULL, NULL) == P2P_OK);
        require(p2pi_swarm_layout(swarm) == P2P_OK);
    }
    p2pi_node_state node = { .swarm = swarm, .values = &swarm->values, .layout = swarm->layout };

    require(p2pi_arena_new(&node.arena) == P2P_OK);
    require(p2pi_level_exchange_new(&exchange, &node, NULL) == P2P_OK);
    p2pi_level_exchange_merge(exchange, (p2pi_span){ (const char *)bytes, len });
    require(p2pi_level_exchange_lists(exchange, node.arena, &lists) == P2P_OK);
    apply(lists, node.arena);
    p2pi_earlier_rows_read(&earlier, &r, node.arena);
    p2pi_level_exchange_free(exchange);
    p2pi_arena_destroy(&node.arena);
    return 0;
}
