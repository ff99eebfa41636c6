/* The progress of reading a data file, for programs that show it. */
#ifndef P2POPT_READING_H
#define P2POPT_READING_H

#include <p2popt/status.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Called during a pass over a data file. The function must not read data itself, and must not throw an exception.
 *
 * @param path     valid during the call.
 * @param pass     1 or 2: each file is read twice.
 * @param fraction of the pass. Only the first call has 0. Only the last call has 1, also if the pass fails.
 */
typedef void p2p_reading_fn(void *user, const char *path, int pass, double fraction);

/** Observe the files that the calling thread reads from now on, by itself or in a node. NULL: no observer. */
P2P_API void p2p_reading_observe(p2p_reading_fn *observer, void *user);

#ifdef __cplusplus
}
#endif
#endif
