/*
 * Reads and writes checkpoint files, which consist of a header, named blocks of memory (*parts*) and a checksum.
 * See checkpoint_file.h.
 */
#include "core/node/state/checkpoint_file.h"

#include "core/base/cursor.h"
#include "core/base/fail.h"
#include "core/base/file.h"
#include "core/node/state/zero_blocks.h"

#include <p2popt/internal/save.h>

#include <errno.h>
#include <p2popt/version.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The sizes in bytes, and the offsets of the fields of the head. checkpoint_file.h shows the layout. */
enum { HEAD = 40, PART_HEAD = 12, SUM = 32 };
enum { AT_VERSION = 8, AT_NODE = 12, AT_FINGERPRINT = 16, AT_ROUND = 24, AT_PARTS = 28, AT_LENGTH = 32 };

static const uint32_t LACKS_ZEROS = UINT32_C(1) << 31; /* added to the length of a part's name */

static const char magic[8] = { 'p', '2', 'p', 'c', 'h', 'e', 'c', 'k' };

static p2pi_span
data_of(const p2pi_checkpoint_part *part)
{
    return (p2pi_span){ part->data, part->bytes };
}

size_t
p2pi_checkpoint_size(const p2pi_checkpoint *self)
{
    size_t size = HEAD + SUM;

    for (size_t i = 0; i < self->count; i++)
        size += PART_HEAD + strlen(self->parts[i].name) + p2pi_zero_blocks_length(data_of(&self->parts[i]));
    return size;
}

/* ---- writing */

typedef struct {
    crypto_generichash_state sum;
    FILE *stream;
} summed_stream;

/* Write bytes and add them to the checksum. Stream errors are sticky, and are detected when the file is committed. */
static void
put(void *user, const void *bytes, size_t len)
{
    summed_stream *out = user;

    if (len == 0)
        return;
    fwrite(bytes, 1, len, out->stream);
    crypto_generichash_update(&out->sum, bytes, len);
}

