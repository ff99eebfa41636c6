/*
 * Tunes one contestant by coordinate search on a logarithmic scale: each proposal changes one parameter of the best
 * candidate so far. The results are the only state of the search, and the caller enforces the budget.
 */
#ifndef P2PI_GRID_SEARCH_H
#define P2PI_GRID_SEARCH_H

#include "compare/grid_text.h"

/** The result of a setting. Lower is better, and the members decide in this order. */
typedef struct {
    p2pi_setting setting;
    bool refused;
    size_t misses;    /* seeds with an infinite score */
    double score;     /* mean of the other seeds */
    double shortfall; /* mean */
} p2pi_probe;

/** Zero it, and parse the text. The owner frees probes. */
typedef struct {
    p2pi_grid_text text;
    p2pi_probe *probes;
    size_t count, capacity;
    size_t accepted; /* probes that were not refused */
    size_t best;     /* index of a probe */
} p2pi_grid_search;

/** The reasons for a proposal, from the most urgent one. */
typedef enum { P2PI_LISTED, P2PI_EXTENSION, P2PI_REFINEMENT, P2PI_EXHAUSTED } p2pi_grid_move;

/** Propose a setting that has no result yet. The first one has the first value of each grid. */
p2pi_grid_move p2pi_grid_search_propose(const p2pi_grid_search *self, p2pi_setting *out);

/** Add a result. The first one must not be refused. P2P_ENOMEM. */
p2p_status p2pi_grid_search_add(p2pi_grid_search *self, const p2pi_probe *probe);

/** Returns the factor by which a finer grid might change the best score. NaN: the gains at an edge do not fade. */
double p2pi_grid_search_resolution(const p2pi_grid_search *self);

#endif
