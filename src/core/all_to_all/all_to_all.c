/*
 * An all-to-all exchange, each hop of which is a round of an ordinary node. A message consists of *pages*, which are
 * sent separately. See all_to_all.h.
 */
#include "core/all_to_all/all_to_all.h"

#include "core/all_to_all/all_to_all_method.h"
#include "core/base/clock.h"
#include "core/base/fail.h"
#include "core/node/protocol/components.h"
#include "core/node/stepping.h"

#include <math.h>
#include <stdlib.h>

struct p2pi_all_to_all {
    p2pi_arena *arena;
    p2p_node *node;
    size_t nodes, pages, longest;
    bool is_simulated;
    float x[P2PI_PAGES_MAX], g[P2PI_PAGES_MAX]; /* for the application-driven loop: reporting layer k sends page k */
    p2pi_page page[P2PI_PAGES_MAX];

    size_t unsent;       /* the pages below this one */
    bool awaits;         /* the node waits for the pages of `round` */
    uint32_t round;      /* of the open hop */
    uint32_t closed;     /* round of the last closed hop */
    uint32_t last_heard; /* 1 + the last round with a message; 0: there was none */
    bool is_connected;
};

static void
clear_pages(p2pi_all_to_all *self)
{
    for (size_t k = 0; k < self->pages; k++) {
        self->page[k].is_closed = false;
        for (p2pi_tray *t = self->page[k].trays; t < self->page[k].trays + self->nodes; t++)
            t->writer = p2pi_writer_of(t->out, self->longest);
    }
    self->unsent = self->pages;
}

/* A tray costs memory only where it is written. */
static p2p_status
make_pages(p2pi_all_to_all *self)
{
    for (size_t k = 0; k < self->pages; k++) {
        p2pi_tray *trays = self->page[k].trays = p2pi_arena_array(self->arena, self->nodes, sizeof *trays);

        for (size_t r = 0; trays != NULL && r < self->nodes; r++) {
            trays[r].out = p2pi_arena_take(self->arena, self->longest);
            trays[r].in = p2pi_arena_take(self->arena, self->longest);
        }
    }
    P2P_TRY(p2pi_arena_status(self->arena));
    clear_pages(self);
    return P2P_OK;
}

static p2p_status
make_node(p2pi_all_to_all *self, p2p_node_config config, p2p_simulator *simulator)
{
    p2p_layer layers[P2PI_PAGES_MAX];
    const p2p_loop_config own = { .size = sizeof own,
                                  .x = { self->x, self->pages, P2P_F32 },
                                  .g = { self->g, self->pages, P2P_F32 },
                                  .layers = layers,
                                  .layer_count = self->pages };

    for (size_t k = 0; k < self->pages; k++)
        layers[k] = (p2p_layer){ .name = "page", .rows = 1, .cols = 1, .offset = k, .flags = 0 };
    config.loop = &own;
    config.background = 1;
    return simulator != NULL ? p2p_simulator_node(simulator, &self->node, &config)
                             : p2p_node_new(&self->node, &config);
}

p2p_status
p2pi_all_to_all_new(p2pi_all_to_all **out, p2p_node_config config, p2p_simulator *simulator, size_t pages,
                    size_t longest)
{
    p2pi_all_to_all *self = *out = malloc(sizeof *self);
    p2p_status st;

    if (self == NULL)
        return p2pi_fail_memory("all-to-all", sizeof *self);
    *self = (p2pi_all_to_all){
        .nodes = p2p_swarm_size(config.swarm), .pages = pages, .longest = longest, .is_simulated = simulator != NULL
    };
    st = p2pi_arena_new(&self->arena);
    if (st == P2P_OK)
        st = make_pages(self);
    if (st == P2P_OK)
        st = make_node(self, config, simulator);
    if (st != P2P_OK)
        p2pi_all_to_all_destroy(out);
    return st;
}

void
p2pi_all_to_all_destroy(p2pi_all_to_all **self)
{
    if (*self == NULL)
        return;
    p2p_node_destroy(&(*self)->node);
    p2pi_arena_destroy(&(*self)->arena);
    free(*self);
    *self = NULL;
}

p2p_node *
p2pi_all_to_all_node(const p2pi_all_to_all *self)
{
    return self->node;
}

/* ---- sending */

p2pi_writer *
p2pi_all_to_all_writer(p2pi_all_to_all *self, size_t page, size_t rank)
{
    return page < self->unsent ? &self->page[page].trays[rank].writer : NULL;
}

