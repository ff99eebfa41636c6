/* Unpacks the arrays of a .npz file, which is a ZIP archive of .npy files (npy_arrays.h). */
#include "tables/data/formats/npy_arrays.h"

#include "core/base/file.h"
#include "core/base/grow.h"
#include "tables/data/formats/expansion.h"
#include "tables/data/passes.h"

#include <errno.h>
#include <minizip/unzip.h>
#include <p2popt/internal/suggestion.h>
#include <sys/stat.h>
#include <unistd.h>

enum { CHUNK = 1 << 16 };

typedef struct {
    unzFile zip;
    uint64_t packed, size; /* bytes of the file, and of the members so far */
} archive;

/* The buffer grows with the bytes that arrive, because the archive may state any size. */
static p2p_status
unpack(p2pi_stored_array *self, archive *from)
{
    unzFile zip = from->zip;
    size_t capacity = 0;
    int got = -1;

    if (unzGetCurrentFileInfo64(zip, NULL, self->name, sizeof self->name - 1, NULL, 0, NULL, 0) == UNZ_OK &&
        unzOpenCurrentFile(zip) == UNZ_OK)
        do {
            P2P_TRY(p2pi_grow(self->name, &self->bytes, &capacity, self->len + CHUNK, 1));
            got = unzReadCurrentFile(zip, self->bytes + self->len, CHUNK);
            self->len += got > 0 ? (size_t)got : 0;
            P2P_TRY(p2pi_expansion_check(self->name, from->packed, from->size + self->len));
            P2P_TRY(p2pi_pass_check());
        } while (got > 0);
    from->size += self->len;
    if (got < 0 || unzCloseCurrentFile(zip) != UNZ_OK || self->len == 0)
        return p2p_fail(P2P_EPARSE, "member \"%s\" is damaged: expected an array written by numpy.savez", self->name);
    return P2P_OK;
}

static p2p_status
read_member(p2pi_stored_array **out, archive *from)
{
    p2pi_stored_array *self = *out = calloc(1, sizeof *self);
    p2p_status st;
    FILE *stream;

    if (self == NULL)
        return p2pi_fail_memory("array", sizeof *self);
    P2P_TRY(unpack(self, from));
    if ((stream = fmemopen(self->bytes, self->len, "rb")) == NULL)
        return p2pi_fail_memory(self->name, BUFSIZ);
    st = p2pi_npy_read(&self->shape, &self->layout, stream, self->name);
    if (st == P2P_OK)
        self->entries = self->bytes + self->layout.start;
    fclose(stream);
    if (p2pi_file_stem(self->name, ".npy") > 0)
        *strrchr(self->name, '.') = '\0';
    return st;
}

static p2p_status
unknown_array(unzFile zip, p2pi_span name)
{
    p2p_suggestion best = { 0 };

    for (int next = unzGoToFirstFile(zip); next == UNZ_OK; next = unzGoToNextFile(zip)) {
        char member[P2P_TEXT_MAX] = "";

        if (unzGetCurrentFileInfo64(zip, NULL, member, sizeof member - 1, NULL, 0, NULL, 0) != UNZ_OK)
            break;
        if (p2pi_file_stem(member, ".npy") > 0)
            *strrchr(member, '.') = '\0';
        p2p_suggest(&best, name.at, name.len, member);
    }
    return p2p_fail(P2P_EINVAL, "arrays=%.*s: no such array: expected a name that numpy.savez was given%s",
                    (int)name.len, name.at, best.text);
}

static p2p_status
read_named(p2pi_stored_array **list, archive *from, p2pi_span names)
{
    char member[P2P_TEXT_MAX + 4];

    for (p2pi_span name; p2pi_span_next(&names, '/', &name); list = &(*list)->next) {
        snprintf(member, sizeof member, "%.*s.npy", (int)name.len, name.at);
        if (unzLocateFile(from->zip, member, 1) != UNZ_OK)
            return unknown_array(from->zip, name);
        P2P_TRY(read_member(list, from));
    }
    return P2P_OK;
}

static p2p_status
read_all(p2pi_stored_array **list, archive *from)
{
    int next;

    do {
        P2P_TRY(read_member(list, from));
        list = &(*list)->next;
    } while ((next = unzGoToNextFile(from->zip)) == UNZ_OK);
    return next == UNZ_END_OF_LIST_OF_FILE ? P2P_OK : p2p_fail(P2P_EPARSE, "the list of members is damaged");
}

p2p_status
p2pi_arrays_of_npz(p2pi_stored_array **list, const p2pi_input *input)
{
    const p2pi_span names = p2pi_span_of(input->param.arrays.s);
    archive from = { .size = 0 };
    struct stat about;
    p2p_status st;

    if (access(input->file, R_OK) != 0 || stat(input->file, &about) != 0)
        return p2p_fail(P2P_EIO, "%s: cannot be read: %s", input->path, strerror(errno));
    from.packed = (uint64_t)about.st_size;
    if ((from.zip = unzOpen64(input->file)) == NULL)
        return p2p_fail(P2P_EPARSE, "%s: not a ZIP archive: expected a file written by numpy.savez", input->path);
    st = names.len > 0 ? read_named(list, &from, names) : read_all(list, &from);
    unzClose(from.zip);
    if (st == P2P_OK)
        return P2P_OK;
    return p2pi_fail_context(st, "%s", input->path);
}
