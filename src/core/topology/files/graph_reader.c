/*
 * State shared by all graph file parsers: the position in the file, the nodes indexed by id, and the edges
 * (graph_reader.h).
 */
#include "core/topology/files/graph_reader.h"

#include "core/base/delimited/spelled_number.h"
#include "core/base/grow.h"
#include "core/base/text.h"
#include "core/base/token.h"

typedef struct p2pi_file_node {
    char *id, *label;
    size_t line; /* of the first occurrence */
    size_t key;  /* ranks ascend with it; SIZE_MAX: not yet set */
    uint32_t index;
} file_node;

void
p2pi_graph_fail(p2pi_graph_reader *self, const char *format, ...)
{
    char text[400] = "";
    va_list args;

    if (self->status != P2P_OK)
        return;
    va_start(args, format);
    p2pi_text_vappend(text, sizeof text, format, args);
    va_end(args);
    for (char *c = text; *c != '\0'; c++)
        *c = (unsigned char)*c < ' ' ? ' ' : *c;
    self->status = p2p_fail(P2P_EPARSE, "%s:%zu: %s", self->out->source, self->line, text);
}

/* Called when the file declares its weights to be a mixing matrix. It has no effect after the first edge. */
void
p2pi_graph_has_mixing(p2pi_graph_reader *self)
{
    if (self->out->count == 0)
        self->weighted = self->out->wanted != P2PI_NO_WEIGHTS;
}

double
p2pi_graph_number(p2pi_span text)
{
    char copy[64] = "";
    p2pi_spelled_number number;
    double value;

    if (text.len == 0 || text.len >= sizeof copy)
        return NAN;
    memcpy(copy, text.at, text.len);
    if (p2pi_token_real(copy, &value))
        return value;
    /* A decimal comma, unless it may separate thousands. Parentheses or a unit belong to a name. */
    const bool is_number = copy[0] != '(' && p2pi_spelled_number_read(copy, &number) && number.decimal == ',';

    return is_number && number.unit[0] == '\0' ? number.value : NAN;
}

bool
p2pi_graph_names_match(p2pi_span a, p2pi_span b)
{
    char first[P2PI_NAME_MAX + 1], second[P2PI_NAME_MAX + 1];

    if (a.len > P2PI_NAME_MAX || b.len > P2PI_NAME_MAX)
        return false;
    ((char *)memcpy(first, a.at, a.len))[a.len] = '\0';
    ((char *)memcpy(second, b.at, b.len))[b.len] = '\0';
    return p2pi_words_match(first, second);
}

bool
p2pi_graph_word_is(p2pi_span text, const char *word)
{
    if (text.len != strlen(word))
        return false;
    for (size_t i = 0; i < text.len; i++)
        if ((text.at[i] >= 'A' && text.at[i] <= 'Z' ? text.at[i] - 'A' + 'a' : text.at[i]) != word[i])
            return false;
    return true;
}

/* ---- nodes and edges */

static char *
copy_of(p2pi_graph_reader *self, p2pi_span text)
{
    char *copy = strndup(text.at, text.len);

    if (copy == NULL)
        self->status = p2pi_fail_memory("node name", text.len);
    return copy;
}

static uint32_t
add_node(p2pi_graph_reader *self, const char *id)
{
    char *copy;

    self->status = p2pi_grow("nodes", &self->nodes, &self->capacity, self->count + 1, sizeof *self->nodes);
    if (self->status != P2P_OK || (copy = copy_of(self, p2pi_span_of(id))) == NULL)
        return 0;
    self->nodes[self->count] =
        (file_node){ .id = copy, .label = NULL, .line = self->line, .key = SIZE_MAX, .index = (uint32_t)self->count };
    self->status = p2pi_word_index_add(&self->ids, copy);
    return (uint32_t)self->count++;
}

