/* Process-wide properties. The library only reads them; the functions that change them are for the tools in apps/. */
#ifndef P2PI_OS_PROCESS_H
#define P2PI_OS_PROCESS_H

#include <stddef.h>

/** The file name of a shared library, for dlopen. Both arguments are literals. */
#ifdef __APPLE__
#define P2PI_OS_LIBRARY(name, version) name "." version ".dylib"
#else
#define P2PI_OS_LIBRARY(name, version) name ".so." version
#endif

/** Find the running program from its argv[0]. Call this at its start. */
void p2pi_os_find_own_program(const char *name);
/**
 * Returns the path of the running program, or "" if it is unknown. On Linux, it stays valid if the file is replaced.
 */
const char *p2pi_os_own_program(void);

/** Returns the path by which this library was loaded, or NULL. */
const char *p2pi_os_own_library(void);

/** Returns the number of processors that this thread can use, given its affinity and a container's quota. At least 1. */
size_t p2pi_os_processors(void);

/**
 * Kill this process when its parent ends. On Linux, the parent is the thread that has started it. Elsewhere a new
 * thread watches the parent, so the effect ends at exec. Afterwards, the caller must check that its parent has not
 * ended already.
 */
void p2pi_os_end_with_parent(void);

/** This process writes no core dump from now on. */
void p2pi_os_forbid_core_dumps(void);

#endif
