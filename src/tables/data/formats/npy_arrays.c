/*
 * Loads the arrays of a .npy or .npz file into memory, because Fortran-order arrays cannot be streamed row by row
 * (npy_arrays.h).
 */
#include "tables/data/formats/npy_arrays.h"

#include "core/base/fail.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

static p2p_status
unreadable(const char *path)
{
    return p2p_fail(P2P_EIO, "%s: cannot be read: %s", path, strerror(errno));
}

static p2p_status
map_npy_file(p2pi_stored_array *self, FILE *stream, const char *path)
{
    void *bytes;

    P2P_TRY(p2pi_npy_read(&self->shape, &self->layout, stream, path));
    self->len = self->layout.start + self->layout.bytes;
    if ((bytes = mmap(NULL, self->len, PROT_READ, MAP_PRIVATE, fileno(stream), 0)) == MAP_FAILED)
        return unreadable(path);
    self->mapped = true;
    self->bytes = bytes;
    self->entries = self->bytes + self->layout.start;
    return P2P_OK;
}

p2p_status
p2pi_arrays_of_npy(p2pi_stored_array **list, const p2pi_input *input)
{
    FILE *stream;
    p2p_status st;

    if ((*list = calloc(1, sizeof **list)) == NULL)
        return p2pi_fail_memory(input->path, sizeof **list);
    if ((stream = fopen(input->file, "rbe")) == NULL)
        return unreadable(input->path);
    st = map_npy_file(*list, stream, input->path);
    fclose(stream);
    return st;
}

void
p2pi_arrays_free(p2pi_stored_array *list)
{
    for (p2pi_stored_array *next; list != NULL; list = next) {
        next = list->next;
        if (list->mapped)
            munmap(list->bytes, list->len);
        else
            free(list->bytes);
        free(list);
    }
}