/* Returns the node that a person has meant by this spelling, or P2PI_NO_WORD for a new one. */
static size_t
find_typed(p2pi_graph_reader *self, const char *name)
{
    const size_t twin = p2pi_word_index_twin(&self->ids, name);

    if (twin != P2PI_NO_WORD && !p2pi_words_are_one(self->nodes[twin].id, name))
        p2pi_graph_fail(
            self,
            "\"%.40s\" differs only in letter case from \"%.40s\" in line %zu: expected one spelling for a "
            "node, and different names for different nodes",
            name, self->nodes[twin].id, self->nodes[twin].line);
    return twin;
}

uint32_t
p2pi_graph_node(p2pi_graph_reader *self, p2pi_span id)
{
    char name[P2PI_NAME_MAX + 1], word[P2PI_WORD];
    size_t found;

    if (id.len == 0 || id.len > P2PI_NAME_MAX)
        p2pi_graph_fail(self, "node \"%.*s\": expected an id of 1 to %d bytes", P2PI_SHOWN(id), P2PI_NAME_MAX);
    if (self->status != P2P_OK)
        return 0;
    ((char *)memcpy(name, id.at, id.len))[id.len] = '\0';
    if ((found = p2pi_word_index_exact(&self->ids, name)) != P2PI_NO_WORD)
        return (uint32_t)found;
    if (!self->is_typed || !p2pi_word_clean(word, name))
        return add_node(self, name);
    found = find_typed(self, word);
    return found != P2PI_NO_WORD ? (uint32_t)found : add_node(self, word);
}

uint32_t
p2pi_graph_declare(p2pi_graph_reader *self, p2pi_span id)
{
    const uint32_t node = p2pi_graph_node(self, id);

    if (self->status != P2P_OK)
        return 0;
    if (self->nodes[node].key != SIZE_MAX)
        p2pi_graph_fail(self, "two nodes have the id \"%.*s\"", P2PI_SHOWN(id));
    self->nodes[node].key = self->declared++;
    return node;
}

void
p2pi_graph_label(p2pi_graph_reader *self, uint32_t node, p2pi_span label)
{
    if (self->status != P2P_OK || label.len == 0 || label.len > P2PI_NAME_MAX)
        return;
    free(self->nodes[node].label);
    self->nodes[node].label = copy_of(self, label);
}

static bool
is_invalid_weight(uint32_t u, uint32_t v, double w)
{
    return isnan(w) || (u != v && w <= 0);
}

void
p2pi_graph_edge(p2pi_graph_reader *self, uint32_t u, uint32_t v, p2pi_span weight)
{
    const double w = p2pi_graph_number(weight);

    self->ignored |= !self->weighted && weight.len > 0 && w != 1;
    if (self->weighted && weight.len == 0)
        p2pi_graph_fail(self, "the edge has no weight; expected a weight for each edge, or `mixing` metropolis");
    else if (self->weighted && is_invalid_weight(u, v, w))
        p2pi_graph_fail(self, "weight \"%.*s\": expected a number%s", P2PI_SHOWN(weight), u != v ? " above 0" : "");
    if (self->status == P2P_OK)
        self->status = p2pi_edges_add_given(self->out, u, v, self->weighted ? &w : NULL, (uint32_t)self->line);
}

/* ---- ranks */

static void
check_declared(p2pi_graph_reader *self)
{
    for (size_t i = 0; i < self->count; i++)
        if (self->nodes[i].key == SIZE_MAX) {
            self->line = self->nodes[i].line;
            p2pi_graph_fail(self, "edge to node \"%.80s\", which the file does not define", self->nodes[i].id);
        }
}

