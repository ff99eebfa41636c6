/*
 * Applies the weights of the sites in the objective, and keeps the relative strength of the regulariser constant
 * while sites are absent (weights.h).
 *
 * With weights=samples, f_i includes the weight n m_i / N, where site i has m_i of the N rows. These weights average
 * 1 only over all n sites. If those of the reachable nodes average c, their objective is mean(f_i) / c + psi, which
 * the method minimises by multiplying the common regulariser psi by c. The f_i are unchanged, so the step sizes
 * remain valid.
 *
 * With `max-byzantine`, the weights w_i from p2p_swarm_weights replace those of the problem. An aggregator that
 * supports weights applies them to unweighted gradients; otherwise each node scales its gradient by n w_i.
 */
#include "core/node/provider/weights.h"

#include "core/aggregate/aggregator_family.h"
#include "core/base/text.h"
#include "core/problem/problems.h"
#include "core/swarm/max_byzantine.h"

#include <p2popt/internal/swarm_details.h>
#include <p2popt/unstable/oracle.h>

static const double row_margin = 1.25; /* tolerated ratio between the actual and the configured row count */
enum { LISTED_SITES = 24 };            /* weights that fit into one line of the log */

/* ---- weights with `max-byzantine` */

p2p_status
p2pi_weights_find(p2pi_site_weights *self, const p2pi_node_state *node, const p2p_problem *problem)
{
    const size_t nodes = p2p_swarm_size(node->swarm);
    double *weights;

    self->factor = 1;
    if (node->values->max_byzantine == 0)
        return P2P_OK;
    if ((weights = p2pi_arena_array(node->arena, nodes, sizeof *weights)) == NULL)
        return P2P_ENOMEM;
    P2P_TRY(p2p_swarm_weights(node->swarm, problem, nodes, weights));
    self->of = weights;
    self->by_rule = p2pi_aggregator_is_for_gradients(node->values->aggregator.s);
    /* The problem's gradients already include problem->weight, so the factor cancels it. */
    self->factor = (self->by_rule ? 1 : (double)nodes * weights[node->rank]) / problem->weight;
    return P2P_OK;
}

/* A site's weight comes from the `site-rows` setting rather than its data set, so warn if the two are far apart. */
static void
compare_rows(const p2pi_node_state *node, size_t samples)
{
    double stated[P2P_TEXT_MAX / 2];
    size_t count;

    if (p2pi_site_rows_parse(node->values->rows.s, stated, P2P_TEXT_MAX / 2, &count) != P2P_OK || count == 0 ||
        samples == 0)
        return;
    if ((double)samples > row_margin * stated[node->rank] || row_margin * (double)samples < stated[node->rank])
        p2pi_node_log(node, P2P_LOG_WARNING,
                      "this site trains on %zu rows, but its weight is based on the %.0f rows stated in the "
                      "configuration: correct the setting site-rows at all sites",
                      samples, stated[node->rank]);
}

/* Log the weights, and warn if the local row count differs markedly from the configured one. */
void
p2pi_weights_report(const p2pi_site_weights *self, const p2pi_node_state *node, const p2p_problem *problem)
{
    char list[300] = "";

    if (self->of == NULL)
        return;
    for (size_t rank = 0; rank < p2p_swarm_size(node->swarm) && rank < LISTED_SITES; rank++)
        p2pi_text_append(list, sizeof list, " %.3g", self->of[rank]);
    p2pi_node_log(node, P2P_LOG_NOTICE, "weights of the sites:%s%s", list,
                  p2p_swarm_size(node->swarm) > LISTED_SITES ? " ..." : "");
    compare_rows(node, p2p_problem_samples(problem));
}

/* ---- correction for absent nodes */

/*
 * Returns c with `max-byzantine`. It is 1 if the aggregator applies the weights, since the gradients are unweighted.
 */
static double
robust_mean_weight(const p2pi_site_weights *self, const p2pi_node_state *node, const p2pi_absences *absences)
{
    const size_t nodes = p2p_swarm_size(node->swarm);
    double sum = 0, present = 0;

    for (uint32_t rank = 0; rank < nodes; rank++)
        if (rank == node->rank || !p2pi_absences_lacks(absences, rank)) {
            sum += self->of[rank];
            present++;
        }
    return self->by_rule ? 1 : (double)nodes * sum / present;
}

/*
 * Returns c for weights=samples, or 1 (no correction) if the row count of a reachable node is unknown. Vacant seats
 * and absent nodes are excluded.
 */
static double
mean_of_rows(const p2pi_node_state *node, const p2p_problem *problem, const p2pi_absences *absences)
{
    const size_t nodes = p2p_swarm_size(node->swarm);
    size_t present = 0, rows = 0;

    /* A Byzantine site could forge the row count of its own file. */
    if (problem->shards.count != nodes || (problem->shards.are_claimed && p2pi_is_robust(node)))
        return 1;
    for (uint32_t rank = 0; rank < nodes; rank++) {
        const size_t count = problem->shards.rows[rank];

        if (p2pi_is_vacant_seat(node, rank) || (rank != node->rank && p2pi_absences_lacks(absences, rank)))
            continue;
        if (count == 0 && node->values->seats > 0) /* the member has not joined yet */
            continue;
        if (count == 0)
            return 1;
        rows += count;
        present++;
    }
    return (double)nodes * (double)rows / ((double)present * (double)problem->shards.total);
}

double
p2pi_weights_in_reach(const p2pi_site_weights *self, const p2pi_node_state *node, const p2p_problem *problem,
                      const p2pi_absences *absences, double *mean_weight)
{
    if (problem->weighs_samples)
        *mean_weight = mean_of_rows(node, problem, absences);
    return self->of != NULL ? robust_mean_weight(self, node, absences) : *mean_weight;
}
