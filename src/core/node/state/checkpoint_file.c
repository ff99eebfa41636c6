/*
 * Reads and writes checkpoint files, which consist of a header, named blocks of memory (*parts*) and a checksum.
 * See checkpoint_file.h.
 */
#include "core/node/state/checkpoint_file.h"

#include "core/base/cursor.h"
#include "core/base/fail.h"
#include "core/base/file.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The sizes in bytes, and the offsets of the fields of the head. checkpoint_file.h shows the layout. */
enum { HEAD = 40, PART_HEAD = 12, SUM = 32 };
enum { AT_VERSION = 8, AT_NODE = 12, AT_FINGERPRINT = 16, AT_ROUND = 24, AT_PARTS = 28, AT_LENGTH = 32 };

static const char magic[8] = { 'p', '2', 'p', 'c', 'h', 'e', 'c', 'k' };

size_t
p2pi_checkpoint_size(const p2pi_checkpoint *self)
{
    size_t size = HEAD + SUM;

    for (size_t i = 0; i < self->count; i++)
        size += PART_HEAD + strlen(self->parts[i].name) + self->parts[i].bytes;
    return size;
}

/* ---- writing */

/* Write bytes and add them to the checksum. Stream errors are sticky, and are detected when the file is committed. */
static void
put(FILE *stream, crypto_generichash_state *sum, const void *bytes, size_t len)
{
    if (len == 0)
        return;
    fwrite(bytes, 1, len, stream);
    crypto_generichash_update(sum, bytes, len);
}

static void
write_file(const p2pi_checkpoint *self, FILE *stream, uint32_t round)
{
    crypto_generichash_state sum;
    uint8_t bytes[HEAD];
    p2pi_writer w = p2pi_writer_of(bytes, HEAD);

    crypto_generichash_init(&sum, NULL, 0, SUM);
    p2pi_write_bytes(&w, magic, sizeof magic);
    p2pi_write_uint(&w, P2PI_CHECKPOINT_VERSION, 4);
    p2pi_write_uint(&w, self->node, 4);
    p2pi_write_uint(&w, self->fingerprint, 8);
    p2pi_write_uint(&w, round, 4);
    p2pi_write_uint(&w, self->count, 4);
    p2pi_write_uint(&w, p2pi_checkpoint_size(self), 8);
    put(stream, &sum, bytes, HEAD);
    for (size_t i = 0; i < self->count; i++) {
        const p2pi_checkpoint_part *part = &self->parts[i];
        size_t name = strlen(part->name);

        w = p2pi_writer_of(bytes, PART_HEAD);
        p2pi_write_uint(&w, name, 4);
        p2pi_write_uint(&w, part->bytes, 8);
        put(stream, &sum, bytes, PART_HEAD);
        put(stream, &sum, part->name, name);
        put(stream, &sum, part->data, part->bytes);
    }
    crypto_generichash_final(&sum, bytes, SUM);
    fwrite(bytes, 1, SUM, stream);
}

p2p_status
p2pi_checkpoint_previous(char previous[P2PI_CHECKPOINT_PATH], const char *path)
{
    int len = snprintf(previous, P2PI_CHECKPOINT_PATH, "%s.previous", path);

    if (len < 0 || len >= P2PI_CHECKPOINT_PATH)
        return p2p_fail(P2P_EIO, "%.60s...: the path is longer than %d bytes", path, P2PI_CHECKPOINT_PATH - 1);
    return P2P_OK;
}

p2p_status
p2pi_checkpoint_save(const p2pi_checkpoint *self, const char *path, uint32_t round)
{
    char previous[P2PI_CHECKPOINT_PATH];
    const char *why;
    p2pi_new_file file;
    p2p_status st;

    P2P_TRY(p2pi_checkpoint_previous(previous, path));
    P2P_TRY(p2pi_file_begin(&file, path, 0600));
    write_file(self, file.stream, round);
    /* Rotate the old file only once the new one is safely on disk. */
    if ((why = p2pi_file_sync(&file)) == NULL && rename(path, previous) != 0 && errno != ENOENT)
        why = strerror(errno);
    if (why != NULL) {
        st = p2p_fail(P2P_EIO, "%s: no checkpoint of round %u: %s", path, (unsigned)round, why);
        p2pi_file_abandon(&file);
        return st;
    }
    return p2pi_file_commit(&file);
}

