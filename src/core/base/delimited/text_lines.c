/* Converts a stream to UTF-8 with iconv, chunk by chunk, and finds the line ends (text_lines.h). */
#include "core/base/delimited/text_lines.h"

#include "core/base/fail.h"
#include "core/base/grow.h"

#include <errno.h>
#include <iconv.h>
#include <stdint.h>
#include <strings.h>

enum { CHUNK = 1 << 15, DECODED_MAX = 4 * CHUNK };

typedef struct {
    const p2pi_text_source *source;
    p2pi_visit_line *visit;
    void *user;
    iconv_t converter;
    bool is_utf8;
    bool is_invalid;    /* the bytes after the decoded ones */
    bool follows_cr;    /* the last line has ended with CR, to which an LF may belong */
    size_t number;      /* of the line read last, from 1 */
    char *buffer;       /* an incomplete line, then a decoded chunk */
    size_t capacity;    /* of the buffer */
    size_t unconverted; /* bytes at the start of `encoded`, such as those of an incomplete character */
    char encoded[CHUNK];
} line_reader;

static p2p_status
refuse_bytes(const line_reader *self, const char *finding)
{
    const p2pi_text_source *s = self->source;

    if (!self->is_utf8)
        return p2p_fail(P2P_EPARSE, "%s:%zu: invalid bytes: expected text in the encoding %s", s->path,
                        self->number + 1, s->encoding);
    if (s->encoding[0] == '\0')
        return p2p_fail(P2P_EPARSE, "%s:%zu: %s: expected text that is saved as UTF-8", s->path, self->number + 1,
                        finding);
    return p2p_fail(P2P_EPARSE,
                    "%s:%zu: %s: save the file as \"CSV UTF-8\", or write csv:encoding=windows-1252:FILE (Excel's "
                    "\"CSV\" in Western Europe) or csv:encoding=utf-16:FILE (\"Unicode text\")",
                    s->path, self->number + 1, finding);
}

static bool
is_ascii(const char *bytes, size_t len)
{
    uint64_t all = 0, eight;
    size_t i = 0;

    for (; i + sizeof eight <= len; i += sizeof eight) {
        memcpy(&eight, bytes + i, sizeof eight);
        all |= eight;
    }
    for (; i < len; i++)
        all |= (uint8_t)bytes[i];
    return (all & UINT64_C(0x8080808080808080)) == 0;
}

/*
 * Writes up to DECODED_MAX bytes, and none only at the end or before an invalid byte. From UTF-8, iconv would only copy
 * a chunk of ASCII, but take as long as parsing its numbers does.
 */
static p2p_status
decode_chunk(line_reader *self, char *out, size_t *got)
{
    size_t space = DECODED_MAX, more = 1;

    while (space == DECODED_MAX && more > 0 && !self->is_invalid) {
        char *in = self->encoded;

        P2P_TRY(self->source->read(self->source->stream, in + self->unconverted, CHUNK - self->unconverted,
                                   self->number, &more));
        self->unconverted += more;
        if (self->is_utf8 && is_ascii(in, self->unconverted)) {
            memcpy(out, in, self->unconverted);
            space -= self->unconverted;
            self->unconverted = 0;
        } else if (iconv(self->converter, &in, &self->unconverted, &out, &space) == (size_t)-1) {
            self->is_invalid = errno == EILSEQ || (errno == EINVAL && more == 0 && !self->source->may_grow);
            memmove(self->encoded, in, self->unconverted);
        }
    }
    *got = DECODED_MAX - space;
    return P2P_OK;
}

/* Files that were joined have a byte order mark in the middle. */
static p2p_status
visit_line(line_reader *self, char *line)
{
    p2p_status st;

    self->number++;
    st = self->visit(self->user, line[0] == '\xEF' && strncmp(line, "\xEF\xBB\xBF", 3) == 0 ? line + 3 : line);
    return st == P2P_EPARSE ? p2pi_fail_context(st, "%s:%zu", self->source->path, self->number) : st;
}

