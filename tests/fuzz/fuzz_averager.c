/*
 * Three averagers exchange their messages, and the input forges some of them. This file replaces all_to_all.c.
 *
 * The first byte chooses the compressor, the hops, the second page, and a node with an old state. After it, a node takes one
 * byte for each of its tasks, and the network takes one for each forgery and one for the end of a hop.
 */
#include "averager/averager_message.h"
#include "core/all_to_all/all_to_all.h"
#include "core/base/text.h"

#include <stdlib.h>

enum { NODES = 3, PAGES = 2, DIM = 24, BALLAST = 3100, SPARE_HOPS = 8 };
enum { END_OF_HOP, LOSE, REPLACE, CHANGE, FORGERIES };

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

/* A received page has a block of exactly its length, which lives for one hop. */
typedef struct {
    uint8_t *out, *in;
    p2pi_writer writer;
    size_t received;
} tray;

struct p2pi_all_to_all {
    size_t pages, longest, unsent;
    int is_connected, is_closed, has[NODES];
    tray trays[PAGES][NODES];
};

static const p2p_averager_layer layers[] = { { "x", DIM, 0 }, { "bias", 2, 1 }, { "a second page", BALLAST, 1 } };
static p2pi_all_to_all channels[NODES];
static p2p_averager *averagers[NODES]; /* NULL: the node has left or failed */
static size_t layer_count;
static p2pi_reader input;
static uint32_t hop;
static int is_forged;

static void
require(int holds)
{
    if (!holds)
        abort();
}

static size_t
next_byte(void)
{
    return (size_t)p2pi_read_uint(&input, 1);
}

/* ---- the channel */

static void
clear_pages(p2pi_all_to_all *self)
{
    for (size_t k = 0; k < self->pages * NODES; k++) {
        tray *t = &self->trays[k / NODES][k % NODES];

        require(!t->writer.failed);
        t->writer = p2pi_writer_of(t->out, self->longest);
    }
    self->unsent = self->pages;
}

/* The trays are static, because a block of their size is slow under a sanitizer. */
p2p_status
p2pi_all_to_all_new(p2pi_all_to_all **out, p2p_node_config config, p2p_simulator *simulator, size_t pages,
                    size_t longest)
{
    static uint8_t space[NODES][PAGES * NODES][2 * P2P_NOTE_MAX];
    p2pi_all_to_all *self = *out = &channels[config.rank];

    (void)simulator;
    require(pages == layer_count - 1 && longest <= sizeof **space);
    *self = (p2pi_all_to_all){ .pages = pages, .longest = longest };
    for (size_t k = 0; k < pages * NODES; k++)
        self->trays[k / NODES][k % NODES].out = space[config.rank][k];
    clear_pages(self);
    return P2P_OK;
}

void
p2pi_all_to_all_destroy(p2pi_all_to_all **self)
{
    for (size_t k = 0; *self != NULL && k < (*self)->pages * NODES; k++)
        free((*self)->trays[k / NODES][k % NODES].in);
    *self = NULL;
}

p2p_node *
p2pi_all_to_all_node(const p2pi_all_to_all *self)
{
    (void)self;
    return NULL;
}

p2pi_writer *
p2pi_all_to_all_writer(p2pi_all_to_all *self, size_t page, size_t rank)
{
    return page < self->unsent ? &self->trays[page][rank].writer : NULL;
}

size_t
p2pi_all_to_all_next_page(const p2pi_all_to_all *self)
{
    return self->is_connected ? self->unsent - 1 : 0;
}

p2p_status
p2pi_all_to_all_send_page(p2pi_all_to_all *self)
{
    self->unsent--;
    return P2P_OK;
}

bool
p2pi_all_to_all_has_begun(const p2pi_all_to_all *self)
{
    return self->unsent < self->pages;
}