/* ---- reading */

static uint64_t
header_field(const uint8_t *head, size_t at, size_t width)
{
    p2pi_reader r = p2pi_reader_of(head + at, width);

    return p2pi_read_uint(&r, width);
}

/* Check that the file is complete, and belongs to this run and node. */
static p2p_status
check_file(const p2pi_checkpoint *self, const char *path, const uint8_t *bytes, size_t len)
{
    uint8_t sum[SUM];

    if (len >= sizeof magic && memcmp(bytes, magic, sizeof magic) != 0)
        return p2p_fail(P2P_EPARSE, "%s: offset 0: not a checkpoint: expected \"%.8s\"", path, magic);
    if (len < HEAD + SUM)
        return p2p_fail(P2P_EPARSE, "%s: offset %zu: truncated: expected at least %d bytes", path, len, HEAD + SUM);
    if (header_field(bytes, AT_VERSION, 4) != P2PI_CHECKPOINT_VERSION)
        return p2p_fail(
            P2P_EREFUSED,
            "%s: offset %d: checkpoint format %u, but this release reads format %d; resume with the release "
            "that wrote it, or start a new run",
            path, AT_VERSION, (unsigned)header_field(bytes, AT_VERSION, 4), P2PI_CHECKPOINT_VERSION);
    if (header_field(bytes, AT_LENGTH, 8) != len)
        return p2p_fail(P2P_EPARSE, "%s: offset %zu: the file ends here: expected %llu bytes", path, len,
                        (unsigned long long)header_field(bytes, AT_LENGTH, 8));
    crypto_generichash(sum, SUM, bytes, len - SUM, NULL, 0);
    if (memcmp(sum, bytes + len - SUM, SUM) != 0)
        return p2p_fail(P2P_EPARSE, "%s: offset %zu: corrupted: the checksum does not match", path, len - SUM);
    if (header_field(bytes, AT_FINGERPRINT, 8) != self->fingerprint)
        return p2p_fail(
            P2P_EREFUSED,
            "%s: offset %d: written by a run with other settings: name, method, search, compressor, aggregator, "
            "problem, layers, topology, shard, batch, channel, seed and dtype must be unchanged",
            path, AT_FINGERPRINT);
    if (header_field(bytes, AT_NODE, 4) != self->node)
        return p2p_fail(P2P_EREFUSED, "%s: offset %d: written by node %llu: expected node %u", path, AT_NODE,
                        (unsigned long long)header_field(bytes, AT_NODE, 4), (unsigned)self->node);
    return P2P_OK;
}

/* A part in a file. */
typedef struct {
    const uint8_t *name, *data;
    size_t name_len, bytes;
} stored_part;

/* Returns false if no whole part follows. */
static bool
next_part(p2pi_reader *r, stored_part *out)
{
    const uint64_t name = p2pi_read_uint(r, 4), bytes = p2pi_read_uint(r, 8);

    *out = (stored_part){ .name_len = (size_t)name, .bytes = bytes < SIZE_MAX ? (size_t)bytes : SIZE_MAX };
    out->name = p2pi_read_bytes(r, out->name_len);
    out->data = p2pi_read_bytes(r, out->bytes);
    return !r->failed;
}

static bool
is_named(const stored_part *part, const char *name)
{
    return part->name_len == strlen(name) && memcmp(part->name, name, part->name_len) == 0;
}

/*
 * Point found[i] at the data of part i. The file must contain exactly the expected parts, or the node would resume
 * with incomplete state.
 */
