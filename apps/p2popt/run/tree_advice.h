/*
 * Recommends tree-lbfgs after a run that has spent most of its time on stable links. Gossip is the default because it
 * copes better with faults, which cannot be foreseen, but bench/README.md shows that it is slower without them.
 */
#ifndef TREE_ADVICE_H
#define TREE_ADVICE_H

#include "run/failed_sites.h"

/** A run that has ended. */
typedef struct {
    const p2p_swarm *swarm;
    p2p_problem *problem; /* of any node */
    p2p_end end;
    const failed_sites *failed;
    double link_share; /* fraction of the time spent waiting for the links rather than for a slow node */
} tree_advice_run;

/** Print a field Advice if the run met its tolerance without faults, and tree-lbfgs could have shortened it. */
void tree_advice_print(const tree_advice_run *run);

#endif
