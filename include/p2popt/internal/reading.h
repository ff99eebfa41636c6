/* Progress reporting while a data file is read. */
#ifndef P2POPT_READING_H
#define P2POPT_READING_H

#include <p2popt/status.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Progress callback for a pass over a data file. It must not read data sets itself or throw an exception.
 *
 * @param path is valid only during the call.
 * @param pass 1 or 2, since each file is read twice.
 * @param fraction the progress of the pass. It is 0 only in the first call and 1 only in the last, which is made even
 *     if the pass fails.
 */
typedef void p2p_reading_fn(void *user, const char *path, int pass, double fraction);

/** Set the callback for all files that the calling thread reads, directly or through a node. NULL removes it. */
P2P_API void p2p_reading_observe(p2p_reading_fn *observer, void *user);

/** Returns a value other than 0 to make the reading fail with P2P_ECANCELED. It is called many times a second. */
typedef int p2p_interrupted_fn(void);

/** Set that function for all files that the calling thread reads. NULL removes it. */
P2P_API void p2p_reading_interrupt_by(p2p_interrupted_fn *is_interrupted);

#ifdef __cplusplus
}
#endif
#endif
