/* Decodes the bytes of a text file, and cuts them into lines. */
#ifndef P2PI_TEXT_LINES_H
#define P2PI_TEXT_LINES_H

#include "core/base/span.h"

#include <p2popt/status.h>

/** The most bytes in a line, and in a record of several lines. */
enum { P2PI_LINE_MAX = 64 << 20 };

/** Status of a visitor that needs no more lines or rows. */
#define P2PI_ENOUGH P2P_ENOSPC

/**
 * Receives a line in UTF-8, without its LF, CRLF or CR and without a byte order mark, and may change it. P2P_EPARSE
 * gets "FILE:LINE: " in front.
 */
typedef p2p_status p2pi_visit_line(void *user, char *line);

typedef struct {
    const char *path;     /* for errors */
    const char *encoding; /* as for iconv; "": UTF-8, in a format that has no option for it */
    bool may_grow;        /* a logger may be writing the file, so a last line without a line end is ignored */
    bool *is_unfinished;  /* set to whether such a line was ignored; may be NULL */
    /** Read up to `cap` bytes. *got is 0 at the end. `line` is the number of lines so far, for errors. */
    p2p_status (*read)(void *stream, char *bytes, size_t cap, size_t line, size_t *got);
    void *stream;
} p2pi_text_source;

/**
 * Visit all lines.
 *
 * @return P2P_OK; P2P_EPARSE: invalid bytes, or a line is too long; P2P_EINVAL: the encoding is unknown; P2P_ENOMEM;
 *     an error of the source or of the visitor.
 */
p2p_status p2pi_text_lines(const p2pi_text_source *source, p2pi_visit_line *visit, void *user);

/** A file in memory, in UTF-8. */
typedef struct {
    const char *path;
    p2pi_span bytes;
} p2pi_text_file;

/** The same for a p2pi_text_file. */
p2p_status p2pi_text_file_lines(const void *file, p2pi_visit_line *visit, void *user);

#endif