static void
write_file(const p2pi_checkpoint *self, FILE *stream, uint32_t round)
{
    summed_stream out = { .stream = stream };
    uint8_t bytes[HEAD];
    p2pi_writer w = p2pi_writer_of(bytes, HEAD);

    crypto_generichash_init(&out.sum, NULL, 0, SUM);
    p2pi_write_bytes(&w, magic, sizeof magic);
    p2pi_write_uint(&w, P2PI_CHECKPOINT_VERSION, 4);
    p2pi_write_uint(&w, self->node, 4);
    p2pi_write_uint(&w, self->fingerprint, 8);
    p2pi_write_uint(&w, round, 4);
    p2pi_write_uint(&w, self->count, 4);
    p2pi_write_uint(&w, p2pi_checkpoint_size(self), 8);
    put(&out, bytes, HEAD);
    for (size_t i = 0; i < self->count; i++) {
        const p2pi_checkpoint_part *part = &self->parts[i];
        const size_t name = strlen(part->name), stored = p2pi_zero_blocks_length(data_of(part));

        w = p2pi_writer_of(bytes, PART_HEAD);
        p2pi_write_uint(&w, stored < part->bytes ? name + LACKS_ZEROS : name, 4);
        p2pi_write_uint(&w, stored, 8);
        put(&out, bytes, PART_HEAD);
        put(&out, part->name, name);
        if (stored < part->bytes)
            p2pi_zero_blocks_write(data_of(part), put, &out);
        else
            put(&out, part->data, part->bytes);
    }
    crypto_generichash_final(&out.sum, bytes, SUM);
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

/* `path` has a checkpoint at every moment, and both files stay as they are unless the new one is on the disk. */
p2p_status
p2pi_checkpoint_save(const p2pi_checkpoint *self, const char *path, uint32_t round)
{
    char previous[P2PI_CHECKPOINT_PATH];
    p2p_save save = { .is_stepwise = 1 };
    FILE *stream = NULL;
    p2p_status st = p2pi_checkpoint_previous(previous, path);

    if (st == P2P_OK)
        st = p2p_save_copy(&save, path, previous);
    if (st == P2P_OK)
        st = p2p_save_open(&save, path, P2P_FILE_PRIVATE, &stream);
    if (st == P2P_OK)
        write_file(self, stream, round);
    st = p2p_save_finish(&save, st);
    if (st == P2P_OK)
        return P2P_OK;
    return p2pi_fail_context(st, "no checkpoint of round %u", (unsigned)round);
}

/* ---- reading */

static uint64_t
header_field(const uint8_t *head, size_t at, size_t width)
{
    p2pi_reader r = p2pi_reader_of(head + at, width);

    return p2pi_read_uint(&r, width);
}

/* Returns false if no whole part follows. */
static bool
next_part(p2pi_reader *r, p2pi_span *name, p2pi_stored_part *out)
{
    const uint64_t head = p2pi_read_uint(r, 4), stored = p2pi_read_uint(r, 8);

    name->len = (size_t)(head % LACKS_ZEROS);
    name->at = (const char *)p2pi_read_bytes(r, name->len);
    out->data.len = stored < SIZE_MAX ? (size_t)stored : SIZE_MAX;
    out->data.at = (const char *)p2pi_read_bytes(r, out->data.len);
    out->lacks_zeros = head >= LACKS_ZEROS;
    out->bytes = out->lacks_zeros && !r->failed ? p2pi_zero_blocks_read(out->data, NULL) : out->data.len;
    r->failed |= out->bytes == SIZE_MAX;
    return !r->failed;
}

void
p2pi_stored_part_copy(p2pi_stored_part part, void *out)
{
    if (part.lacks_zeros)
        p2pi_zero_blocks_read(part.data, out);
    else if (part.bytes > 0)
        memcpy(out, part.data.at, part.bytes);
}

static p2pi_stored_part
find_part(const uint8_t *bytes, size_t len, const char *wanted, size_t skipped)
{
    p2pi_reader r = p2pi_reader_of(bytes, len);
    p2pi_stored_part part;
    p2pi_span name;

    for (p2pi_read_bytes(&r, HEAD); next_part(&r, &name, &part);)
        if (p2pi_span_is(name, wanted) && skipped-- == 0)
            return part;
    return (p2pi_stored_part){ .bytes = 0 };
}

p2pi_span
p2pi_checkpoint_release(void)
{
    const char *version = p2p_version();

    return (p2pi_span){ version, (size_t)(strrchr(version, '.') - version) };
}

static bool
is_foreign(const uint8_t *bytes, size_t len)
{
    const p2pi_span own = p2pi_checkpoint_release(), writer = find_part(bytes, len, P2PI_RELEASE_PART, 0).data;

    if (header_field(bytes, AT_VERSION, 4) != P2PI_CHECKPOINT_VERSION)
        return true;
    return writer.at != NULL && (writer.len != own.len || memcmp(writer.at, own.at, own.len) != 0);
}

/*
 * Check that the file is complete, and belongs to this node. Another release may have chosen other settings for the
 * same run, so its fingerprint says nothing.
 */
static p2p_status
check_file(const p2pi_checkpoint *self, const char *path, const uint8_t *bytes, size_t len)
{
    uint8_t sum[SUM];

    if (len >= sizeof magic && memcmp(bytes, magic, sizeof magic) != 0)
        return p2p_fail(P2P_EPARSE, "%s: offset 0: not a checkpoint: expected \"%.8s\"", path, magic);
    if (len < HEAD + SUM)
        return p2p_fail(P2P_EPARSE, "%s: offset %zu: truncated: expected at least %d bytes", path, len, HEAD + SUM);
    const uint64_t format = header_field(bytes, AT_VERSION, 4);

    if (format == 0 || format > P2PI_CHECKPOINT_VERSION)
        return p2p_fail(
            P2P_EREFUSED,
            "%s: offset %d: checkpoint format %u, but this release reads the formats 1 to %d; resume with "
            "the release that wrote it, or start a new run",
            path, AT_VERSION, (unsigned)format, P2PI_CHECKPOINT_VERSION);
    if (header_field(bytes, AT_LENGTH, 8) != len)
        return p2p_fail(P2P_EPARSE, "%s: offset %zu: the file ends here: expected %llu bytes", path, len,
                        (unsigned long long)header_field(bytes, AT_LENGTH, 8));
    crypto_generichash(sum, SUM, bytes, len - SUM, NULL, 0);
    if (memcmp(sum, bytes + len - SUM, SUM) != 0)
        return p2p_fail(P2P_EPARSE, "%s: offset %zu: corrupted: the checksum does not match", path, len - SUM);
    if (header_field(bytes, AT_FINGERPRINT, 8) != self->fingerprint && !is_foreign(bytes, len))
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

/*
 * Set found[i] to part i. The file must contain exactly the expected parts, or the node would resume
 * with incomplete state.
 */
static p2p_status
match_parts(const p2pi_checkpoint *self, const char *path, p2pi_reader r, uint64_t parts, p2pi_stored_part *found)
{
    size_t first = 0, surplus = 0; /* all parts before `first` have been found */
    p2pi_stored_part part;
    p2pi_span name;

    for (uint64_t k = 0; k < parts && next_part(&r, &name, &part); k++) {
        size_t i = first;

        while (i < self->count && (found[i].data.at != NULL || !p2pi_span_is(name, self->parts[i].name) ||
                                   part.bytes != self->parts[i].bytes))
            i++;
        if (i < self->count)
            found[i] = part;
        surplus += i == self->count;
        while (first < self->count && found[first].data.at != NULL)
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
    p2pi_stored_part *found;

    P2P_TRY(check_file(self, path, bytes, len));
    if (is_foreign(bytes, len))
        return p2p_fail(P2P_EREFUSED, "%s: offset %d: expected the state of this release", path, AT_VERSION);
    if ((found = calloc(self->count + 1, sizeof *found)) == NULL)
        return p2pi_fail_memory("checkpoint", self->count * sizeof *found);
    st = match_parts(self, path, p2pi_reader_of(bytes + HEAD, len - HEAD - SUM), header_field(bytes, AT_PARTS, 4),
                     found);
    if (st == P2P_OK)
        *round = (uint32_t)header_field(bytes, AT_ROUND, 4);
    for (size_t i = 0; st == P2P_OK && i < self->count; i++)
        if (self->parts[i].data != NULL)
            p2pi_stored_part_copy(found[i], self->parts[i].data);
    free(found);
    return st;
}

/*
 * Copy the named part to `out` if it fits, without verifying the file. Returns its size, or 0 if it cannot be found.
 */
size_t
p2pi_checkpoint_extract(const char *path, const char *name, void *out, size_t capacity)
{
    uint8_t *bytes;
    size_t len;

    if (p2pi_file_read(path, SIZE_MAX / 2, &bytes, &len) != P2P_OK)
        return 0;
    const p2pi_stored_part part = find_part(bytes, len, name, 0);

    if (part.bytes <= capacity)
        p2pi_stored_part_copy(part, out);
    free(bytes);
    return part.bytes;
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

p2p_status
p2pi_checkpoint_read(const p2pi_checkpoint *self, const char *path, p2pi_stored_checkpoint *out)
{
    *out = (p2pi_stored_checkpoint){ .path = path };
    P2P_TRY(p2pi_file_read(path, SIZE_MAX / 2, &out->bytes, &out->len));
    P2P_TRY(check_file(self, path, out->bytes, out->len));
    out->format = (uint32_t)header_field(out->bytes, AT_VERSION, 4);
    out->round = (uint32_t)header_field(out->bytes, AT_ROUND, 4);
    out->is_foreign = is_foreign(out->bytes, out->len);
    return P2P_OK;
}

p2pi_stored_part
p2pi_checkpoint_find(const p2pi_stored_checkpoint *self, const char *name, size_t skipped)
{
    return find_part(self->bytes, self->len, name, skipped);
}
