/* The error of a compressor on a typical vector. Automatic parameters depend on it. */
#ifndef P2PI_MEASURED_ERROR_H
#define P2PI_MEASURED_ERROR_H

#include "core/compress/compressor_table.h"

/**
 * Measure E||C(v) - v||^2 / E||v||^2 for normally distributed v. The result is equal at all nodes, and does not
 * depend on the seed. The state of c does not change. If the draws are not representative, the result is omega.
 *
 * @return P2P_OK; P2P_ENOMEM; P2P_EINVAL: the compressor refuses such a vector.
 */
p2p_status p2pi_measured_error(const p2pi_codec *c, double *error);

#endif
