/*
 * Interface between the engine and its driver. The engine runs the method of one node, without network and clock.
 * Drivers are the node and the lockstep runner of the tests.
 *
 * The driver begins a round and calls p2pi_engine_next in a loop. Each call returns a task. A hop has these tasks:
 *
 *     SEND, SEND, ...  LISTEN (p2pi_engine_hear for each message, then p2pi_engine_close)
 *
 * GRADIENT and TIME can come anywhere before LISTEN. A round has any number of hops, also none. All nodes have the same
 * hops, with the same number of messages. A neighbour is an index into the neighbourhood of this node.
 */
#ifndef P2PI_ENGINE_H
#define P2PI_ENGINE_H

#include "core/collective/hop.h"
#include "core/engine/engine_config.h"
#include "core/preconditioner/precond.h"

#include <p2popt/pace.h>
#include <p2popt/unstable/aggregator_details.h>
#include <stdbool.h>

typedef struct p2pi_engine p2pi_engine;

/** P2P_EPARSE, P2P_EINVAL, P2P_ENOTSUP: the choices cannot work together. P2P_ENOMEM. */
p2p_status p2pi_engine_new(p2pi_engine **out, const p2pi_engine_config *config);
void p2pi_engine_destroy(p2pi_engine **self);

/** Properties that never change. */
typedef struct {
    int may_skip_stragglers; /* the method and all other settings allow the swarm key patience */
    int gossips;             /* the method uses the mixing matrix */
    int repeats;       /* every node computes the common model: after a change, all follow one (p2pi_engine_follow) */
    int ring;          /* the nodes add their messages around a ring */
    int guides_checks; /* the method has its own bound (p2pi_engine_conclusion) */
    int explores;      /* as in p2p_context */
    int needs_edges;   /* the result depends on each edge: with roots, directions, copies or an error floor */
    int centre;        /* this node is the centre of a star, and the other nodes depend on it */
    int common;        /* all nodes have the same model */
    int uniform;       /* all neighbours get every vector */
    int holds;         /* a failed edge keeps its dual vectors (core/collective/held_duals.h) */
    int exact;         /* with these settings and full gradients, it converges to the solution of the problem */
    int restarts;      /* the method accepts a metric (p2pi_engine_adopt) */
    int divided;       /* the vectors have several parts (part.h) */
    int ignores_start; /* a program has its own loop, and only the common state depends on x_0 */
    size_t messages;   /* maximum number of messages in a hop */
    size_t longest;    /* maximum bytes of a message */
    size_t shared;     /* maximum bytes of p2pi_engine_shared_export */
    size_t common_bytes; /* of p2pi_engine_common_export; 0: no node copies the state of another one */
} p2pi_engine_traits;
const p2pi_engine_traits *p2pi_engine_traits_of(const p2pi_engine *self);

/** Get the numbers that become their maximum over the swarm before the first round. Returns their count. */
size_t p2pi_engine_agreement(p2pi_engine *self, double *const **values);

/* ---- rounds */

typedef enum {
    P2PI_TASK_GRADIENT, /* compute the gradient at x into config.gradient, and report it by p2pi_engine_gradient */
    P2PI_TASK_SEND,     /* send `message` to all neighbours */
    P2PI_TASK_LISTEN,   /* receive `number` messages from each neighbour; repeated until p2pi_engine_close */
    P2PI_TASK_TIME,     /* nothing can be done until p2pi_engine_ready, or p2pi_engine_end_step */
    P2PI_TASK_NONE      /* the round is complete */
} p2pi_task_kind;

typedef struct {
    p2pi_task_kind kind;
    p2p_view x;           /* GRADIENT: valid until the next call of the engine */
    uint32_t draw;        /* GRADIENT: number of the minibatch, or P2P_ALL_SAMPLES */
    size_t hop;           /* SEND, LISTEN: increases within a round, from 0; it may exceed 255 */
    size_t number;        /* SEND: index of the message in its hop, in ascending order. LISTEN: their count, > 0 */
    int more;             /* SEND: further messages of this hop may follow */
    p2pi_message message; /* SEND: valid until the hop is closed. An empty message is sent, too */
    /**
     * SEND: NULL if all neighbours get `message`. Else the message of each neighbour: `message` itself (same address),
     * an empty one, or another one. The array is valid until the next call of the engine.
     */
    const p2pi_message *each;
    const uint8_t *late; /* SEND: 1 for each neighbour that gets no message, because it is late; NULL: none can be */
} p2pi_task;