/* Also stops at a NUL. Searching for one byte is several times faster. */
static char *
find_line_end(char *at, char *end, bool has_only_lf)
{
    if (!has_only_lf)
        return at + strcspn(at, "\r\n");
    return (at = memchr(at, '\n', (size_t)(end - at))) != NULL ? at : end;
}

/* Visits the complete lines in the buffer. Its first *held bytes have no line end, both before and afterwards. */
static p2p_status
cut_lines(line_reader *self, size_t *held, size_t got)
{
    char *line = self->buffer, *at = line + *held, *const end = at + got;
    const bool has_only_lf = memchr(at, '\r', got) == NULL && memchr(at, '\0', got) == NULL;

    for (*end = '\0'; (at = find_line_end(at, end, has_only_lf)) < end; line = ++at) {
        const bool completes_crlf = self->follows_cr && at == line && *at == '\n';

        if (*at == '\0')
            return refuse_bytes(self, "a NUL byte");
        self->follows_cr = *at == '\r';
        *at = '\0';
        if (!completes_crlf)
            P2P_TRY(visit_line(self, line));
    }
    *held = (size_t)(end - line);
    if (line > self->buffer)
        memmove(self->buffer, line, *held);
    return P2P_OK;
}

static p2p_status
read_lines(line_reader *self)
{
    size_t held = 0;

    for (size_t got = 1; got > 0;) {
        if (held > P2PI_LINE_MAX)
            return p2p_fail(P2P_EPARSE, "%s:%zu: the line is too long: expected at most %d MiB", self->source->path,
                            self->number + 1, P2PI_LINE_MAX >> 20);
        P2P_TRY(p2pi_grow(self->source->path, &self->buffer, &self->capacity, held + DECODED_MAX + 1, 1));
        P2P_TRY(decode_chunk(self, self->buffer + held, &got));
        P2P_TRY(cut_lines(self, &held, got));
    }
    if (self->is_invalid)
        return refuse_bytes(self, "the text is not UTF-8");
    if (self->source->may_grow && self->source->is_unfinished != NULL)
        *self->source->is_unfinished = strspn(self->buffer, " \t") < held;
    return held > 0 && !self->source->may_grow ? visit_line(self, self->buffer) : P2P_OK;
}

p2p_status
p2pi_text_lines(const p2pi_text_source *source, p2pi_visit_line *visit, void *user)
{
    const char *encoding = source->encoding[0] != '\0' ? source->encoding : "UTF-8";
    line_reader self = { .source = source,
                         .visit = visit,
                         .user = user,
                         .converter = iconv_open("UTF-8", encoding),
                         .is_utf8 = strcasecmp(encoding, "UTF-8") == 0 };
    p2p_status st;

    if ((intptr_t)self.converter == -1 && errno == ENOMEM)
        return p2pi_fail_memory(source->path, CHUNK);
    if ((intptr_t)self.converter == -1)
        return p2p_fail(P2P_EINVAL,
                        "encoding=%.40s: expected a name that iconv -l lists, such as utf-16 or windows-1252",
                        encoding);
    st = read_lines(&self);
    iconv_close(self.converter);
    free(self.buffer);
    return st;
}

static p2p_status
read_memory(void *stream, char *bytes, size_t cap, size_t line, size_t *got)
{
    p2pi_span *rest = stream;

    (void)line;
    *got = rest->len < cap ? rest->len : cap;
    memcpy(bytes, rest->at, *got);
    *rest = (p2pi_span){ rest->at + *got, rest->len - *got };
    return P2P_OK;
}

p2p_status
p2pi_text_file_lines(const void *file, p2pi_visit_line *visit, void *user)
{
    const p2pi_text_file *self = file;
    p2pi_span rest = self->bytes;

    return p2pi_text_lines(
        &(p2pi_text_source){ .path = self->path, .encoding = "", .read = read_memory, .stream = &rest }, visit, user);
}
