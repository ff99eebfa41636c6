/*
 * Distinguishes edge lists, adjacency lists and matrices by file extension or, failing that, by the shape of the
 * lines.
 */
#include "core/topology/files/graph_formats.h"
#include "core/topology/files/graph_lines.h"
#include "core/topology/files/graph_sheet.h"

#include "core/base/file.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

typedef struct {
    size_t rows, narrowest, widest;
    bool attributes, multiline; /* some line has attributes; after a single node */
    bool words, fractions;      /* some field is no number; is a number, but no integer */
    bool above_one, diagonal;   /* some field is above 1; field i of some row i is not 0 */
} shape;

static shape
shape_of(p2pi_span text)
{
    shape s = { .narrowest = SIZE_MAX };

    for (p2pi_graph_line line = { .rest = text }; p2pi_graph_next_row(&line); s.rows++) {
        size_t width = 0;

        for (; line.fields.len > 0; width++) {
            const double value = p2pi_graph_number(p2pi_graph_field(&line));

            s.words |= isnan(value) != 0;
            s.fractions |= value > floor(value);
            s.above_one |= value > 1;
            s.diagonal |= width == s.rows && value != 0;
        }
        s.narrowest = width < s.narrowest ? width : s.narrowest;
        s.widest = width > s.widest ? width : s.widest;
        s.attributes |= line.attributes.len > 0;
        s.multiline |= line.attributes.len > 0 && width == 1;
    }
    return s;
}

/*
 * A matrix has an empty top-left field, a header that is one field short, or a square of numbers. A square with both
 * a non-zero diagonal and entries above 1 is treated as a list.
 */
static bool
is_matrix(const shape *s, p2pi_graph_line first)
{
    p2pi_graph_line second = first;

    if (p2pi_graph_field_at(first, 0).len == 0)
        return true;
    /* The header of R, or with tabs, has no field above the names. */
    if (p2pi_graph_width(first) + 1 == s->rows && s->widest == s->rows && p2pi_graph_next_row(&second) &&
        p2pi_graph_width(second) == s->rows)
        return p2pi_graph_names_match(p2pi_graph_field(&first), p2pi_graph_field(&second));
    const bool is_square = s->rows > 2 && s->narrowest == s->rows && s->widest == s->rows;
    return is_square && !s->words && !(s->diagonal && s->above_one);
}

/*
 * Returns true if the rows are a square of numbers or empty cells, each followed by a name. That may be a matrix, but
 * also an edge list with a column of remarks.
 */
static bool
has_names_last(p2pi_graph_line line, size_t rows)
{
    bool above_one = false, diagonal = false;

    for (size_t row = 0; p2pi_graph_next_row(&line); row++) {
        if (p2pi_graph_width(line) != rows + 1)
            return false;
        for (size_t column = 0; column <= rows; column++) {
            const p2pi_span field = p2pi_graph_field(&line);
            const double value = p2pi_graph_number(field);

            if ((field.len > 0 && isnan(value)) != (column == rows))
                return false;
            above_one |= value > 1;
            diagonal |= column == row && fabs(value) > 0;
        }
    }
    return rows > 2 && !(diagonal && above_one);
}

/* Returns true if exactly one later line begins with the node, and that line has the neighbour. */
static bool
lists(p2pi_graph_line line, p2pi_span node, p2pi_span neighbour)
{
    int lines = 0, found = 0;

    while (p2pi_graph_next_row(&line))
        if (p2pi_graph_names_match(p2pi_graph_field(&line), node))
            for (lines++; line.fields.len > 0;)
                found |= p2pi_graph_names_match(p2pi_graph_field(&line), neighbour);
    return lines == 1 && found;
}

/* Returns true if every line has the form "a: b". If b also ends in a colon, the colons are part of the names. */
static bool
colons_mark_nodes(p2pi_graph_line line)
{
    do {
        if (!p2pi_graph_has_colon(p2pi_graph_field_at(line, 0)) || p2pi_graph_has_colon(p2pi_graph_field_at(line, 1)))
            return false;
    } while (p2pi_graph_next_row(&line));
    return true;
}