/* Returns the last unsent page if it can be sent now, and otherwise 0. */
size_t
p2pi_all_to_all_next_page(const p2pi_all_to_all *self)
{
    return self->awaits && self->unsent > 0 ? self->unsent - 1 : 0;
}

p2p_status
p2pi_all_to_all_send_page(p2pi_all_to_all *self)
{
    return p2p_node_submit_layer(self->node, --self->unsent);
}

bool
p2pi_all_to_all_has_begun(const p2pi_all_to_all *self)
{
    return self->unsent < self->pages;
}

/* ---- waiting */

/* The node makes its engine when the nodes have agreed. */
static void
open_hop(p2pi_all_to_all *self, uint32_t round)
{
    P2PI_HOLD_NODE_LOCK(self->node->node_lock);

    p2pi_all_to_all_method_attach(self->node->driver.machine->engine, self->page);
    self->is_connected = self->awaits = true;
    self->round = round;
}

static bool
close_hop(p2pi_all_to_all *self)
{
    P2PI_HOLD_NODE_LOCK(self->node->node_lock);

    if (!self->page[0].is_closed)
        return false;
    self->closed = self->round;
    for (size_t r = 0; r < self->nodes; r++)
        if (p2pi_all_to_all_has(self, r))
            self->last_heard = self->round + 1;
    clear_pages(self);
    return true;
}

/* A hop is complete before the node asks for the next one, which takes long if no neighbour is left. */
static p2p_status
advance(p2pi_all_to_all *self, double seconds, p2pi_all_to_all_state *state, bool *is_idle)
{
    static const double longest_wait = 0.1;
    p2p_event event = { .size = sizeof event };
    p2p_status st;

    self->unsent = self->awaits ? 0 : self->unsent;
    self->awaits = false;
    st = p2p_node_next(self->node, fmin(seconds, longest_wait), &event);
    *is_idle = st == P2P_EAGAIN;
    if (close_hop(self))
        *state = P2PI_ALL_TO_ALL_CLOSED;
    else if (event.end != P2P_END_NONE)
        *state = P2PI_ALL_TO_ALL_ENDED;
    else if (st == P2P_OK && !self->is_connected)
        *state = P2PI_ALL_TO_ALL_CONNECTED;
    if (st == P2P_OK && event.kind == P2P_EVENT_GRADIENT)
        open_hop(self, event.round);
    return *is_idle || *state == P2PI_ALL_TO_ALL_CLOSED ? P2P_OK : st;
}

p2p_status
p2pi_all_to_all_wait(p2pi_all_to_all *self, double seconds, p2pi_all_to_all_state *state)
{
    const double deadline = p2pi_clock() + seconds;
    bool is_idle;

    *state = P2PI_ALL_TO_ALL_WAITS;
    for (;;) {
        P2P_TRY(advance(self, seconds, state, &is_idle));
        if (*state != P2PI_ALL_TO_ALL_WAITS)
            return P2P_OK;
        seconds = fmax(deadline - p2pi_clock(), 0);
        if (is_idle && (self->is_simulated || seconds == 0))
            return P2P_OK;
    }
}

/* ---- the last closed hop */

bool
p2pi_all_to_all_has(const p2pi_all_to_all *self, size_t rank)
{
    for (size_t k = 0; k < self->pages; k++)
        if (!self->page[k].trays[rank].has_arrived)
            return false;
    return true;
}

p2pi_reader
p2pi_all_to_all_reader(const p2pi_all_to_all *self, size_t page, size_t rank)
{
    const p2pi_tray *tray = &self->page[page].trays[rank];

    return p2pi_reader_of(tray->in, tray->received);
}

uint32_t
p2pi_all_to_all_round(const p2pi_all_to_all *self)
{
    return self->closed;
}

bool
p2pi_all_to_all_has_joined(const p2pi_all_to_all *self)
{
    return self->round > 0;
}

/* A node that leaves after a round sends its bye in the next one. */
p2pi_others
p2pi_all_to_all_others(const p2pi_all_to_all *self)
{
    P2PI_HOLD_NODE_LOCK(self->node->node_lock);
    const p2pi_members *members = self->node->driver.machine->members;

    if (!p2pi_members_all_left(members))
        return P2PI_OTHERS_REMAIN;
    return p2pi_members_ended_after(members, self->last_heard) ? P2PI_OTHERS_WENT_ON : P2PI_OTHERS_LEFT;
}
