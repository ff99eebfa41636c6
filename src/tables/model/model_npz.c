/* Writes and reads the arrays of a model as a .npz file, which is a ZIP archive of .npy files (model_npz.h). */
#include "tables/model/model_npz.h"

#include "tables/data/formats/npy_arrays.h"

#include <errno.h>
#include <minizip/zip.h>
#include <string.h>

enum { NAME_SIZE = 32, CHUNK = 1 << 20 };

/* The name of array i in the archive. Layers alternate weights and biases: W1, b1, W2, .. */
static char *
array_name(const p2pi_predictor *self, size_t i, char name[NAME_SIZE])
{
    static const char *const of_rvfl[P2PI_RVFL_ARRAYS] = { "keys", "low", "high", "kappa", "W" };

    if (self->kind == P2P_MODEL_RVFL && i < P2PI_RVFL_ARRAYS)
        snprintf(name, NAME_SIZE, "%s", of_rvfl[i]);
    else if (self->kind == P2P_MODEL_FACTORS && i < 2)
        snprintf(name, NAME_SIZE, "%c", "UV"[i]);
    else
        snprintf(name, NAME_SIZE, "%c%zu", i % 2 == 0 ? 'W' : 'b', i / 2 + 1);
    return name;
}

static bool
write_header(zipFile zip, const p2p_array *array)
{
    char header[256];
    FILE *stream = fmemopen(header, sizeof header, "wb");
    long len;

    if (stream == NULL)
        return false;
    p2pi_npy_write(&(p2pi_npy){ .rows = array->rows, .cols = array->cols, .axes = array->axes, .type = P2P_F64 },
                   stream);
    len = ftell(stream);
    return fclose(stream) == 0 && zipWriteInFileInZip(zip, header, (unsigned)len) == ZIP_OK;
}

/* A fixed date keeps the files of equal models identical. */
static bool
write_member(zipFile zip, const char *name, const p2p_array *array)
{
    const zip_fileinfo date = { .tmz_date = { .tm_mday = 1, .tm_year = 1980 } };
    const size_t len = array->rows * array->cols * sizeof(double);
    bool ok = zipOpenNewFileInZip64(zip, name, &date, NULL, 0, NULL, 0, NULL, 0, 0, len > INT32_MAX) == ZIP_OK &&
              write_header(zip, array);

    for (size_t at = 0; ok && at < len; at += CHUNK)
        ok = zipWriteInFileInZip(zip, (const char *)array->data + at, len - at < CHUNK ? len - at : CHUNK) == ZIP_OK;
    return ok && zipCloseFileInZip(zip) == ZIP_OK;
}

/* minizip writes to a stream that belongs to the save, so it must neither open nor close a file. */
static voidpf
lend_stream(voidpf stream, const void *path, int mode)
{
    (void)path, (void)mode;
    return stream;
}

static int
keep_stream(voidpf user, voidpf stream)
{
    (void)user, (void)stream;
    return 0;
}

p2p_status
p2pi_predictor_save(const p2pi_predictor *self, p2p_save *save, const char *path)
{
    zlib_filefunc64_def functions;
    char name[NAME_SIZE];
    FILE *stream;

    P2P_TRY(p2p_save_open(save, path, P2P_FILE_PLAIN, &stream));
    fill_fopen64_filefunc(&functions);
    functions.zopen64_file = lend_stream;
    functions.zclose_file = keep_stream;
    functions.opaque = stream;
    zipFile zip = zipOpen2_64(path, APPEND_STATUS_CREATE, NULL, &functions);
    bool ok = zip != NULL;

    for (size_t i = 0; ok && i < self->count; i++)
        ok = write_member(zip, strcat(array_name(self, i, name), ".npy"), &self->arrays[i]);
    if (zip != NULL && zipClose(zip, NULL) == ZIP_OK && ok)
        return P2P_OK;
    return p2p_fail(P2P_EIO, "%s: cannot be written: %s", path, strerror(errno));
}

/* Finds the predictor's next array by name in the list a, and appends it as row-major doubles. */
static p2p_status
load_next_array(p2pi_predictor *self, const p2pi_stored_array *a, const char *path)
{
    char name[NAME_SIZE];
    double *entry;

    array_name(self, self->count, name);
    while (a != NULL && strcmp(a->name, name) != 0)
        a = a->next;
    if (a == NULL || a->layout.entry > a->layout.fields->size || p2pi_npy_is_text(a->layout.fields))
        return p2p_fail(P2P_EPARSE, "%s: expected an array of numbers with the name %s", path, name);
    if (p2pi_predictor_add(self, a->shape.rows, a->shape.axes == 2 ? a->shape.cols : 0, NULL) != P2P_OK)
        return P2P_ENOMEM;
    entry = self->arrays[self->count - 1].data;
    for (size_t i = 0; i < a->shape.rows; i++)
        for (size_t j = 0; j < a->shape.cols; j++)
            *entry++ =
                p2pi_npy_number(a->layout.fields, a->entries + i * a->layout.row_stride + j * a->layout.col_stride);
    return P2P_OK;
}

p2p_status
p2pi_predictor_read(p2pi_predictor *self, const char *path)
{
    p2pi_stored_array *list = NULL;
    p2pi_input input = { .path = "" };
    p2p_status st;

    snprintf(input.path, sizeof input.path, "%s", path);
    snprintf(input.file, sizeof input.file, "%s", path);
    P2P_TRY(p2p_save_recover(path));
    st = p2pi_arrays_of_npz(&list, &input);
    for (const p2pi_stored_array *a = list; a != NULL && st == P2P_OK; a = a->next)
        st = load_next_array(self, list, path);
    p2pi_arrays_free(list);
    return st;
}