/*
 * Lines of unequal length, or explicit marks, identify an adjacency list. That of a regular graph looks like a
 * weighted edge list, except that the last field is a neighbour whose own line lists this node.
 */
static bool
is_adjacency_list(const shape *s, p2pi_graph_line first)
{
    const p2pi_span node = p2pi_graph_field_at(first, 0), second = p2pi_graph_field_at(first, 1),
                    last = p2pi_graph_field_at(first, s->widest - 1);

    if (s->attributes || s->fractions)
        return false;
    if (s->narrowest < s->widest || colons_mark_nodes(first) || p2pi_span_is(second, "--") ||
        p2pi_span_is(second, "->"))
        return true;
    return !p2pi_graph_names_match(second, last) && lists(first, second, node) && lists(first, last, node);
}

static bool
has_ending(const p2pi_graph_reader *graph, const char *ending)
{
    return p2pi_file_stem(graph->out->source, ending) > 0;
}

static void
parse_by_shape(p2pi_graph_reader *graph, p2pi_span text)
{
    const shape s = shape_of(text);
    const p2pi_graph_line start = { .rest = text };
    p2pi_graph_line first = start;

    p2pi_graph_next_row(&first);
    if (s.multiline)
        p2pi_multiline_list_parse(graph, text);
    else if (has_ending(graph, ".adjlist"))
        p2pi_adjacency_list_parse(graph, text);
    else if (has_ending(graph, ".lgl") || (s.widest == 1 && text.at[0] == '#'))
        p2pi_lgl_parse(graph, text);
    else if (has_names_last(start, s.rows) || has_names_last(first, s.rows - 1))
        p2pi_graph_fail(graph, "the last column seems to have the names of a matrix: move them to the first column, "
                               "or use the extension .edges for an edge list");
    else if (is_matrix(&s, first)) {
        p2pi_edges_note(graph->out, "read as an adjacency matrix (the extension .edges selects an edge list)");
        p2pi_adjacency_matrix_parse(graph, text);
    } else if (has_ending(graph, ".adj") || (is_adjacency_list(&s, first) && !p2pi_is_counted_edge_list(text))) {
        p2pi_edges_note(graph->out, "read as an adjacency list (the extension .edges selects an edge list)");
        p2pi_adjacency_list_parse(graph, text);
    } else {
        if (s.widest > 2 && !s.fractions)
            p2pi_edges_note(graph->out, "read as an edge list (the extension .adjlist selects an adjacency list)");
        p2pi_edge_list_parse(graph, text);
    }
}

/*
 * Returns true if the line has a word but no quotes. The marks of adjacency lists, such as "->" and "3:", are no
 * words.
 */
static bool
has_bare_word(p2pi_graph_line line)
{
    if (memchr(line.fields.at, '"', line.fields.len) != NULL)
        return false;
    while (line.fields.len > 0) {
        const p2pi_span field = p2pi_graph_field(&line);

        if (isnan(p2pi_graph_number(field)) && field.len > 0 && field.at[0] != '-' && field.at[field.len - 1] != ':')
            return true;
    }
    return false;
}

/* networkx writes "New York Boston" without quotes. Only "u v", and "u v w" in all lines, have a single reading. */
static bool
may_split_names(p2pi_span text)
{
    bool long_line = false, all_weighted = true;

    for (p2pi_graph_line line = { .rest = text }; p2pi_graph_next_row(&line);) {
        const size_t width = p2pi_graph_width(line);

        if (line.separator != ' ')
            return false;
        long_line |= width > 2 && has_bare_word(line);
        all_weighted &= width == 3 && !isnan(p2pi_graph_number(p2pi_graph_field_at(line, 2)));
    }
    return long_line && !all_weighted;
}

/* ---- the separator. Each line has its own guess (graph_lines.h), which the rest of the file must confirm. */

