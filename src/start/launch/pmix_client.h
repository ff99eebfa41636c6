/* An all-gather through PMIx. libpmix is loaded at run time, so that machines without it can run the library. */
#ifndef P2PI_PMIX_CLIENT_H
#define P2PI_PMIX_CLIENT_H

#include <p2popt/status.h>
#include <stddef.h>
#include <stdint.h>

/** pmix_proc_t */
typedef struct {
    char job[256];
    uint32_t rank;
} p2pi_pmix_process;

typedef struct {
    p2pi_pmix_process own;
    size_t nodes;
    double timeout; /* of an all-gather, in seconds */
} p2pi_pmix;

/** Connect to the server of the launcher. P2P_ENOTSUP: libpmix is missing; P2P_EIO. */
p2p_status p2pi_pmix_open(p2pi_pmix *self, double timeout);
/** A p2p_gather_fn, whose user is the p2pi_pmix. P2P_ETIMEDOUT; P2P_EIO; P2P_EPROTO. */
p2p_status p2pi_pmix_gather(void *user, const void *own, size_t length, void *all);
/** Call this only after a successful start. A launcher ends the whole job if a rank exits without this call. */
void p2pi_pmix_close(void);

#endif