/** Begin a round. Rounds in between are skipped. */
void p2pi_engine_round(p2pi_engine *self, uint32_t round);
/**
 * Before a round, with traits.restarts: continue in the variables of the metric. Nothing happens if it is not new.
 * An engine that has loaded a checkpoint needs its metric again. P2P_ENOMEM.
 * is_stale: the start point is not from a neighbour, so the first epoch also begins at its origin.
 */
p2p_status p2pi_engine_adopt(p2pi_engine *self, const p2pi_precond *precond, uint32_t round, bool is_stale);
/** Work up to the next task. P2P_EDIVERGED names the parameters. Other errors come from the method or the problem. */
p2p_status p2pi_engine_next(p2pi_engine *self, p2pi_task *task);
/** Returns false if p2pi_engine_next would return P2PI_TASK_TIME again: a gradient or a filter is not ready. */
bool p2pi_engine_ready(const p2pi_engine *self);
/** Returns true if the method accepts that the next gradient is not finite. */
bool p2pi_engine_explores(const p2pi_engine *self);
/** Report that a layer of the gradient is final. SIZE_MAX: all layers. */
void p2pi_engine_gradient(p2pi_engine *self, size_t layer);
/** Returns the step size of the last round. */
double p2pi_engine_step_size(const p2pi_engine *self);
/** With config.paced: returns true if a local step waits for p2pi_engine_end_step. */
bool p2pi_engine_in_step(const p2pi_engine *self);
/** Describe the local step to the method, when its gradient is final. */
void p2pi_engine_end_step(p2pi_engine *self, p2p_local_step step);

/**
 * Returns len bytes for one of traits.messages places, or NULL. They must not change until the next hop is closed.
 * len 0: the next hop does not need the place, and the result is NULL.
 */
typedef uint8_t *p2pi_place_fn(void *user, size_t place, size_t len);
/**
 * Let the driver provide the memory of long messages whose length is known, so that it can send them without a copy.
 * Call this only before the first p2pi_engine_next of a hop.
 */
void p2pi_engine_place(p2pi_engine *self, p2pi_place_fn *provide, void *user);

/**
 * Pass a received message, during P2PI_TASK_LISTEN. Its bytes are borrowed until p2pi_engine_close returns. Messages of
 * a dropped neighbour are ignored. P2P_EPROTO: the message is invalid and was not used.
 */
p2p_status p2pi_engine_hear(p2pi_engine *self, size_t neighbour, uint32_t number, p2pi_message message);
/**
 * Use the messages of the parts that are complete, while the other messages travel. The call is optional, and changes
 * no result unless a neighbour fails in this hop. Errors as in p2pi_engine_next.
 */
p2p_status p2pi_engine_mix(p2pi_engine *self);
/**
 * End the hop, and use its messages. If a message of a neighbour is missing, its edge is skipped. If the method has
 * references or dual vectors, the edge is dropped. With config.skips_stragglers, the neighbour is late instead: it gets no
 * message until a later hop has heard it. Errors as in p2pi_engine_next. P2P_ETIMEDOUT: the root of a star is
 * missing. The driver may then begin another round, after it has restored the edge.
 */
p2p_status p2pi_engine_close(p2pi_engine *self);
/** Returns 1 if p2pi_engine_close has just found an invalid vector of the neighbour, and has left it out. */
int p2pi_engine_refused(const p2pi_engine *self, size_t neighbour);

/* ---- edges and state */

/** The edge has failed. It is skipped from now on, also in this hop, and its dual vectors are held. */
void p2pi_engine_drop(p2pi_engine *self, size_t neighbour);
/** The dual vectors of a failed edge become 0. */
void p2pi_engine_release(p2pi_engine *self, size_t neighbour);
/** Before a round: hold the dual vectors of newly failed edges for `rounds` rounds, and release those that are due. */
void p2pi_engine_hold(p2pi_engine *self, uint32_t round, uint32_t rounds);
/** Before a round with noisy gradients: silent edges lose their force (core/collective/edge_decay.h). */
void p2pi_engine_fade(p2pi_engine *self);
/**
 * Before the first round: the node joins a running swarm, and has no state but its iterate. It postpones an edge at most
 * `delays` times.
 */
