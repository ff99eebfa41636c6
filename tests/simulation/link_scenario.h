/*
 * Any method runs twice to its end in a world (world.h): first undisturbed, then over bad links and with slow sites.
 * The invariants of invariants.h hold, also that of the common model. In some runs the faults never end. If they do:
 *
 * - An exact method reaches its tolerance, with the data of all sites.
 * - If it has dual vectors on its edges, short faults do not set it back.
 */
#ifndef LINK_SCENARIO_H
#define LINK_SCENARIO_H

#include <p2popt/status.h>
#include <stdint.h>

/** The scenario is a function of its seed. A failure has a message. */
p2p_status link_scenario(uint64_t seed, int verbose);

#endif
