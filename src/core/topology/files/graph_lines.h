/*
 * Lines and fields of graph files. Tabs, semicolons, commas or blanks separate the fields, which may have double
 * quotes. '#' outside a name starts a comment, as does '%' at the start of a line. '{' starts the edge attributes of
 * networkx.
 */
#ifndef P2PI_GRAPH_LINES_H
#define P2PI_GRAPH_LINES_H

#include "core/base/span.h"

/** Set `rest` to the text, and all other members to 0. A copy continues independently. */
typedef struct {
    p2pi_span rest;
    size_t number;    /* of the current line, from 1 */
    p2pi_span fields; /* those that were not yet taken */
    p2pi_span attributes, comment;
    char separator; /* ' ': any number of blanks and tabs; ':': also commas, in "0: 1, 2" */
} p2pi_graph_line;

/** Move to the next line. Returns false at the end. */
bool p2pi_graph_next_line(p2pi_graph_line *self);
/** Move to the next line that has fields. Returns false at the end. */
bool p2pi_graph_next_row(p2pi_graph_line *self);
/** Take the next field, without its quotes. It is empty after the last field. */
p2pi_span p2pi_graph_field(p2pi_graph_line *self);
/** Field `index` of the remaining fields, and their number. */
p2pi_span p2pi_graph_field_at(p2pi_graph_line line, size_t index);
size_t p2pi_graph_width(p2pi_graph_line line);
/** Returns true if the field ends with a single colon, unlike the address fe80::. */
bool p2pi_graph_has_colon(p2pi_span field);
/** The value of the attribute 'weight', or an empty span. */
p2pi_span p2pi_graph_weight_attribute(const p2pi_graph_line *self);

#endif
