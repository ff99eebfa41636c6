/* Reads compressor timings for another device, such as a GPU, from a file. */
#ifndef PLAN_DEVICE_H
#define PLAN_DEVICE_H

#include "plan/step_model.h"

#include <p2popt/internal/all.h>

enum { DEVICE_COMPRESSORS_MAX = 32 };

typedef struct {
    const char *path;
    char *specs[DEVICE_COMPRESSORS_MAX + 1]; /* ends with NULL */
    step_cost encode[DEVICE_COMPRESSORS_MAX], decode[DEVICE_COMPRESSORS_MAX];
    size_t count;
} plan_device;

/**
 * Read lines such as "sign 100us 12GB 30us 12GB": a spec, then start-up time and rate of encoding and of decoding.
 * Call device_clear afterwards, also after an error.
 *
 * @param entry bytes of an entry of the vector.
 * @return P2P_OK; P2P_EIO; P2P_EPARSE with file:line; P2P_ENOMEM.
 */
p2p_status device_read(plan_device *out, const char *path, size_t entry);

/** Set the times of the compressor with the name c->name. P2P_EINVAL: the file lacks it, and it is not identity. */
p2p_status device_times(const plan_device *self, step_compressor *c);

void device_clear(plan_device *self);

#endif
