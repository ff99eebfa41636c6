/* Replaces npz_arrays.c in a build without the optional file formats. */
#include "tables/data/formats/npy_arrays.h"

#include "core/base/left_out.h"

p2p_status
p2pi_arrays_of_npz(p2pi_stored_array **list, const p2pi_input *input)
{
    (void)list;
    return p2p_fail(P2P_ENOTSUP, "%s: " P2PI_LEFT_OUT(".npz files", "--enable-formats"), input->path);
}