p2p_status
p2pi_all_to_all_wait(p2pi_all_to_all *self, double seconds, p2pi_all_to_all_state *state)
{
    (void)seconds;
    *state = self->is_closed ? P2PI_ALL_TO_ALL_CLOSED : P2PI_ALL_TO_ALL_WAITS;
    if (!self->is_connected)
        *state = P2PI_ALL_TO_ALL_CONNECTED;
    self->is_connected = 1;
    self->is_closed = 0;
    return P2P_OK;
}

bool
p2pi_all_to_all_has_joined(const p2pi_all_to_all *self)
{
    (void)self;
    return 0;
}

bool
p2pi_all_to_all_has(const p2pi_all_to_all *self, size_t rank)
{
    return self->has[rank];
}

p2pi_reader
p2pi_all_to_all_reader(const p2pi_all_to_all *self, size_t page, size_t rank)
{
    require(self->has[rank]);
    return p2pi_reader_of(self->trays[page][rank].in, self->trays[page][rank].received);
}

uint32_t
p2pi_all_to_all_round(const p2pi_all_to_all *self)
{
    (void)self;
    return hop;
}

p2pi_others
p2pi_all_to_all_others(const p2pi_all_to_all *self)
{
    (void)self;
    return P2PI_OTHERS_LEFT;
}

/* ---- the network */

static void
fill(tray *t, const uint8_t *bytes, size_t len)
{
    free(t->in);
    require((t->in = malloc(len > 0 ? len : 1)) != NULL);
    memcpy(t->in, bytes, t->received = len);
}

static void
deliver(size_t from, size_t to)
{
    channels[to].has[from] = averagers[from] != NULL;
    for (size_t page = 0; page < channels[to].pages; page++) {
        const tray *trays = channels[from].trays[page];
        const tray *t = trays[to].writer.at > trays[to].out ? &trays[to] : &trays[from];

        fill(&channels[to].trays[page][from], t->out, (size_t)(t->writer.at - t->out));
    }
}

/* A forgery is followed by its place, and then by a length and bytes, or by an offset and a byte. */
static void
forge(size_t kind)
{
    const size_t place = next_byte(), to = place % NODES, from = (to + 1 + place / NODES % 2) % NODES;
    const size_t number = kind != LOSE ? next_byte() : 0;
    const uint8_t *bytes = p2pi_read_bytes(&input, kind == REPLACE ? number : kind == CHANGE);
    tray *t = &channels[to].trays[place / NODES / 2 % channels[to].pages][from];

    if (averagers[to] == NULL || bytes == NULL)
        return;
    is_forged |= kind != LOSE;
    if (kind == LOSE)
        channels[to].has[from] = 0;
    else if (kind == REPLACE)
        fill(t, bytes, number);
    else if (number < t->received)
        t->in[number] = *bytes;
}

static void
close_hop(void)
{
    for (size_t to = 0; to < NODES; to++)
        for (size_t from = 0; from < NODES && averagers[to] != NULL; from++)
            if (from != to)
                deliver(from, to);
    for (size_t kind; (kind = next_byte() % FORGERIES) != END_OF_HOP;)
        forge(kind);
    for (size_t rank = 0; rank < NODES; rank++) {
        clear_pages(&channels[rank]);
        channels[rank].is_closed = 1;
    }
}

/* ---- the applications */

static p2p_averager_task tasks[NODES];

/* The task is a step if the input has ended. Bit 3 of its byte adds a note, and bit 4 leaves out the first layer. */
static void
begin_task(size_t rank)
{
    static double gradient[BALLAST] = { 1, -2, [DIM / 2] = 3, 0.5, [DIM - 1] = -4 };
    const size_t choice = next_byte();
    const p2p_averager_task task = tasks[rank] = (p2p_averager_task)((P2P_TASK_STEP + choice % 8) % 5);

    for (size_t i = layer_count; i-- > (choice >> 4 & 1) && (task == P2P_TASK_STEP || task == P2P_TASK_LAST_STEP);)
        require(p2p_averager_put(averagers[rank], i, (p2p_view){ gradient, layers[i].dim, P2P_F64 }) == P2P_OK);
    require(p2p_averager_begin(averagers[rank], task, "note", choice & 8 ? 4 : 0) == P2P_OK);
}