/* Sets the sort keys that determine the ranks: the ids if all are numbers, and otherwise the order of appearance. */
static void
choose_keys(p2pi_graph_reader *self)
{
    size_t numbers = 0, highest = 0;

    for (file_node *node = self->nodes; node < self->nodes + self->count; node++) {
        numbers += (size_t)p2pi_token_size(p2pi_span_of(node->id), 0, SIZE_MAX, &node->key);
        highest = node->key > highest ? node->key : highest;
    }
    if (numbers < self->count) {
        for (size_t i = 0; i < self->count; i++)
            self->nodes[i].key = i;
        if (self->out->sites == NULL)
            p2pi_edges_note(self->out, "named nodes numbered from 0 in the order of the file");
    } else if (highest >= self->count)
        p2pi_edges_note(self->out, "nodes renumbered from 0 in ascending order");
}

static int
by_key(const void *left, const void *right)
{
    const file_node *a = left, *b = right;

    return a->key != b->key ? (a->key > b->key) - (a->key < b->key) : strcmp(a->id, b->id);
}

/* Names the rank after the node's label or id, unless that merely repeats the rank. */
static p2p_status
name_rank(p2pi_edges *out, size_t rank, const file_node *node)
{
    const char *name = node->label != NULL ? node->label : node->id;
    size_t number;

    if (p2pi_token_size(p2pi_span_of(name), rank, rank, &number))
        return P2P_OK;
    return p2pi_edges_name(out, rank, name, strlen(name));
}

static p2p_status
assign_ranks(p2pi_graph_reader *self, uint32_t *rank_of)
{
    P2P_TRY(p2pi_edges_set_nodes(self->out, self->count));
    qsort(self->nodes, self->count, sizeof *self->nodes, by_key);
    for (uint32_t rank = 0; rank < self->count; rank++) {
        rank_of[self->nodes[rank].index] = rank;
        P2P_TRY(name_rank(self->out, rank, &self->nodes[rank]));
    }
    for (size_t k = 0; k < 2 * self->out->count; k++)
        self->out->ends[k] = rank_of[self->out->ends[k]];
    return P2P_OK;
}

/* Uses the ids in the file as ranks, without renumbering. */
static void
keep_numbers(p2pi_graph_reader *self)
{
    for (file_node *node = self->nodes; node < self->nodes + self->count; node++) {
        self->line = node->line;
        if (!p2pi_token_size(p2pi_span_of(node->id), 0, P2P_TOPOLOGY_NODES_MAX - 1, &node->key))
            p2pi_graph_fail(self, "node \"%.40s\": expected a rank from 0 to %d", node->id,
                            P2P_TOPOLOGY_NODES_MAX - 1);
        else if (node->key >= self->out->nodes)
            self->out->nodes = node->key + 1;
    }
    for (size_t k = 0; k < 2 * self->out->count; k++)
        self->out->ends[k] = (uint32_t)self->nodes[self->out->ends[k]].key;
}

static void
renumber(p2pi_graph_reader *self)
{
    uint32_t *rank_of = calloc(self->count, sizeof *rank_of);

    if (self->declared > 0)
        check_declared(self);
    else
        choose_keys(self);
    if (self->status == P2P_OK)
        self->status = rank_of != NULL ? assign_ranks(self, rank_of) : p2pi_fail_memory("nodes", self->count);
    free(rank_of);
}

p2p_status
p2pi_graph_finish(p2pi_graph_reader *self)
{
    if (self->status == P2P_OK && self->count > 0)
        (self->out->partial && self->declared == 0 ? keep_numbers : renumber)(self);
    if (self->ignored && self->out->partial)
        p2pi_edges_note(self->out, "weights of a file ignored (a first line \"# u v w_uv\" keeps them)");
    else if (self->ignored && self->out->wanted == P2PI_MIXING_WEIGHTS)
        p2pi_edges_note(self->out, "weights of the file replaced by `mixing` metropolis (`mixing` file keeps them)");
    self->out->drop_loops = !self->weighted;
    for (size_t i = 0; i < self->count; i++) {
        free(self->nodes[i].id);
        free(self->nodes[i].label);
    }
    free(self->nodes);
    p2pi_word_index_clear(&self->ids);
    return self->status;
}
