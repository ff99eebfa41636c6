/* Version of the library: the one that a program was compiled for, and the one that it runs with. */
#ifndef P2POPT_VERSION_H
#define P2POPT_VERSION_H

#include <p2popt/status.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Version of these headers, as text and as a number: 10000 major + 100 minor + patch. */
#define P2P_VERSION "0.7.0"
#define P2P_VERSION_NUMBER 700

/** Returns the version of the library in use, in the form of P2P_VERSION. Static storage. */
P2P_API const char *p2p_version(void);

#ifdef __cplusplus
}
#endif
#endif
