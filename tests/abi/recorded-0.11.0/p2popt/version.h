#ifndef P2POPT_VERSION_H
#define P2POPT_VERSION_H
#include <p2popt/status.h>
#ifdef __cplusplus
extern "C" {
#endif
#define P2P_VERSION "0.11.0"
#define P2P_VERSION_NUMBER 1100
P2P_API const char *p2p_version(void);
#ifdef __cplusplus
}
#endif
#endif
