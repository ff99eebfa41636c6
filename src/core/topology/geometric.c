/* Geometric graphs: nodes have positions in space, and are neighbours if they are within radio range. */
#include "core/topology/generator.h"

#include "core/base/decimal.h"
#include "core/base/delimited/sheet.h"
#include "core/base/fail.h"
#include "core/base/file.h"
#include "core/base/grow.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

enum { AXES = 3, NODES_MAX = 16384, FILE_MAX = 1 << 22 }; /* all pairs are compared */

typedef struct {
    double range;
    p2p_text positions, file;
} geometric_param;

static const p2p_option geometric_options[] = {
    { "range", P2P_OPT_REAL, "auto", "(0", NULL,
      "maximum distance between neighbours; auto: the smallest that connects all nodes",
      offsetof(geometric_param, range) },
    { "positions", P2P_OPT_TEXT, "", NULL, NULL,
      "X:Y or X:Y:Z of each rank, joined by /; none: random in the unit square",
      offsetof(geometric_param, positions) },
    { "file", P2P_OPT_TEXT, "", NULL, NULL, "file with one position per line, in rank order",
      offsetof(geometric_param, file) },
    { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 },
};

typedef struct {
    double at[AXES];
    double reach; /* for least_range */
} position;

typedef struct {
    position *of;
    size_t count, capacity;
} positions;

static p2p_status
add_position(positions *self, position p)
{
    if (self->count == NODES_MAX)
        return p2p_fail(P2P_EINVAL, "too many nodes: expected at most %d", NODES_MAX);
    P2P_TRY(p2pi_grow("topology", &self->of, &self->capacity, self->count + 1, sizeof p));
    self->of[self->count++] = p;
    return P2P_OK;
}

/* Returns the number of coordinates up to `end`, or 0 if the text is no position. */
static size_t
read_position(const char *text, const char *end, position *out)
{
    static const char separators[] = ":, \t";
    size_t axes = 0;

    for (const char *next; (text += strspn(text, separators)) < end; text = next) {
        const double value = p2pi_decimal(text, &next);

        if (next == text || !isfinite(value) || axes == AXES)
            return 0;
        if (next < end && strchr(separators, *next) == NULL)
            return 0;
        out->at[axes++] = value;
    }
    return axes;
}

static p2p_status
read_list(positions *self, const char *text)
{
    enum { QUOTED_MAX = 40 };
    size_t expected = 0;

    while (*text != '\0') {
        const int len = (int)strcspn(text, "/");
        position p = { 0 };
        const size_t axes = read_position(text, text + len, &p);

        expected = self->count == 0 ? axes : expected;
        if (axes == 0 || axes != expected)
            return p2p_fail(P2P_EINVAL,
                            "position of rank %zu is \"%.*s\": expected 1 to 3 numbers, as many as rank 0",
                            self->count, len < QUOTED_MAX ? len : QUOTED_MAX, text);
        P2P_TRY(add_position(self, p));
        text += len + strspn(text + len, "/");
    }
    return P2P_OK;
}

/* The coordinates are the columns of numbers, except one that numbers the nodes. */
typedef struct {
    positions *all;
    p2pi_sheet sheet;
    size_t columns[AXES], axes;
} position_file;

static bool
names_nodes(const p2pi_sheet *sheet, size_t k)
{
    char key[P2PI_WORD_KEY] = "";

    if (!sheet->has_header)
        return false;
    if (k > 0 || !sheet->has_row_names)
        p2pi_word_key(key, sheet->head->texts[sheet->left + k - sheet->has_row_names]);
    return key[0] == '\0' || p2pi_is_among(p2pi_span_of(key), "id|node|rank|index|name|site|no|no.|nr|#");
}

static bool
has_only_words(const p2pi_sheet *sheet, size_t k)
{
    p2pi_spelled_number number;
    size_t words = 0;

    for (const p2pi_sheet_record *r = sheet->head + sheet->has_header; r < sheet->head + sheet->head_count; r++) {
        const char *text = sheet->left + k < r->count && !r->is_comment ? r->texts[sheet->left + k] : "";

        if (p2pi_spelled_number_read(text, &number))
            return false;
        words += text[0] != '\0';
    }
    return words > 0;
}

static p2p_status
take_row(void *user, const p2pi_cells *row)
{
    position_file *self = user;
    position p = { 0 };

    for (size_t k = 0; self->all->count == 0 && k < row->count; k++) {
        if (names_nodes(&self->sheet, k) || has_only_words(&self->sheet, k))
            continue;
        if (self->axes == AXES)
            return p2p_fail(P2P_EPARSE, "%zu columns: expected 1 to 3 coordinates", row->count);
        self->columns[self->axes++] = k;
    }
    for (size_t i = 0; i < self->axes; i++)
        if (isnan(p.at[i] = row->numbers[self->columns[i]]))
            return p2p_fail(P2P_EPARSE, "position of rank %zu has \"%.40s\": expected a number", self->all->count,
                            row->texts[self->columns[i]]);
    return self->axes > 0 ? add_position(self->all, p) : p2p_fail(P2P_EPARSE, "expected 1 to 3 coordinates");
}

/* pandas calls its columns 0 and 1, after an empty name for the row numbers. */
static bool
has_header(const p2pi_sheet *sheet)
{
    p2pi_spelled_number number;

    for (size_t k = 0; k < sheet->head->count && sheet->head->texts[sheet->left][0] != '\0'; k++)
        if (p2pi_spelled_number_read(sheet->head->texts[k], &number))
            return false;
    return sheet->head_count > 1;
}

