#include "choose/masked_choice.h"

#include "problem/problems.h"
#include "swarm/description.h"

#include <math.h>
#include <string.h>

enum { DIM_MAX = 1024, ENTRY_BYTES = 40 };
static const double longest_round = 600; /* seconds */

/* The row decides, because the table may be on another machine. The problem of a program has none. */
static const char *
method_for(const p2p_swarm *swarm, const p2pi_situation *is)
{
    const p2pi_problem_vt *row =
        is->choice.problem != NULL ? is->choice.problem->vt : p2pi_problem_row(&swarm->values.problem);

    if (row == NULL || !(row->traits & P2PI_PROBLEM_FIT))
        return NULL;
    return "proximal-newton";
}

/* These are the conditions of p2p_swarm_unmasked, for a swarm that may have no nodes yet. */
static int
keys_allow_masks(const p2pi_description *v, const p2pi_situation *is)
{
    const unsigned obstacles = P2PI_IF_ROBUST | P2PI_IF_TOLERATE | P2PI_IF_LOSSY | P2PI_IF_CHANNEL | P2PI_IF_PROFILE |
                               P2PI_IF_PACED | P2PI_IF_PATIENT;
    const size_t n = is->choice.nodes;
    const int is_complete =
        p2pi_situation_topology_is_free(is) || ((is->flags & P2PI_IF_ROOT) && 2 * is->graph.edges == n * (n - 1));

    return (v->shard.traits & P2P_SPEC_OWN_TABLES) && n >= 3 && !(is->flags & obstacles) &&
           (is->flags & P2PI_IF_WHOLE) && is_complete && (v->min_nodes == 0 || (size_t)v->min_nodes >= n);
}

/* The two methods need all rows in double precision, and a masked run has no minima and maxima. */
static int
keys_suit_methods(const p2pi_description *v)
{
    return v->batch == 0 && v->dtype == P2P_F64 && strstr(v->data.s, "scale=range") == NULL &&
           strstr(v->data.s, "scale=minmax") == NULL;
}

const char *
p2pi_masked_choice(const p2p_swarm *swarm, const p2pi_situation *is, double *seconds)
{
    const double dim = is->assumed.dim ? 0 : is->dim, bytes = ENTRY_BYTES * dim * (dim + 3) / 2;

    *seconds = fmax(bytes / is->links.bandwidth, (double)(is->choice.nodes - 1) * bytes / is->links.line);
    if (!keys_allow_masks(&swarm->values, is) || !keys_suit_methods(&swarm->values) || dim > DIM_MAX ||
        *seconds > longest_round)
        return NULL;
    return method_for(swarm, is);
}
