/* Properties of this process. The library only reads them. Changes are for the programs in apps/. */
#ifndef P2PI_OS_PROCESS_H
#define P2PI_OS_PROCESS_H

#include <stddef.h>

/** The path of the running program. It stays valid if the file is replaced. */
#define P2PI_OS_OWN_PROGRAM "/proc/self/exe"

/** Returns the path by which this library was loaded, or NULL. */
const char *p2pi_os_own_library(void);

/** Returns the number of processors on which this thread may run, at least 1. */
size_t p2pi_os_processors(void);

/**
 * Let the kernel kill this process when the thread that has started it ends. This is safe between fork and exec.
 * Afterwards, the caller must check that its parent has not ended already.
 */
void p2pi_os_end_with_parent(void);

/** This process writes no core dump from now on. */
void p2pi_os_forbid_core_dumps(void);

#endif
