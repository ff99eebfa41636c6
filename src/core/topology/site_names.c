/*
 * Matches the nodes of a graph file to the sites of a swarm, which may be listed in different orders (site_names.h).
 */
#include "core/topology/site_names.h"

#include "core/base/fail.h"
#include "core/base/text.h"
#include "core/base/token.h"
#include "core/base/word_index.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { LISTED = 8 }; /* sites in an error */

static bool
is_number(const char *name)
{
    return name == NULL || name[strspn(name, "0123456789")] == '\0';
}

/* igraph and yEd write the ids n0, n1, ... for nodes without a name. They are names only if a site is called n0. */
static bool
has_names(const p2pi_edges *edges)
{
    const bool skips_ids = p2pi_word_among("n0", edges->sites, edges->nodes) == P2PI_NO_WORD;
    size_t numbers = 0, ids = 0;
    char id[32];

    for (size_t i = 0; i < edges->nodes; i++) {
        snprintf(id, sizeof id, "n%zu", i);
        numbers += is_number(edges->names[i]);
        ids += skips_ids && edges->names[i] != NULL && strcmp(edges->names[i], id) == 0;
    }
    return numbers < edges->nodes && ids < edges->nodes;
}

static p2p_status
refuse_name(const p2pi_edges *edges, const char *name)
{
    char list[1024] = "";

    for (size_t rank = 0; rank < edges->nodes && rank < LISTED; rank++)
        if (edges->sites[rank] != NULL)
            p2pi_text_append(list, sizeof list, "%s, ", edges->sites[rank]);
    return p2p_fail(P2P_EINVAL, "%s: \"%.80s\" is not a site of the swarm: expected %s%sor a rank up to %zu",
                    edges->source, name, list, edges->nodes > LISTED ? "..., " : "", edges->nodes - 1);
}

/* A node without a name has its own number in the file. */
static p2p_status
find_ranks(const p2pi_edges *edges, p2pi_word_index *sites, uint32_t *rank_of, bool *is_taken)
{
    for (size_t rank = 0; rank < edges->nodes; rank++)
        P2P_TRY(p2pi_word_index_add(sites, edges->sites[rank] != NULL ? edges->sites[rank] : ""));
    for (size_t i = 0; i < edges->nodes; i++) {
        const char *name = edges->names[i];
        size_t rank = i;

        if (name != NULL && !p2pi_token_size(p2pi_span_of(name), 0, edges->nodes - 1, &rank))
            rank = p2pi_word_index_find(sites, name);
        if (rank == P2PI_NO_WORD)
            return refuse_name(edges, name);
        if (is_taken[rank])
            return p2p_fail(P2P_EINVAL, "%s: two nodes refer to the site of rank %zu (%s): expected each site once",
                            edges->source, rank, edges->sites[rank] != NULL ? edges->sites[rank] : "without a name");
        is_taken[rank] = true;
        rank_of[i] = (uint32_t)rank;
    }
    return P2P_OK;
}

/* `names` is scratch. */
static void
reorder(p2pi_edges *edges, const uint32_t *rank_of, char **names)
{
    for (size_t k = 0; k < 2 * edges->count; k++)
        edges->ends[k] = rank_of[edges->ends[k]];
    for (size_t i = 0; i < edges->nodes; i++)
        names[rank_of[i]] = edges->names[i];
    memcpy(edges->names, names, edges->nodes * sizeof *names);
    p2pi_edges_note(edges, "node names matched to site names");
}

p2p_status
p2pi_edges_match_sites(p2pi_edges *edges)
{
    p2pi_word_index sites = { 0 };
    uint32_t *rank_of;
    bool *is_taken;
    char **names;
    p2p_status st;

    if (edges->sites == NULL || edges->names == NULL || !has_names(edges))
        return P2P_OK;
    rank_of = calloc(edges->nodes, sizeof *rank_of);
    is_taken = calloc(edges->nodes, sizeof *is_taken);
    names = calloc(edges->nodes, sizeof *names);
    if (rank_of == NULL || is_taken == NULL || names == NULL)
        st = p2pi_fail_memory("node names", edges->nodes * sizeof *names);
    else
        st = find_ranks(edges, &sites, rank_of, is_taken);
    if (st == P2P_OK)
        reorder(edges, rank_of, names);
    p2pi_word_index_clear(&sites);
    free(names);
    free(is_taken);
    free(rank_of);
    return st;
}
