/* Recommends tree-lbfgs after a run that has spent most of its time on stable links. */
#include "run/tree_advice.h"

#include "common/summary_field.h"

#include <string.h>

static const char tree_method[] = "tree-lbfgs";

static bool
had_faults(const failed_sites *failed)
{
    for (size_t rank = 0; rank < failed->nodes; rank++)
        if (failed_sites_at(failed, rank) != NULL || failed_sites_is_unconfirmed(failed, rank))
            return true;
    return false;
}

static void
note_candidate(void *is_found, const char *method, const char *compressor, const char *topology)
{
    (void)compressor;
    (void)topology;
    *(bool *)is_found |= strcmp(method, tree_method) == 0;
}

/* The topology may reflect which sites can reach each other, whereas the compressor can be dropped. */
static bool
supports_tree(const tree_advice_run *run)
{
    const p2p_choice choice = { .size = sizeof choice,
                                .nodes = run->failed->nodes,
                                .problem = run->problem,
                                .given = (const char *const[]){ "topology", NULL } };
    bool is_found = false;

    return p2p_swarm_candidates(run->swarm, &choice, NULL, note_candidate, &is_found) == P2P_OK && is_found;
}

void
tree_advice_print(const tree_advice_run *run)
{
    const bool is_tree = strcmp(p2p_swarm_spec(run->swarm, "method")->row->name, tree_method) == 0;
    const bool went_well = run->end == P2P_END_TOLERANCE && !had_faults(run->failed);

    if (is_tree || !went_well || !(run->link_share > 0.5) || !supports_tree(run))
        return;
    summary_field(
        "Advice",
        "the links took most of the time and nothing failed; --method %s, without --compressor, is probably faster",
        tree_method);
}
