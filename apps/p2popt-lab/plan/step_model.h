/*
 * A queueing model of the duration of a synchronous training step. Gradients become ready layer by layer, and are
 * then encoded, transmitted and decoded. The work is done by three first-come, first-served resources: the computing
 * thread, a second thread and the network.
 *
 * Agarwal et al., arXiv:2103.00543 (transfer times, and why compression often does not pay); Wang et al., ByteComp,
 * arXiv:2205.14465 (the queueing model). All quantities are in seconds, bytes or entries.
 */
#ifndef STEP_MODEL_H
#define STEP_MODEL_H

#include <stddef.h>

/** The communication pattern: ring all-reduce, ring all-gather, a parameter server, or gossip between neighbours. */
typedef enum { STEP_ALL_REDUCE, STEP_ALL_GATHER, STEP_HUB, STEP_ADDING_HUB, STEP_GOSSIP } step_pattern;

typedef struct {
    size_t nodes, degree; /* degree: neighbours, of gossip */
    double bandwidth;     /* bytes a second of a node's link, as TCP delivers them */
    double latency;
    double additions; /* entries a second that a node adds */
    size_t entry;     /* bytes of an entry */
    double header;    /* bytes in front of every message */
} step_network;

/** Cost of a message of d entries: a fixed part and one for each entry. */
typedef struct {
    double fixed, each;
} step_cost;

typedef struct {
    const char *name;
    step_pattern pattern;
    step_cost bytes, encode, decode;
} step_compressor;

/** Layers in the order in which their gradients become ready; gap is the time since the one before. */
typedef struct {
    double entries, gap;
} step_layer;

typedef struct {
    double forward, update;
    const step_layer *layers;
    size_t count;
    bool together; /* a node sends all groups as one message, when the last is encoded */
} step_job;

/** Neighbouring layers that travel as one message. */
typedef struct {
    size_t first, count;
    const step_compressor *compressor;
    bool second_thread; /* encoded and decoded during the computation */
    /* Where the group is in the simulation. */
    double entries, due;
    int stage;
} step_group;

/** The number of seconds for which each resource was busy. */
typedef struct {
    double compute, code, network;
} step_load;

/** From the moment that every node has its message until each has all that it needs. */
double step_transfer(const step_compressor *c, double entries, const step_network *net);

/** Bytes that a node (a worker, if there is a parameter server) sends for a message with this many entries. */
double step_sent(const step_compressor *c, double entries, const step_network *net);

/** Seconds in which a node encodes and decodes for a message of so many entries. */
double step_coding(const step_compressor *c, double entries, const step_network *net);

/** Seconds of a step. Groups cover all layers in order; load may be NULL. O(count), no allocation. */
double step_time(const step_job *job, step_group *groups, size_t count, const step_network *net, step_load *load);

/** Seconds of a step of one node by itself. */
double step_alone(const step_job *job);

#endif
