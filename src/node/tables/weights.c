#include "node/tables/weights.h"

#include "aggregate/aggregator_family.h"
#include "base/text.h"
#include "data/dataset.h"
#include "data/partition.h"
#include "problem/problems.h"
#include "swarm/tolerate.h"

#include <p2popt/unstable/swarm_details.h>

static const double row_margin = 1.25; /* factor by which a table may differ from its stated rows without a warning */

/* ---- the key tolerate */

p2p_status
p2pi_weights_find(p2pi_machine *self)
{
    const p2pi_node_state *node = &self->node;
    const size_t nodes = p2p_swarm_size(node->swarm);
    double *weights;
    p2p_status st;

    self->given.weights.factor = 1;
    if (node->values->tolerate == 0)
        return P2P_OK;
    if ((weights = p2pi_arena_array(node->arena, nodes, sizeof *weights)) == NULL)
        return P2P_ENOMEM;
    if ((st = p2p_swarm_weights(node->swarm, self->given.problem, nodes, weights)) != P2P_OK)
        return st;
    self->given.weights.of = weights;
    self->given.weights.by_rule = p2pi_aggregator_is_for_gradients(node->values->aggregator.s);
    self->given.weights.factor =
        (self->given.weights.by_rule ? 1 : (double)nodes * weights[node->rank]) / self->given.problem->weight;
    return P2P_OK;
}

static void
compare_rows(const p2pi_node_state *node, size_t samples)
{
    double stated[P2P_TEXT_MAX / 2];
    size_t count;

    if (p2pi_site_rows_parse(node->values->rows.s, stated, P2P_TEXT_MAX / 2, &count) != P2P_OK || count == 0 ||
        samples == 0)
        return;
    if ((double)samples > row_margin * stated[node->rank] || row_margin * (double)samples < stated[node->rank])
        p2pi_node_log(
            node, 1,
            "this site trains on %zu rows, but its weight follows the %.0f rows that the description states: "
            "correct the key rows at all sites",
            samples, stated[node->rank]);
}

void
p2pi_weights_report(const p2pi_machine *self)
{
    char list[300] = "";

    if (self->given.weights.of == NULL)
        return;
    for (size_t rank = 0; rank < p2p_swarm_size(self->node.swarm) && rank < 24; rank++)
        p2pi_text_append(list, sizeof list, " %.3g", self->given.weights.of[rank]);
    p2pi_node_log(&self->node, 2, "weights of the sites:%s%s", list,
                  p2p_swarm_size(self->node.swarm) > 24 ? " ..." : "");
    compare_rows(&self->node, p2p_problem_samples(self->given.problem));
}

/* ---- the nodes in reach */

static double
mean_of_tolerate(const p2pi_machine *self)
{
    const p2pi_absences *absences = p2pi_link_state_absences(self->link_state);
    const size_t nodes = p2p_swarm_size(self->node.swarm);
    double sum = 0, present = 0;

    for (uint32_t rank = 0; rank < nodes; rank++)
        if (rank == self->node.rank || !p2pi_absences_lacks(absences, rank)) {
            sum += self->given.weights.of[rank];
            present++;
        }
    return self->given.weights.by_rule ? 1 : (double)nodes * sum / present;
}

static double
mean_weight(const p2pi_machine *self, const p2p_data *data)
{
    const p2pi_absences *absences = p2pi_link_state_absences(self->link_state);
    const size_t nodes = p2p_swarm_size(self->node.swarm);
    p2pi_shard_rule rule = { 0 };
    size_t present = 0, rows = 0;

    /* The count of a site with its own file includes the rows that it holds out. It may be forged. */
    if (data->schema.site_count != nodes || (data->own && self->node.tolerated > 0) ||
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
    if (self->node.phase != P2PI_RUNNING)
        return;
    if (self->given.problem->weighs_samples)
        self->node.mean_weight = mean_weight(self, self->given.problem->data);
    p2pi_engine_weigh_regulariser(self->engine,
                                  self->given.weights.of != NULL ? mean_of_tolerate(self) : self->node.mean_weight);
}
