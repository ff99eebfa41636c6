/* The engine, for the files that implement engine.h. */
#ifndef P2PI_ENGINE_STATE_H
#define P2PI_ENGINE_STATE_H

#include "core/engine/divergence.h"
#include "core/engine/engine.h"
#include "core/engine/gradients.h"
#include "core/engine/thread_pool.h"

/** The next action in a round. */
typedef enum {
    P2PI_BEGIN_ROUND,
    P2PI_ASK_INITIAL,
    P2PI_RUN_INITIAL,
    P2PI_ASK_ORIGIN, /* the gradient at the origin of a new metric */
    P2PI_TAKE_ORIGIN,
    P2PI_BEGIN_STAGE,
    P2PI_LOCAL_STEP, /* the driver decides whether this pass is the last one */
    P2PI_ENCODE,     /* run `send` of the parts whose gradient is final, or make the messages of a later hop */
    P2PI_FILTER,
    P2PI_HAND_OUT,
    P2PI_LISTEN,
    P2PI_ROUND_OVER
} p2pi_action;

/** Position in a round. Only engine_round.c changes it. */
typedef struct {
    p2pi_action action;
    uint32_t round;
    int has_run;          /* a round was begun before */
    size_t stage;         /* counted through all passes */
    size_t first, end;    /* the parts of this window (windows.h) */
    size_t encoded;       /* the parts before this one have made their messages */
    size_t part, message; /* the next message to hand out */
    size_t handed;        /* messages of this hop so far */
    size_t closed;        /* the parts before this one have used the received messages */
} p2pi_position;

struct p2pi_engine {
    p2pi_arena *arena;
    p2pi_pool *own_pool;
    p2pi_thread_pool *thread_pool; /* NULL: one thread */
    size_t threads;
    p2pi_engine_traits traits;
    p2p_vec x;                          /* the iterate of the method */
    p2p_vec unscaled;                   /* the result of p2pi_engine_iterate; no data: there are no scales */
    const p2pi_precond *robust_precond; /* of the config */
    p2pi_parts parts;
    p2pi_gradients gradients;
    p2pi_divergence divergence;
    p2pi_position at;
    int settled;         /* `agreed` of the method has run */
    int deferred;        /* `initial` needs a gradient of the program, and runs in the first round */
    int32_t initialised; /* `initial` has run */
    uint8_t *late;       /* of p2pi_task; NULL without patience */
    p2pi_message *each;  /* of p2pi_task */
    uint32_t printed;    /* checksum of the options that `parameters` shows */
    char *parameters;
    size_t parameters_size;
};

/** All parts have the same method, options, neighbours and stages, so this one stands for all. */
static inline p2pi_part *
p2pi_first_part(const p2pi_engine *self)
{
    return self->parts.at[0];
}

/** Allocate the text of p2pi_engine_parameters. P2P_ENOMEM. */
p2p_status p2pi_engine_reserve_parameters(p2pi_engine *self);
/** If st is P2P_EDIVERGED, add the round and the parameters to its message. Returns st. */
p2p_status p2pi_engine_explain(const p2pi_engine *self, p2p_status st);
/** Run `initial` of all parts. It sets self->initialised, unless the method asks for another call. */
void p2pi_engine_run_initial(p2pi_engine *self);

#endif
