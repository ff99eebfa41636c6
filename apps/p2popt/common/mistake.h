/* Distinguishes usage errors, which exit with status 2, from run-time failures. */
#ifndef MISTAKE_H
#define MISTAKE_H

#include <p2popt/status.h>

static inline bool
is_mistake(p2p_status status)
{
    return status == P2P_EINVAL || status == P2P_EPARSE || status == P2P_ENOTSUP;
}

#endif