void p2pi_engine_join(p2pi_engine *self, uint8_t delays);
/** Some edge of the swarm has failed or was restored. down: some edge is down now. */
void p2pi_engine_changed(p2pi_engine *self, int down);
/** Multiply the common regulariser by this factor from now on. At first it is 1. */
void p2pi_engine_weigh_regulariser(p2pi_engine *self, double weight);
/** Multiply the own gradients by this further factor from now on. */
void p2pi_engine_weigh_gradients(p2pi_engine *self, double factor);
/** With traits.centre: the means of the root leave out its own vectors from now on. */
void p2pi_engine_abstain(p2pi_engine *self);
/** Write the shared state for a neighbour (core/collective/resync.h), unless out is NULL. Returns its bytes. */
size_t p2pi_engine_shared_export(const p2pi_engine *self, size_t neighbour, uint8_t *out);
/** Check the export of a neighbour for the next two functions. P2P_EPROTO. */
p2p_status p2pi_engine_shared_check(const p2pi_engine *self, const uint8_t *bytes, size_t len);
/** Call this once before p2pi_engine_restore. Returns true at both ends if they must try again later (held_duals.h). */
bool p2pi_engine_postpone(p2pi_engine *self, size_t neighbour, const uint8_t *bytes, size_t len);
/** Restore an edge with the export of the neighbour. Both ends do so between the same two rounds. */
void p2pi_engine_restore(p2pi_engine *self, size_t neighbour, const uint8_t *bytes, size_t len);
/** Visit the state that is equal at all nodes, or write it. It has traits.common_bytes bytes. */
void p2pi_engine_visit_common(const p2pi_engine *self, p2pi_bytes_fn *visit, void *user);
void p2pi_engine_common_export(const p2pi_engine *self, uint8_t *out);
/**
 * Copy the common state from the export of a neighbour. Both calls come after the first
 * P2PI_TASK_SEND of the same hop and before p2pi_engine_close, or both come before the same round. P2P_EPROTO.
 */
p2p_status p2pi_engine_follow(p2pi_engine *self, const uint8_t *bytes, size_t len);
/** If every node is a root with a robust aggregator: the model, which the driver may change at that time. Else no data. */
p2p_vec p2pi_engine_root_model(const p2pi_engine *self);
/** While a whole gradient is awaited: returns true if the state is still that from before the round. */
bool p2pi_engine_can_repeat(const p2pi_engine *self);
/** Between two rounds: visit all state that later rounds depend on. Returns the first error of visit. */
p2p_status p2pi_engine_memory(p2pi_engine *self, p2pi_memory_fn *visit, void *user);

/* ---- reports */

p2pi_counts p2pi_engine_counts(const p2pi_engine *self);

/** How the robust aggregator has used the vectors, as in p2p_report. The list is valid until the next call. */
size_t p2pi_engine_shares(const p2pi_engine *self, const p2p_site_share **shares);

/** With config.scales, the view does not follow the iterate until the next call. */
p2p_view p2pi_engine_iterate(const p2pi_engine *self);
/** Between two rounds. Without `conclude` of the method, the result has no bound. */
p2p_conclusion p2pi_engine_conclusion(const p2pi_engine *self);
/** Returns the personalised model, or a view without data. */
p2p_view p2pi_engine_personal(const p2pi_engine *self);
/** Before p2pi_engine_close: root mean square distance to the neighbours' references or plain vectors, or NaN. */
double p2pi_engine_disagreement(const p2pi_engine *self);
/** With a robust aggregator: the length of the last own gradient, as the method has got it. Otherwise 0. */
double p2pi_engine_gradient_length(const p2pi_engine *self);
/** Spec of the method with its automatic values. It is valid until the next call. */
const char *p2pi_engine_parameters(const p2pi_engine *self);
/** The same values, in the struct of the method. */
const p2p_method_options *p2pi_engine_options(const p2pi_engine *self);
/** Returns a new warning for the user once, or NULL. It is valid until this thread gets the next one. */
const char *p2pi_engine_warning(p2pi_engine *self);

#endif
