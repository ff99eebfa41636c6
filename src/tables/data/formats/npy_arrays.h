/* Loads the arrays of a .npy or .npz file into memory, because Fortran-order arrays cannot be streamed row by row. */
#ifndef P2PI_NPY_ARRAYS_H
#define P2PI_NPY_ARRAYS_H

#include "core/base/npy.h"
#include "tables/data/formats/data_format.h"

typedef struct p2pi_stored_array {
    struct p2pi_stored_array *next;
    char name[256]; /* "" in a .npy file */
    p2pi_npy shape;
    p2pi_npy_layout layout;
    const uint8_t *entries;
    uint8_t *bytes; /* the header and the entries */
    size_t len;
    bool mapped; /* else the bytes are from malloc */
} p2pi_stored_array;

/** *list must be NULL. Free it afterwards, also after an error. */
p2p_status p2pi_arrays_of_npy(p2pi_stored_array **list, const p2pi_input *input);
/** As above, with the arrays that the option `arrays` names, or with all. */
p2p_status p2pi_arrays_of_npz(p2pi_stored_array **list, const p2pi_input *input);
void p2pi_arrays_free(p2pi_stored_array *list);

#endif
