/*
 * The fields of delimited text, with the quoting of RFC 4180. The delimiter ' ' stands for any number of blanks and
 * tabs.
 */
#ifndef P2PI_FIELDS_H
#define P2PI_FIELDS_H

#include "core/base/span.h"

#include <p2popt/status.h>

enum { P2PI_WIDTH_MAX = 1000000 };

typedef struct {
    p2pi_span raw;  /* without the blanks around it */
    p2pi_span text; /* also without its quotes. A quote inside them is still doubled */
    bool is_open;   /* the closing quote is missing */
    bool is_last;
} p2pi_text_field;

/** Take the first field of a line, and its delimiter. A quote is special only at the start of a field. */
p2pi_text_field p2pi_text_field_take(p2pi_span *line, char delimiter);

/** Assembles records from lines. Set the delimiter, and all other members to 0. */
typedef struct {
    char delimiter;
    size_t count; /* of the fields of the latest record; 0 while it is incomplete */
    const char **fields;
    bool is_too_wide; /* the reason of the latest error */
    char *pending;    /* the lines of a record in which a quote is open */
    size_t field_capacity, pending_capacity, pending_len, pending_lines;
} p2pi_splitter;

/**
 * Add a line, which is changed, and to which the fields may point. They have no quotes, and no blanks outside them. A
 * line break between quotes becomes a blank. P2P_EPARSE, P2P_ENOMEM.
 */
p2p_status p2pi_splitter_add(p2pi_splitter *self, char *line);
/** Fails with P2P_EPARSE if a quote is open. */
p2p_status p2pi_splitter_end(const p2pi_splitter *self);
/** Free the memory. The splitter can then begin another record. */
void p2pi_splitter_clear(p2pi_splitter *self);

#endif
