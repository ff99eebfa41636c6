/*
 * An all-to-all exchange. In each hop, every node sends one message to every other node and receives the messages of
 * those that have not failed. A hop is implemented as a round of an ordinary node, which provides failure detection
 * and rejoining.
 *
 * A message consists of a fixed number of pages that are transmitted separately, so the last pages can be sent early.
 */
#ifndef P2PI_ALL_TO_ALL_H
#define P2PI_ALL_TO_ALL_H

#include "core/base/cursor.h"

#include <p2popt/node.h>
#include <p2popt/unstable/simulator.h>

enum { P2PI_PAGES_MAX = 16 };

typedef struct p2pi_all_to_all p2pi_all_to_all;

/** config.swarm runs the method of all_to_all_method.h on a complete graph, with the same `longest`. */
p2p_status p2pi_all_to_all_new(p2pi_all_to_all **out, p2p_node_config config, p2p_simulator *simulator, size_t pages,
                               size_t longest);
void p2pi_all_to_all_destroy(p2pi_all_to_all **self);
p2p_node *p2pi_all_to_all_node(const p2pi_all_to_all *self);

/** Returns the writer of a page for one node, or NULL if it has left. Own rank: for all nodes without such a page. */
p2pi_writer *p2pi_all_to_all_writer(p2pi_all_to_all *self, size_t page, size_t rank);
/** Returns the last page that has not left, if it can leave now. Otherwise 0. */
size_t p2pi_all_to_all_next_page(const p2pi_all_to_all *self);
/** Send that page, without waiting. It must not be page 0. */
p2p_status p2pi_all_to_all_send_page(p2pi_all_to_all *self);

/** Returns true if a page of this hop has left. */
bool p2pi_all_to_all_has_begun(const p2pi_all_to_all *self);

/** The outcome of a wait. */
typedef enum {
    P2PI_ALL_TO_ALL_WAITS,     /* the time is up */
    P2PI_ALL_TO_ALL_CONNECTED, /* once: the first hop can begin. Nothing was sent */
    P2PI_ALL_TO_ALL_CLOSED,    /* the messages have arrived, and the next hop begins with empty pages */
    P2PI_ALL_TO_ALL_ENDED      /* the run ended normally */
} p2pi_all_to_all_state;

/** Send the remaining pages, and wait for the messages. The errors are those of p2p_node_run. */
p2p_status p2pi_all_to_all_wait(p2pi_all_to_all *self, double seconds, p2pi_all_to_all_state *state);

/** After P2PI_ALL_TO_ALL_CONNECTED: returns true if this node has come to a swarm that was in its rounds. */
bool p2pi_all_to_all_has_joined(const p2pi_all_to_all *self);

/* ---- the last closed hop. Its messages are valid until page 0 of the next hop is sent */

/** Returns true if the message of another node has arrived. */
bool p2pi_all_to_all_has(const p2pi_all_to_all *self, size_t rank);
p2pi_reader p2pi_all_to_all_reader(const p2pi_all_to_all *self, size_t page, size_t rank);
/** Returns a number that is equal at all nodes, and that no other hop has. */
uint32_t p2pi_all_to_all_round(const p2pi_all_to_all *self);

/** The state of the other nodes. */
typedef enum {
    P2PI_OTHERS_REMAIN, /* some are active, or have failed and may return */
    P2PI_OTHERS_LEFT,   /* all have left, and the last one has done no hop without this node */
    P2PI_OTHERS_WENT_ON /* all have left, after hops without this node */
} p2pi_others;

p2pi_others p2pi_all_to_all_others(const p2pi_all_to_all *self);

#endif
