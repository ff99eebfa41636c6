/*
 * .npy, versions 1 to 3: magic, version, header length, then a Python dictionary such as
 *
 *     {'descr': '<f8', 'fortran_order': False, 'shape': (3, 4), }
 *
 * Source: numpy.lib.format, https://numpy.org/doc/stable/reference/generated/numpy.lib.format.html
 */
#include "core/base/npy.h"

#include "core/base/cursor.h"
#include "core/base/file.h"
#include "core/base/utf8.h"

#include <errno.h>
#include <stdckdint.h>
#include <stdlib.h>
#include <string.h>

static const uint8_t magic[6] = { 0x93, 'N', 'U', 'M', 'P', 'Y' };

enum { HEADER_MAX = 16384, TEXT_MAX = 1 << 20 };

/* A reading position in the dictionary's text. */
typedef struct {
    const char *at, *path;
    bool is_utf8;
} text;

static void
skip_space(text *t)
{
    t->at += strspn(t->at, " \t\n\r");
}

/* Step over a word such as 'descr' or False if it comes next. */
static bool
take(text *t, const char *word)
{
    skip_space(t);
    if (strncmp(t->at, word, strlen(word)) != 0)
        return false;
    t->at += strlen(word);
    return true;
}

static p2p_status
malformed(const text *t, const char *expected)
{
    return p2p_fail(P2P_EPARSE, "%s: .npy header: \"%.24s\": expected %s", t->path, t->at, expected);
}

static bool
read_size(text *t, size_t *value)
{
    const char *first;

    skip_space(t);
    first = t->at;
    for (*value = 0; *t->at >= '0' && *t->at <= '9'; t->at++)
        if (ckd_mul(value, *value, (size_t)10) || ckd_add(value, *value, (size_t)(*t->at - '0')))
            return false;
    return t->at > first;
}

/* Accepts text, floats of 2, 4 or 8 bytes, and integers and booleans of 1, 2, 4 or 8 bytes. */
static bool
is_known(const p2pi_npy_field *f)
{
    if (p2pi_npy_is_text(f))
        return f->size > 0 && f->size <= TEXT_MAX;
    const bool is_wide = f->size == 2 || f->size == 4 || f->size == 8;
    return strchr("fiub", f->kind) != NULL && (is_wide || (f->size == 1 && f->kind != 'f'));
}

/* A type such as '<f8' has a byte order, a kind and a size. */
static p2p_status
read_field(text *t, p2pi_npy_layout *layout)
{
    p2pi_npy_field *f = &layout->fields[layout->field_count++];
    const bool quoted = take(t, "'");
    const char *type = t->at;

    if (!quoted || strspn(type, "<>|") != 1 || type[1] == '\0')
        return malformed(t, "a type such as '<f8'");
    f->big_endian = type[0] == '>';
    f->kind = type[1];
    t->at += 2;
    if (!read_size(t, &f->size) || !take(t, "'") || !is_known(f))
        return p2p_fail(P2P_EPARSE,
                        "%s: entries of type '%.*s': expected floats, integers, booleans or text; astype(float) or "
                        "astype(str) converts the array",
                        t->path, (int)strcspn(type, "' "), type);
    f->size *= f->kind == 'U' ? 4 : 1;
    f->offset = layout->entry;
    layout->entry += f->size;
    return P2P_OK;
}

/* Reads an escape of Python's repr after its backslash. */
static uint32_t
read_escape(text *t)
{
    static const char letters[] = "ntr", controls[] = "\n\t\r";
    const char letter = *t->at++;
    const size_t digits = 2 * (letter == 'x') + 4 * (letter == 'u') + 8 * (letter == 'U');
    char hex[9] = "";

    if (digits == 0 || strspn(t->at, "0123456789abcdefABCDEF") < digits)
        return (uint8_t)(strchr(letters, letter) != NULL ? controls[strchr(letters, letter) - letters] : letter);
    memcpy(hex, t->at, digits);
    t->at += digits;
    return (uint32_t)strtoul(hex, NULL, 16);
}

