/*
 * Nodes restart within milliseconds or seconds, alone or all together, and some lose their checkpoints. Once all are
 * back, no node may wait for a timeout, and a convergence check of all sites must complete within a bounded number of
 * rounds. The scenario draws the class of the problem, and whether the run is continuous.
 */
#ifndef RESTART_SCENARIO_H
#define RESTART_SCENARIO_H

#include <p2popt/status.h>
#include <stdint.h>

/** The scenario is a function of its seed. A failure has a message. */
p2p_status restart_scenario(uint64_t seed, int verbose);

#endif