static p2p_status
read_sheet(position_file *self)
{
    p2pi_sheet *sheet = &self->sheet;

    P2P_TRY(p2pi_arena_new(&sheet->arena));
    P2P_TRY(p2pi_sheet_open(sheet));
    if (sheet->head_count == 0)
        return P2P_OK;
    P2P_TRY(p2pi_sheet_begin(sheet, has_header(sheet)));
    P2P_TRY(p2pi_sheet_read(sheet, take_row, self));
    for (size_t i = 0; i < self->axes; i++)
        if (sheet->formats[self->columns[i]].problem != NULL)
            return p2p_fail(P2P_EPARSE, "%s: expected numbers with a decimal point and no thousands separator",
                            sheet->formats[self->columns[i]].problem);
    return P2P_OK;
}

static p2p_status
read_file(positions *self, const char *path)
{
    p2pi_text_file text = { .path = path };
    position_file file = { .all = self,
                           .sheet = { .path = path, .read_lines = p2pi_text_file_lines, .file = &text } };
    uint8_t *bytes;
    p2p_status st;

    P2P_TRY(p2pi_file_read(path, FILE_MAX, &bytes, &text.bytes.len));
    text.bytes.at = (const char *)bytes;
    /* X:Y, as in the option `positions` */
    file.sheet.delimiter = text.bytes.at[strspn(text.bytes.at, "0123456789+-.eE")] == ':' ? ':' : '\0';
    st = read_sheet(&file);
    p2pi_arena_destroy(&file.sheet.arena);
    free(bytes);
    return st;
}

/* Places the nodes uniformly in the unit square, with 30 random bits per coordinate. */
static p2p_status
draw_positions(positions *self, size_t nodes, p2pi_draws *draws)
{
    while (self->count < nodes) {
        position p = { 0 };

        p.at[0] = p2pi_draw_below(draws, 1 << 30) * 0x1p-30;
        p.at[1] = p2pi_draw_below(draws, 1 << 30) * 0x1p-30;
        P2P_TRY(add_position(self, p));
    }
    return P2P_OK;
}

static p2p_status
find_positions(positions *self, const p2pi_graph_request *r)
{
    const geometric_param *p = r->param;

    if (p->file.s[0] != '\0')
        P2P_TRY(read_file(self, p->file.s));
    else if (p->positions.s[0] != '\0')
        P2P_TRY(read_list(self, p->positions.s));
    else
        P2P_TRY(draw_positions(self, r->nodes, r->draws));
    if (p->file.s[0] != '\0' && p->positions.s[0] != '\0')
        return p2p_fail(P2P_EINVAL, "positions and file: expected one of them");
    if (self->count == 0)
        return p2p_fail(P2P_EINVAL, "the number of nodes is missing; expected nodes, or positions");
    if (r->nodes != 0 && r->nodes != self->count)
        return p2p_fail(P2P_EINVAL, "%zu positions: expected one for each of the %zu nodes", self->count, r->nodes);
    return P2P_OK;
}

static double
distance(const position *a, const position *b)
{
    double squares = 0;

    for (size_t k = 0; k < AXES; k++)
        squares += (a->at[k] - b->at[k]) * (a->at[k] - b->at[k]);
    return sqrt(squares);
}

/*
 * Returns the longest edge of a minimum spanning tree, by Prim's algorithm. A node in the tree has a negative reach.
 */
static double
least_range(positions *self)
{
    position *const end = self->of + self->count;
    double longest = 0;

    for (position *p = self->of; p < end; p++)
        p->reach = p == self->of ? 0 : INFINITY;
    for (position *added = self->of, *next; added != NULL; added = next) {
        longest = fmax(longest, added->reach);
        added->reach = -1;
        next = NULL;
        for (position *p = self->of; p < end; p++) {
            p->reach = fmin(p->reach, distance(p, added));
            if (p->reach >= 0 && (next == NULL || p->reach < next->reach))
                next = p;
        }
    }
    return longest;
}

/* Decimal positions are rounded, so a distance that equals the range may exceed it a little. */
static p2p_status
join_neighbours(positions *self, double range, p2pi_edges *out)
{
    const double least = least_range(self), limit = (p2p_is_auto(range) ? least : range) * (1 + 1e-9);
    p2p_status st = p2pi_edges_set_nodes(out, self->count);

    if (least > limit)
        return p2p_fail(P2P_EINVAL, "range=%g does not connect all nodes: expected at least %.10g", range, least);
    for (uint32_t u = 0; u < self->count; u++)
        for (uint32_t v = u + 1; v < self->count && st == P2P_OK; v++)
            if (distance(&self->of[u], &self->of[v]) <= limit)
                st = p2pi_edges_add(out, u, v);
    return st;
}

static p2p_status
build_geometric(const p2pi_graph_request *r, p2pi_edges *out)
{
    positions all = { 0 };
    p2p_status st = find_positions(&all, r);

    if (st == P2P_OK)
        st = join_neighbours(&all, ((const geometric_param *)r->param)->range, out);
    free(all.of);
    if (st == P2P_OK)
        return P2P_OK;
    return p2pi_fail_context(st, "topology \"geometric\"");
}

const p2pi_generator p2pi_topology_geometric = {
    .entry = { .name = "geometric",
               .help = "nodes are joined if their positions are within radio range",
               .source = "Gilbert 1961, J. SIAM 9(4)",
               .options = geometric_options,
               .param_size = sizeof(geometric_param) },
    .traits = P2PI_OWN_SIZE,
    .build = build_geometric,
};
