/* Reads the environment variables set by job launchers. */
#ifndef P2PI_LAUNCHER_H
#define P2PI_LAUNCHER_H

#include <p2popt/launch.h>

enum { P2PI_RANKS_MAX = 65535 };

/** The value of a variable, or NULL if it is unset or empty. */
const char *p2pi_variable(const char *name);

/** Get P2POPT_SECRET, or NULL without it. P2P_EINVAL: it is short. */
p2p_status p2pi_launcher_secret(const char **secret);
/**
 * Compare the rank and the number of ranks in PMIx (0: not yet known) with those of the innermost launcher. Ranks
 * that inherit PMIx from an outer launcher would all take the same place in it. P2P_EINVAL.
 */
p2p_status p2pi_launcher_check_pmix(size_t rank, size_t nodes);

#endif
