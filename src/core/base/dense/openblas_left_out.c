/* Replaces openblas.c in a build without OpenBLAS. */
#include "core/base/dense/openblas.h"

#include "core/base/dense/dense.h"
#include "core/base/left_out.h"

const p2pi_openblas *
p2pi_openblas_get(void)
{
    return NULL;
}

p2p_status
p2pi_openblas_require(void)
{
    return p2p_fail(P2P_ENOTSUP, P2PI_LEFT_OUT("LAPACK", "--with-blas"));
}

void
p2pi_openblas_enter(void)
{
}

void
p2pi_openblas_leave(void)
{
}

void
p2pi_dense_use_one_thread(void)
{
}