static p2p_status
match_parts(const p2pi_checkpoint *self, const char *path, p2pi_reader r, uint64_t parts, const uint8_t **found)
{
    size_t first = 0, surplus = 0; /* all parts before `first` have been found */
    stored_part part;

    for (uint64_t k = 0; k < parts && next_part(&r, &part); k++) {
        size_t i = first;

        while (i < self->count &&
               (found[i] != NULL || !is_named(&part, self->parts[i].name) || part.bytes != self->parts[i].bytes))
            i++;
        if (i < self->count)
            found[i] = part.data;
        surplus += i == self->count;
        while (first < self->count && found[first] != NULL)
            first++;
    }
    if (first < self->count)
        return p2p_fail(P2P_EREFUSED, "%s: offset %d: expected part \"%s\" of %zu bytes", path, HEAD,
                        self->parts[first].name, self->parts[first].bytes);
    if (surplus > 0 || r.failed || p2pi_reader_left(&r) > 0)
        return p2p_fail(P2P_EREFUSED, "%s: offset %d: more state than the %zu expected parts", path, AT_PARTS,
                        self->count);
    return P2P_OK;
}

/* Fill the parts from the contents of a file, changing none unless all are valid. */
p2p_status
p2pi_checkpoint_decode(const p2pi_checkpoint *self, const char *path, const uint8_t *bytes, size_t len,
                       uint32_t *round)
{
    p2p_status st;
    const uint8_t **found;

    P2P_TRY(check_file(self, path, bytes, len));
    if ((found = calloc(self->count + 1, sizeof *found)) == NULL)
        return p2pi_fail_memory("checkpoint", self->count * sizeof *found);
    st = match_parts(self, path, p2pi_reader_of(bytes + HEAD, len - HEAD - SUM), header_field(bytes, AT_PARTS, 4),
                     found);
    if (st == P2P_OK)
        *round = (uint32_t)header_field(bytes, AT_ROUND, 4);
    for (size_t i = 0; st == P2P_OK && i < self->count; i++)
        if (self->parts[i].data != NULL)
            memcpy(self->parts[i].data, found[i], self->parts[i].bytes);
    free(found);
    return st;
}

/*
 * Copy the named part to `out` if it fits, without verifying the file. Returns its size, or 0 if it cannot be found.
 */
size_t
p2pi_checkpoint_extract(const char *path, const char *name, void *out, size_t capacity)
{
    size_t len, size = 0;
    stored_part part;
    uint8_t *bytes;
    p2pi_reader r;

    if (p2pi_file_read(path, SIZE_MAX / 2, &bytes, &len) != P2P_OK)
        return 0;
    r = p2pi_reader_of(bytes, len);
    for (p2pi_read_bytes(&r, HEAD); size == 0 && next_part(&r, &part);)
        size = is_named(&part, name) ? part.bytes : 0;
    if (size > 0 && size <= capacity)
        memcpy(out, part.data, size);
    free(bytes);
    return size;
}

p2p_status
p2pi_checkpoint_load(const p2pi_checkpoint *self, const char *path, uint32_t *round)
{
    uint8_t *bytes;
    size_t len;
    p2p_status st;

    P2P_TRY(p2pi_file_read(path, SIZE_MAX / 2, &bytes, &len));
    st = p2pi_checkpoint_decode(self, path, bytes, len, round);
    free(bytes);
    return st;
}

/* Validate a file and get its round, without loading its parts. */
p2p_status
p2pi_checkpoint_look(const p2pi_checkpoint *self, const char *path, uint32_t *round)
{
    uint8_t *bytes;
    size_t len;
    p2p_status st;

    P2P_TRY(p2pi_file_read(path, SIZE_MAX / 2, &bytes, &len));
    st = check_file(self, path, bytes, len);
    if (st == P2P_OK)
        *round = (uint32_t)header_field(bytes, AT_ROUND, 4);
    free(bytes);
    return st;
}
