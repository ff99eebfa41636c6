/*
 * A workspace is an array that only one phase of a run needs, such as the measurement of a Hessian sketch. It stays
 * allocated, so entering the phase cannot fail, but occupies memory only from its first use until it is released.
 */
#ifndef P2PI_WORKSPACE_H
#define P2PI_WORKSPACE_H

#include "core/base/os/os_memory.h"

#include <math.h>
#include <p2popt/vector.h>

/**
 * Give up the contents of a workspace. Reusing it costs page faults, so this suits only phases that are rare. A short
 * one is not worth a system call, and is filled with NaN instead, so that small tests expose any use after release.
 */
static inline void
p2pi_workspace_release(p2p_vec workspace)
{
    enum { SHORT_BYTES = 1 << 16 };
    const size_t bytes = workspace.dim * p2p_dtype_size(workspace.type);

    if (bytes > SHORT_BYTES)
        p2pi_os_discard_pages(workspace.data, bytes);
    else
        p2p_vec_fill(workspace, NAN);
}

#endif
