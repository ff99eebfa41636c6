/*
 * Reads and writes the file from which a node restarts in continuous mode, with the agreed start values, the pooled
 * columns and a model. See state_file.h.
 */
#include "core/node/state/state_file.h"

#include "core/base/crc32.h"
#include "core/base/cursor.h"
#include "core/base/fail.h"
#include "core/base/file.h"

#include <p2popt/internal/save.h>

#include <math.h>
#include <stdlib.h>

enum { SUM = 4 }; /* bytes of the checksum */
/* Version 1 has the same layout, but its columns lack the sites' regressions. */
enum { VERSION = 2, VERSION_BYTES = 4 };

static const uint8_t magic[8] = { 'p', '2', 'p', 's', 't', 'a', 't', 'e' };

/* ---- writing */

typedef struct {
    FILE *stream;
    uint32_t sum;
} summed_file;

/* Write bytes and add them to the checksum. Stream errors are sticky, and are detected when the file is committed. */
static void
put(summed_file *out, const void *bytes, size_t len)
{
    if (len == 0)
        return;
    fwrite(bytes, 1, len, out->stream);
    out->sum = p2pi_crc32(out->sum, bytes, len);
}

/* Write the low `width` bytes. They come first in memory, because configure accepts only little-endian processors. */
static void
put_uint(summed_file *out, uint64_t value, size_t width)
{
    put(out, &value, width);
}

static p2p_status
add_state(const p2pi_continuous_state *state, p2p_save *save, const char *path)
{
    summed_file out = { .sum = 0 };

    P2P_TRY(p2p_save_open(save, path, P2P_FILE_PRIVATE, &out.stream));
    put(&out, magic, sizeof magic);
    put_uint(&out, VERSION, VERSION_BYTES);
    put_uint(&out, state->name, 8);
    put_uint(&out, state->time, 8);
    put_uint(&out, state->members, 8);
    for (const p2pi_numbers *n = state->agreed; n < state->agreed + P2PI_AGREE_PHASES; n++) {
        put_uint(&out, n->count, 1);
        put(&out, n->values, n->count * sizeof(double));
    }
    put_uint(&out, state->columns.len, 8);
    put(&out, state->columns.at, state->columns.len);
    put_uint(&out, state->model.dim, 8);
    put(&out, state->model.data, state->model.dim * sizeof(double));
    if (state->notes.len > 0)
        put_uint(&out, state->notes.len, 8);
    put(&out, state->notes.at, state->notes.len);
    put_uint(&out, out.sum, SUM);
    return P2P_OK;
}

p2p_status
p2pi_state_file_write(const p2pi_continuous_state *state, const char *path)
{
    p2p_save save = { 0 };

    return p2p_save_finish(&save, add_state(state, &save, path));
}

/* ---- reading */

/* The file is untrusted. A count above `most` fails the reader, before it can size an array. */
static size_t
read_count(p2pi_reader *r, size_t width, size_t most)
{
    const uint64_t count = p2pi_read_uint(r, width);

    r->failed |= count > most;
    return r->failed ? 0 : (size_t)count;
}

static void
read_finite(p2pi_reader *r, double *values, size_t count)
{
    for (size_t k = 0; k < count; k++) {
        values[k] = p2pi_read_double(r);
        r->failed |= !isfinite(values[k]);
    }
}

static p2p_status
read_notes(p2pi_span *out, p2pi_reader *r, p2pi_arena *arena)
{
    const size_t len = p2pi_reader_left(r) > 0 ? read_count(r, 8, p2pi_reader_left(r)) : 0;
    const uint8_t *bytes = p2pi_read_bytes(r, len);
    char *copy;

    if (bytes == NULL || len == 0)
        return P2P_OK;
    if ((copy = p2pi_arena_take(arena, len)) == NULL)
        return P2P_ENOMEM;
    *out = (p2pi_span){ memcpy(copy, bytes, len), len };
    return P2P_OK;
}

static p2p_status
read_body(p2pi_continuous_state *out, p2pi_reader r, p2pi_arena *arena)
{
    out->name = p2pi_read_uint(&r, 8);
    out->time = p2pi_read_uint(&r, 8);
    out->members = p2pi_read_uint(&r, 8);
    for (p2pi_numbers *n = out->agreed; n < out->agreed + P2PI_AGREE_PHASES; n++) {
        n->count = read_count(&r, 1, P2PI_AGREE_MAX);
        read_finite(&r, n->values, n->count);
    }
    const size_t len = read_count(&r, 8, p2pi_reader_left(&r));
    const uint8_t *columns = p2pi_read_bytes(&r, len);
    const size_t dim = read_count(&r, 8, p2pi_reader_left(&r) / sizeof(double));
    double *memory = p2pi_arena_take(arena, (dim + 1) * sizeof(double) + len);

    if (memory == NULL)
        return P2P_ENOMEM;
    read_finite(&r, memory, dim);
    P2P_TRY(read_notes(&out->notes, &r, arena));
    if (r.failed || columns == NULL || p2pi_reader_left(&r) > 0)
        return p2p_fail(P2P_EPARSE, "damaged: expected finite numbers, and counts that fit the length");
    out->model = (p2p_vec){ memory, dim, P2P_F64 };
    out->columns = (p2pi_span){ memcpy(memory + dim, columns, len), len };
    return P2P_OK;
}

static bool
has_known_version(const uint8_t *bytes)
{
    p2pi_reader r = p2pi_reader_of(bytes + sizeof magic, VERSION_BYTES);
    const uint64_t version = p2pi_read_uint(&r, VERSION_BYTES);

    return memcmp(bytes, magic, sizeof magic) == 0 && version >= 1 && version <= VERSION;
}

p2p_status
p2pi_state_file_decode(p2pi_continuous_state *out, const uint8_t *bytes, size_t len, p2pi_arena *arena)
{
    const size_t head = sizeof magic + VERSION_BYTES;
    p2pi_reader sum;

    *out = (p2pi_continuous_state){ 0 };
    if (len < head + SUM || !has_known_version(bytes))
        return p2p_fail(P2P_EPARSE, "damaged: expected \"p2pstate\" and a version from 1 to %d at its start",
                        VERSION);
    sum = p2pi_reader_of(bytes + len - SUM, SUM);
    if (p2pi_read_uint(&sum, SUM) != p2pi_crc32(0, bytes, len - SUM))
        return p2p_fail(P2P_EPARSE, "damaged: the checksum does not match");
    return read_body(out, p2pi_reader_of(bytes + head, len - head - SUM), arena);
}

p2p_status
p2pi_state_file_read(p2pi_continuous_state *out, const char *path, p2pi_arena *arena)
{
    uint8_t *bytes;
    size_t len;
    p2p_status st;

    P2P_TRY(p2pi_file_read(path, SIZE_MAX / 2, &bytes, &len));
    st = p2pi_state_file_decode(out, bytes, len, arena);
    free(bytes);
    if (st != P2P_OK)
        return p2pi_fail_context(st, "%s", path);
    return P2P_OK;
}
