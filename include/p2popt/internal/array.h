/* Arrays in NumPy's .npy format. */
#ifndef P2POPT_ARRAY_H
#define P2POPT_ARRAY_H

#include <p2popt/internal/save.h>
#include <p2popt/status.h>
#include <p2popt/vector.h>
#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Read a one- or two-dimensional array from a .npy file (format versions 1 to 3, C or Fortran order). float16 and
 * float32 are converted to P2P_F32; float64, integers and booleans are converted to P2P_F64.
 *
 * @param out receives the array, which the caller releases with p2p_array_clear. It is zeroed on error.
 * @return P2P_OK; P2P_EPARSE if the file is malformed or unsupported; P2P_EIO; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_array_read(p2p_array *out, const char *path);

/** Write a vector (axes = 1) or a matrix of rows x cols entries to a .npy file atomically. Fails with P2P_EIO. */
P2P_API p2p_status p2p_array_write(const p2p_array *array, const char *path);
/** Like p2p_array_write, as a part of a save. */
P2P_API p2p_status p2p_array_save(const p2p_array *array, p2p_save *save, const char *path);

/** Free the data allocated by p2p_array_read and zero the struct. */
P2P_API void p2p_array_clear(p2p_array *self);

#ifdef __cplusplus
}
#endif
#endif