static bool
contains(p2pi_span text, char c)
{
    return memchr(text.at, c, text.len) != NULL;
}

static bool
has_blank_in_names(p2pi_graph_line line)
{
    return contains(p2pi_graph_field_at(line, 0), ' ') || contains(p2pi_graph_field_at(line, 1), ' ');
}

static bool
is_punctuated(p2pi_graph_line line)
{
    return line.separator == ',' || line.separator == ';';
}

/* Tabs and blanks may be mixed, because a line with blanks is also split at its tabs. */
static const char *
separator_name(p2pi_graph_line line)
{
    if (!is_punctuated(line))
        return "blanks or tabs";
    return line.separator == ',' ? "commas" : "semicolons";
}

/* Returns true if a line such as "Ulm,DE Bonn,DE" is also a plausible edge when it is split at its blanks. */
static bool
is_ambiguous(p2pi_graph_line line)
{
    const char mark = line.separator;
    p2pi_graph_line words = { .fields = line.fields, .separator = ' ' };
    const p2pi_span u = p2pi_graph_field(&words), v = p2pi_graph_field(&words), weight = p2pi_graph_field(&words);

    if (!is_punctuated(line) || u.len == 0 || v.len == 0)
        return false;
    if (u.at[u.len - 1] == mark || v.at[0] == mark || v.at[v.len - 1] == mark) /* as in "a, b" */
        return false;
    if (contains(u, mark) && contains(v, mark))
        return isnan(p2pi_graph_number(p2pi_graph_field_at(line, 0))) || has_blank_in_names(line);
    return has_blank_in_names(line) && (weight.len == 0 || !isnan(p2pi_graph_number(weight)));
}

static void
check_separator(p2pi_graph_reader *graph, p2pi_span text)
{
    p2pi_graph_line first = { 0 };
    bool is_settled = false;

    for (p2pi_graph_line line = { .rest = text }; p2pi_graph_next_row(&line);) {
        if (p2pi_graph_width(line) < 2)
            continue;
        if (first.number == 0)
            first = line;
        if (strcmp(separator_name(line), separator_name(first)) != 0) {
            graph->line = line.number;
            p2pi_graph_fail(graph,
                            "\"%.*s\" is separated by %s, but line %zu by %s; use one separator throughout, and put "
                            "double quotes around names that contain another",
                            P2PI_SHOWN(line.fields), separator_name(line), first.number, separator_name(first));
            return;
        }
        is_settled |= !is_ambiguous(line);
    }
    if (first.number > 0 && !is_settled) {
        graph->line = first.number;
        p2pi_graph_fail(graph,
                        "\"%.*s\": the separator could be %s or blanks; put double quotes around the names, or "
                        "separate them by tabs",
                        P2PI_SHOWN(first.fields), separator_name(first));
    }
}

static void
parse_list(p2pi_graph_reader *graph, p2pi_span text)
{
    check_separator(graph, text);
    if (graph->status != P2P_OK)
        return;
    if (has_ending(graph, ".edges") || has_ending(graph, ".edgelist") || has_ending(graph, ".ncol") ||
        p2pi_is_edge_list(text))
        p2pi_edge_list_parse(graph, text);
    else
        parse_by_shape(graph, text);
    if (may_split_names(text))
        p2pi_edges_note(graph->out, "names split at spaces (quote them to prevent this)");
}

void
p2pi_graph_list_parse(p2pi_graph_reader *graph, p2pi_span text)
{
    const bool is_ragged = has_ending(graph, ".adjlist") || has_ending(graph, ".adj") || has_ending(graph, ".lgl");
    char *table = NULL;

    graph->is_typed = true;
    if (!is_ragged && memchr(text.at, '{', text.len) == NULL)
        graph->status = p2pi_graph_sheet_crop(graph->out->source, text, &table);
    if (graph->status == P2P_OK)
        parse_list(graph, table != NULL ? p2pi_span_of(table) : text);
    free(table);
}
