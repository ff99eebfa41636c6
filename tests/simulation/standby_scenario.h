/*
 * A swarm has slow links, and suffers a fault while one of them is on standby. Every node must end, and every success
 * must be correct. Unless a site is lost for good, the swarm must also succeed.
 */
#ifndef STANDBY_SCENARIO_H
#define STANDBY_SCENARIO_H

#include <p2popt/node.h>

/** The scenario is a function of its seed. A failure has a message. */
p2p_status standby_scenario(uint64_t seed, int verbose);

#endif