/* A name is the repr of a string, in Latin-1 before version 3. One that is too long is cut. */
static p2p_status
read_name(text *t, char name[P2PI_NPY_NAME])
{
    size_t len = 0;

    skip_space(t);
    const char quote = *t->at;

    if (quote != '\'' && quote != '"')
        return malformed(t, "the name of a field");
    for (t->at++; *t->at != quote;) {
        uint32_t code = (uint8_t)*t->at;
        const size_t bytes = t->is_utf8 ? p2pi_utf8_read(t->at, &code) : 1;

        if (code == 0 || bytes == 0 || (code == '\\' && t->at[1] == '\0'))
            return malformed(t, "the name of a field");
        t->at += bytes;
        code = code == '\\' ? read_escape(t) : code;
        if (len + 4 < P2PI_NPY_NAME)
            len += p2pi_utf8_write(name + len, code);
    }
    t->at++;
    name[len] = '\0';
    return take(t, ",") || take(t, "),") ? P2P_OK : malformed(t, "a name and a type");
}

/* A field with a title has the name ('title', 'name'). An aligned type has padding, such as ('', '|V4'). */
static p2p_status
read_named_field(text *t, p2pi_npy_layout *layout)
{
    char name[P2PI_NPY_NAME];
    size_t padding;

    if (take(t, "("))
        P2P_TRY(read_name(t, name));
    P2P_TRY(read_name(t, name));
    if (name[0] == '\0' && take(t, "'|V")) {
        if (!read_size(t, &padding) || padding > TEXT_MAX || !take(t, "'"))
            return malformed(t, "the size of the padding");
        layout->entry += padding;
        return P2P_OK;
    }
    if (layout->field_count == P2PI_NPY_FIELDS)
        return malformed(t, "1 to 256 fields, each with a name and a type");
    strcpy(layout->fields[layout->field_count].name, name);
    return read_field(t, layout);
}

/* The type of records is a list: [('age', '<i8'), ('town', '<U8')] */
static p2p_status
read_type(text *t, p2pi_npy_layout *layout)
{
    if (!take(t, "["))
        return read_field(t, layout);
    do {
        if (!take(t, "("))
            return malformed(t, "1 to 256 fields, each with a name and a type");
        P2P_TRY(read_named_field(t, layout));
    } while (take(t, "),"));
    return layout->field_count > 0 && take(t, ")]") ? P2P_OK : malformed(t, "fields with one value each");
}

static p2p_status
read_shape(text *t, p2pi_npy *out)
{
    const text before = *t;
    size_t bytes;

    out->cols = 1;
    out->axes = 1;
    if (!take(t, "(") || !read_size(t, &out->rows) || !take(t, ","))
        return malformed(&before, "a shape of one or two axes");
    if (!take(t, ")")) {
        out->axes = 2;
        if (!read_size(t, &out->cols))
            return malformed(&before, "a shape of one or two axes");
        take(t, ",");
        if (!take(t, ")"))
            return malformed(&before, "a shape of one or two axes");
    }
    if (out->rows == 0 || out->cols == 0)
        return malformed(&before, "at least one entry");
    if (ckd_mul(&bytes, out->rows, out->cols) || ckd_mul(&bytes, bytes, (size_t)8))
        return malformed(&before, "a shape that fits into memory");
    return P2P_OK;
}

static p2p_status
complete_layout(const text *t, p2pi_npy *npy, p2pi_npy_layout *layout, bool fortran)
{
    if (ckd_mul(&layout->bytes, npy->rows * npy->cols, layout->entry))
        return malformed(t, "a shape that fits into memory");
    layout->row_stride = fortran ? layout->entry : layout->entry * npy->cols;
    layout->col_stride = fortran ? layout->entry * npy->rows : layout->entry;
    npy->type = layout->fields[0].kind == 'f' && layout->entry <= 4 ? P2P_F32 : P2P_F64;
    return P2P_OK;
}

static p2p_status
read_dictionary(text *t, p2pi_npy *out, p2pi_npy_layout *layout)
{
    bool have_type = false, have_order = false, have_shape = false, fortran = false;

    if (!take(t, "{"))
        return malformed(t, "a dictionary");
    while (!take(t, "}")) {
        if (!have_type && take(t, "'descr'") && take(t, ":")) {
            have_type = true;
            P2P_TRY(read_type(t, layout));
        } else if (!have_order && take(t, "'fortran_order'") && take(t, ":")) {
            have_order = true;
            fortran = take(t, "True");
            if (!fortran && !take(t, "False"))
                return malformed(t, "True or False");
        } else if (!have_shape && take(t, "'shape'") && take(t, ":")) {
            have_shape = true;
            P2P_TRY(read_shape(t, out));
        } else {
            return malformed(t, "'descr', 'fortran_order' and 'shape', once each");
        }
        take(t, ",");
    }
    if (!have_type || !have_order || !have_shape)
        return malformed(t, "'descr', 'fortran_order' and 'shape', once each");
    return complete_layout(t, out, layout, fortran);
}

