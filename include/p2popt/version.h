/* The compile-time and run-time versions of the library. */
#ifndef P2POPT_VERSION_H
#define P2POPT_VERSION_H

#include <p2popt/status.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The version of these headers, as a string and as the number 10000 * major + 100 * minor + patch. */
#define P2P_VERSION "0.12.0"
#define P2P_VERSION_NUMBER 1200

/** Return the run-time version of the library, as a static string in the format of P2P_VERSION. */
P2P_API const char *p2p_version(void);

#ifdef __cplusplus
}
#endif
#endif
