/*
 * What networks do to connections, on purpose: a process that forwards TCP connections and can delay, throttle,
 * stall, cut, truncate and corrupt them. Every route from a node to a neighbour has a port of its own at the relay.
 */
#ifndef RELAY_H
#define RELAY_H

#include <stddef.h>
#include <stdint.h>

typedef enum {
    RELAY_NOTHING,  /* what there was is over */
    RELAY_DELAY,    /* bytes are late by `amount` seconds */
    RELAY_THROTTLE, /* `amount` bytes pass in a second */
    RELAY_STALL,    /* nothing passes, and no end is notified */
    RELAY_CUT,      /* connections end, and new ones end at once */
    RELAY_TRUNCATE, /* half of what comes next passes, then its connection ends */
    RELAY_CORRUPT,  /* one byte in `amount` is changed */
    RELAY_FAULTS,
    RELAY_FORGET, /* the present connections stall for good, but new ones work */
    RELAY_REPLAY  /* an attack: bytes are sent twice, and a new connection repeats the start of the first one */
} relay_fault;

/** A fault on the route from one node to another, with its duration. It replaces an earlier fault of this route. */
typedef struct {
    uint32_t from, to;
    relay_fault fault;
    double amount, seconds;
} relay_order;

typedef struct {
    uint32_t from, to;
    int listener;  /* listening socket, owned by the relay from now */
    uint16_t port; /* of 127.0.0.1, where its connections lead */
} relay_route;

/**
 * Forward until the pipe of the orders is closed.
 *
 * @param orders end of a pipe on which relay_order come, each written in one piece.
 * @param on_faults_over   called when the last fault is over, with the number of orders that have come.
 */
void relay_run(const relay_route *routes, size_t count, int orders, void (*on_faults_over)(void *user, size_t orders),
               void *user);

#endif