/* A sanitizer reports a length beyond the block. */
static void
read_all(const void *bytes, size_t len)
{
    static volatile uint64_t hash;

    for (size_t k = 0; bytes != NULL && k < len; k++)
        hash = p2pi_message_hash(hash, ((const uint8_t *)bytes)[k]);
}

static p2p_status
use_event(size_t rank, p2p_averager_event event)
{
    static double mean[BALLAST];
    p2p_averager *self = averagers[rank];
    const int has_mean =
        event == P2P_AVERAGER_DONE && (tasks[rank] == P2P_TASK_STEP || tasks[rank] == P2P_TASK_LAST_STEP);
    p2p_status st = P2P_OK;
    const void *bytes;
    size_t len = 0;

    for (size_t r = 0; r < NODES; r++) {
        bytes = p2p_averager_metadata(self, r, &len);
        read_all(bytes, len);
    }
    bytes = p2p_averager_get_state(self, &len);
    require((bytes != NULL) == (event == P2P_AVERAGER_TAKE));
    read_all(bytes, len);
    for (size_t i = 0; has_mean && i < layer_count && st == P2P_OK; i++)
        st = p2p_averager_get(self, i, (p2p_vec){ mean, layers[i].dim, P2P_F64 }, &(int){ 0 });
    if (event == P2P_AVERAGER_DONE && tasks[rank] == P2P_TASK_LEAVE)
        p2p_averager_destroy(&averagers[rank]);
    return event == P2P_AVERAGER_GIVE ? p2p_averager_set_state(self, "state", 5) : st;
}

/* Run a node until it waits for the next hop. No input may make it run out of memory. */
static void
attend(size_t rank)
{
    p2p_averager_event event;
    p2p_status st = P2P_OK;

    while (st == P2P_OK && averagers[rank] != NULL) {
        if (!p2p_averager_get_progress(averagers[rank])->is_busy)
            begin_task(rank);
        if ((st = p2p_averager_wait(averagers[rank], 0, &event)) == P2P_OK)
            st = use_event(rank, event);
    }
    if (st == P2P_OK || st == P2P_EAGAIN)
        return;
    require((st == P2P_EREFUSED || (st == P2P_EPROTO && is_forged)) && p2pi_text_is_printable(p2p_last_error()));
    p2p_averager_destroy(&averagers[rank]);
}

static void
open_averagers(size_t setting)
{
    static const char *const compressors[] = { "qinf:bits=5", "topk:k=2", "identity", "sign" };
    p2p_node_config node = { .size = sizeof node };
    p2p_averager_config config = { .size = sizeof config,
                                   .node = &node,
                                   .layers = layers,
                                   .layer_count = layer_count = setting & 8 ? 3 : 2,
                                   .latency = setting & 4 ? 1 : 0,
                                   .bandwidth = 1e9,
                                   .type = P2P_F64 };

    require(p2p_swarm_new(&node.swarm) == P2P_OK &&
            p2p_swarm_set(node.swarm, "compressor", compressors[setting % 4]) == P2P_OK);
    for (size_t rank = 0; rank < NODES; rank++)
        require(p2p_swarm_add(node.swarm, NULL, NULL) == P2P_OK);
    for (node.rank = 0; node.rank < NODES; node.rank++) {
        config.steps = node.rank > 0 || !(setting & 16);
        require(p2p_averager_new(&averagers[node.rank], &config) == P2P_OK);
    }
    p2p_swarm_destroy(&node.swarm);
}

int
LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    input = p2pi_reader_of(bytes, len);
    is_forged = 0;
    hop = 0;
    open_averagers(next_byte());
    for (int spare = SPARE_HOPS; spare > 0; spare -= input.failed, hop++) {
        for (size_t rank = 0; rank < NODES; rank++)
            attend(rank);
        close_hop();
    }
    for (size_t rank = 0; rank < NODES; rank++)
        p2p_averager_destroy(&averagers[rank]);
    return 0;
}
