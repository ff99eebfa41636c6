/*
 * The default method runs to its verdict under steady churn, cut links, and a sick node, which may be the root. The
 * solution is known, and each success must meet its bound there. The swarm must get a verdict with all sites.
 */
#ifndef CHURN_SCENARIO_H
#define CHURN_SCENARIO_H

#include <p2popt/status.h>
#include <stdint.h>

/** The scenario is a function of its seed. A failure has a message. */
p2p_status churn_scenario(uint64_t seed, int verbose);

#endif
