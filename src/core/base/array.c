/* Input and output of whole arrays as .npy files. */
#include <p2popt/internal/array.h>

#include "core/base/fail.h"
#include "core/base/file.h"
#include "core/base/npy.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* Store the entries row by row, as floats or doubles of this processor. */
static p2p_status
convert(p2p_array *self, const p2pi_npy_layout *layout, const char *path)
{
    const size_t count = self->rows * self->cols, size = p2p_dtype_size(self->type);
    const p2pi_npy_field *field = layout->fields;
    uint8_t *stored = self->data;

    if (field->kind == 'f' && field->size == size && !field->big_endian && layout->col_stride == size)
        return P2P_OK;
    self->data = malloc(count * size);
    for (size_t i = 0; self->data != NULL && i < count; i++) {
        const double value = p2pi_npy_number(field, stored + i / self->cols * layout->row_stride +
                                                        i % self->cols * layout->col_stride);

        if (self->type == P2P_F32)
            ((float *)self->data)[i] = (float)value;
        else
            ((double *)self->data)[i] = value;
    }
    free(stored);
    return self->data != NULL ? P2P_OK : p2pi_fail_memory(path, count * size);
}

static p2p_status
read_stream(p2p_array *out, FILE *stream, const char *path)
{
    p2pi_npy_layout layout;
    p2pi_npy npy;

    P2P_TRY(p2pi_npy_read(&npy, &layout, stream, path));
    if (layout.entry > layout.fields->size || p2pi_npy_is_text(layout.fields))
        return p2p_fail(P2P_EPARSE, "%s: an array of text or records: expected numbers", path);
    *out = (p2p_array){
        .data = malloc(layout.bytes), .rows = npy.rows, .cols = npy.cols, .axes = npy.axes, .type = npy.type
    };
    if (out->data == NULL)
        return p2pi_fail_memory(path, layout.bytes);
    if (p2pi_file_get(stream, out->data, layout.bytes) != layout.bytes)
        return ferror(stream) ? p2p_fail(P2P_EIO, "%s: cannot be read: %s", path, strerror(errno))
                              : p2p_fail(P2P_EPARSE, "%s: the file ends before its last entry", path);
    return convert(out, &layout, path);
}

p2p_status
p2p_array_read(p2p_array *out, const char *path)
{
    FILE *stream = p2pi_file_open(path);
    p2p_status st;

    memset(out, 0, sizeof *out);
    if (stream == NULL)
        return p2p_fail(P2P_EIO, "%s: cannot be read: %s", path, strerror(errno));
    st = read_stream(out, stream, path);
    if (st != P2P_OK)
        p2p_array_clear(out);
    fclose(stream);
    return st;
}

p2p_status
p2p_array_save(const p2p_array *array, p2p_save *save, const char *path)
{
    p2pi_npy npy = { .rows = array->rows, .cols = array->cols, .axes = array->axes, .type = array->type };
    FILE *stream;

    P2P_TRY(p2p_save_open(save, path, P2P_FILE_PLAIN, &stream));
    p2pi_npy_write(&npy, stream);
    fwrite(array->data, p2p_dtype_size(array->type), array->rows * array->cols, stream);
    return P2P_OK;
}

p2p_status
p2p_array_write(const p2p_array *array, const char *path)
{
    p2p_save save = { 0 };

    return p2p_save_finish(&save, p2p_array_save(array, &save, path));
}

void
p2p_array_clear(p2p_array *self)
{
    free(self->data);
    memset(self, 0, sizeof *self);
}
