/* Masked runs: sites with their own tables see only sums over all sites. See MASKS in p2popt-swarm(5). */
#ifndef P2POPT_MASKS_H
#define P2POPT_MASKS_H

#include <p2popt/swarm.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Find out whether the runs of a description are masked. No key selects masks: a run has them whenever it can.
 *
 * @param swarm has all its nodes.
 * @return NULL if its runs are masked. Else the reason as a static text, such as "there are only two sites".
 */
P2P_API const char *p2p_swarm_unmasked(const p2p_swarm *swarm);

#ifdef __cplusplus
}
#endif
#endif
