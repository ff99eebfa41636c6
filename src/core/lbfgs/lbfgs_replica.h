/*
 * One node's part of gossip-lbfgs, without the network. There is no root: every node holds the same model
 * (shared_model.h), and one iteration, a *trip*, is
 *
 *     node i   computes its terms at the trial point x (local_terms.h), and sends them (trip_message.h)
 *     all      add the messages, accept or reject x, update H, and choose the next x, grid and measurement
 *
 * After a change of the members or a mismatch, one trip chooses a common point (restart_point.h).
 *
 * A swarm that lacks a member waits with empty trips, because its result would be useless once the member returns.
 * A run with the tolerance 0 has no result to wait for. It works with any members, and follows changes of the data.
 */
#ifndef P2PI_LBFGS_REPLICA_H
#define P2PI_LBFGS_REPLICA_H

#include "core/lbfgs/lbfgs_verdict.h"
#include "core/lbfgs/local_terms.h"
#include "core/lbfgs/rate_monitor.h"
#include "core/lbfgs/restart_point.h"
#include "core/lbfgs/sketch_schedule.h"
#include "core/lbfgs/trip_message.h"

typedef struct {
    p2p_problem *problem; /* a smooth minimisation, with at most bounds and a 1-norm */
    p2p_view start;
    size_t nodes;
    size_t budget;    /* bytes for sketches and pairs */
    double tolerance; /* NaN: auto */
} p2pi_replica_config;

typedef struct {
    p2pi_trip_plan plan;
    p2pi_point_history history;
    p2pi_sketch_schedule schedule;
    p2pi_rate_monitor rate;
    uint64_t members, modelled; /* the nodes that can be reached, and those whose mean the model describes */
    uint32_t mismatches;
    double held_slope; /* once an endless run is exhausted, x stays at b while the slope is not far above this */
    bool chooses_point, has_candidate; /* has_candidate: the model's point takes part in that choice */
    bool has_terms;                    /* this node's terms of the trip are complete */
} p2pi_replica_state;

typedef struct {
    p2pi_replica_config config;
    p2pi_replica_state *s;
    p2pi_shared_model model;
    p2pi_trip_terms sums;
    p2pi_final_test test;
    p2pi_local_terms local;
    p2pi_trip_code code;
    p2pi_lbfgs_verdict verdict;
    p2p_vec references, step;
    size_t reference_count;
    /* This process has computed the gradient at x, and that at b. Those of a checkpoint may be of other data. */
    bool has_evaluated, knows_best;
    bool is_acknowledged; /* all nodes have the verdict */
} p2pi_lbfgs_replica;

/** The replica must not move afterwards. P2P_ENOMEM. */
p2p_status p2pi_replica_init(p2pi_lbfgs_replica *self, const p2pi_replica_config *config, p2pi_lbfgs_memory *memory);
/** Allocate a reference for each source of messages, including this node. P2P_ENOMEM. */
p2p_status p2pi_replica_connect(p2pi_lbfgs_replica *self, size_t sources, p2pi_lbfgs_memory *memory);
/** Returns the length of the longest message. */
size_t p2pi_replica_bound(const p2pi_lbfgs_replica *self);

/** Begin at x_0, together with all other nodes. */
void p2pi_replica_start(p2pi_lbfgs_replica *self, p2p_view x);
/** Abandon the trip, and continue with so many members. */
void p2pi_replica_regroup(p2pi_lbfgs_replica *self, size_t members);

/** Begin a round. The first one of a trip needs gradients, which self->local requests. */
void p2pi_replica_round(p2pi_lbfgs_replica *self, p2p_random random);
/** Call once it has them. Until then, a resumed round requests them again. */
void p2pi_replica_end_terms(p2pi_lbfgs_replica *self);
/** Returns true if the gradient at the point of a start or restart was useless. */
bool p2pi_replica_cannot_begin(const p2pi_lbfgs_replica *self);

/** Encode this node's terms plus the messages that it has read, with the reference of `source`. Returns the length. */
size_t p2pi_replica_write(p2pi_lbfgs_replica *self, size_t source, p2pi_trip_receiver receiver, uint8_t *out);
/** Add a message from this source. P2P_EPROTO: it is invalid, and the caller must regroup. */
p2p_status p2pi_replica_read(p2pi_lbfgs_replica *self, size_t source, const uint8_t *bytes, size_t len);
/** End the trip, once the messages since the last p2pi_replica_write cover all members. */
void p2pi_replica_finish(p2pi_lbfgs_replica *self);

/** Returns true if the method has no verdict, and should not continue. */
bool p2pi_replica_gives_up(const p2pi_lbfgs_replica *self);

#endif
