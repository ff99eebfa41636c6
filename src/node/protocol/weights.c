#include "node/protocol/weights.h"

#include "data/dataset.h"
#include "data/partition.h"
#include "problem/problems.h"

static double
mean_weight(const p2pi_machine *self, const p2p_data *data)
{
    const p2pi_absences *absences = p2pi_link_state_absences(self->link_state);
    const size_t nodes = p2p_swarm_size(self->node.swarm);
    p2pi_shard_rule rule = { 0 };
    size_t present = 0, rows = 0;

    /* The count of a site with its own file includes the rows that it holds out. */
    if (data->schema.site_count != nodes ||
        (data->own && p2pi_partition_check(self->node.values->shard.s, &rule) != P2P_OK))
        return 1;
    for (uint32_t rank = 0; rank < nodes; rank++) {
        const size_t count = data->schema.site_rows[rank];

        if (rank != self->node.rank && p2pi_absences_lacks(absences, rank))
            continue;
        if (count == 0)
            return 1;
        rows += count - (data->own ? p2pi_partition_held_out(rule.validation, count) : 0);
        present++;
    }
    return (double)nodes * (double)rows / ((double)present * (double)data->total);
}

void
p2pi_weights_update(p2pi_machine *self)
{
    if (self->node.phase != P2PI_RUNNING || !self->given.problem->weighs_samples)
        return;
    self->node.mean_weight = mean_weight(self, self->given.problem->data);
    p2pi_engine_weigh_regulariser(self->engine, self->node.mean_weight);
}