/* A wrong header must not cause a large allocation. */
static p2p_status
check_size(const p2pi_npy *npy, const p2pi_npy_layout *layout, FILE *stream, const char *path)
{
    off_t found;

    if (fseeko(stream, 0, SEEK_END) != 0)
        return P2P_OK;
    found = ftello(stream) - (off_t)layout->start;
    if (fseeko(stream, (off_t)layout->start, SEEK_SET) == 0 && (uintmax_t)found == layout->bytes)
        return P2P_OK;
    return p2p_fail(P2P_EPARSE, "%s: %zu x %zu entries need %zu bytes after the header, the file has %lld", path,
                    npy->rows, npy->cols, layout->bytes, (long long)found);
}

static p2p_status
short_header(FILE *stream, const char *path)
{
    if (ferror(stream))
        return p2p_fail(P2P_EIO, "%s: cannot be read: %s", path, strerror(errno));
    return p2p_fail(P2P_EPARSE, "%s: the file ends within its .npy header", path);
}

p2p_status
p2pi_npy_read(p2pi_npy *out, p2pi_npy_layout *layout, FILE *stream, const char *path)
{
    enum { MAJOR_AT = 6, MINOR_AT = 7, LENGTH_AT = 8 };
    char header[HEADER_MAX + 1];
    uint8_t start[LENGTH_AT + sizeof(uint32_t)];
    size_t width, len;
    p2pi_reader r;
    text t = { .at = header, .path = path };

    if (p2pi_file_get(stream, start, LENGTH_AT) != LENGTH_AT)
        return short_header(stream, path);
    if (memcmp(start, magic, sizeof magic) != 0)
        return p2p_fail(P2P_EPARSE, "%s: not a .npy file: its first bytes are not \\x93NUMPY", path);
    if (start[MAJOR_AT] < 1 || start[MAJOR_AT] > 3)
        return p2p_fail(P2P_EPARSE, "%s: .npy version %u.%u: expected 1.0, 2.0 or 3.0", path, start[MAJOR_AT],
                        start[MINOR_AT]);
    t.is_utf8 = start[MAJOR_AT] == 3;
    width = start[MAJOR_AT] == 1 ? 2 : 4;
    if (p2pi_file_get(stream, start + LENGTH_AT, width) != width)
        return short_header(stream, path);
    r = p2pi_reader_of(start + LENGTH_AT, width);
    len = (size_t)p2pi_read_uint(&r, width);
    if (len > HEADER_MAX)
        return p2p_fail(P2P_EPARSE, "%s: .npy header of %zu bytes: expected at most %d", path, len, HEADER_MAX);
    if (p2pi_file_get(stream, header, len) != len)
        return short_header(stream, path);
    header[len] = '\0';
    memset(out, 0, sizeof *out);
    *layout = (p2pi_npy_layout){ .start = LENGTH_AT + width + len };
    P2P_TRY(read_dictionary(&t, out, layout));
    return check_size(out, layout, stream, path);
}

void
p2pi_npy_write(const p2pi_npy *self, FILE *stream)
{
    enum { DATA_ALIGNMENT = 64 };
    char shape[64], dictionary[192];
    uint8_t start[10];
    p2pi_writer w = { start, start + sizeof start, 0 };
    int len, padding;

    if (self->axes == 1)
        snprintf(shape, sizeof shape, "(%zu,)", self->rows);
    else
        snprintf(shape, sizeof shape, "(%zu, %zu)", self->rows, self->cols);
    len = snprintf(dictionary, sizeof dictionary, "{'descr': '%s', 'fortran_order': False, 'shape': %s, }",
                   self->type == P2P_F32 ? "<f4" : "<f8", shape);
    padding = DATA_ALIGNMENT - 1 - ((int)sizeof start + len) % DATA_ALIGNMENT;
    p2pi_write_bytes(&w, magic, sizeof magic);
    p2pi_write_uint(&w, 1, 2); /* version 1.0 */
    p2pi_write_uint(&w, (uint64_t)len + (uint64_t)padding + 1, 2);
    fwrite(start, 1, sizeof start, stream);
    fprintf(stream, "%s%*s\n", dictionary, padding, "");
}
