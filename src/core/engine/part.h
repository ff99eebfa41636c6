/*
 * A part is one instance of a method, running on a contiguous range of the vectors: the whole vector, some layers, or
 * a chunk (chunks.h). Methods therefore need no code for splitting long vectors. With t threads, any t consecutive
 * parts share no writable memory and can run concurrently without locks.
 */
#ifndef P2PI_PART_H
#define P2PI_PART_H

#include "core/collective/route.h"
#include "core/preconditioner/variables/coordinates.h"
#include "core/problem/prox.h"

#include <p2popt/unstable/method.h>

enum {
    P2PI_WRAPPER_MAX = sizeof "rotated()"
}; /* characters that P2P_COLLECTIVE_SCALED or P2PI_ROTATED adds to a spec */

/* The method callback that is currently running, which determines the calls that it may make. */
typedef enum { P2PI_IN_START, P2PI_IN_SEND, P2PI_IN_OTHER } p2pi_method_call;

/** Features that the method's `start` used. p2p_collective_open and method_state.c record them in p2pi_part.uses. */
enum {
    P2PI_USES_COMPRESSOR = 1, /* the configured compressor */
    P2PI_USES_RULE = 2,       /* the configured aggregator */
    P2PI_USES_RANGE = 4,
    P2PI_USES_DUALS = 8,
    P2PI_USES_ROOT = 16, /* any route but gossip */
    P2PI_USES_SUMS = 32,
    P2PI_USES_GOSSIP = 64,
    P2PI_USES_PACE = 128,
    P2PI_USES_TREE = 256
};

enum { P2PI_AGREED_MAX = 8, P2PI_WARNING_MAX = 384 };
enum { P2PI_PARTS_MAX = 256 }; /* random streams have 8 bits for the part index */

typedef struct {
    p2p_method_context context;
    p2p_run_info setting;
    const p2p_method *method;
    p2p_method_options *options; /* the method's instance, which begins with its options */
    p2pi_comm comm;
    const char *configured, *compressor; /* compressor spec before and after P2P_COLLECTIVE_SCALED or P2PI_ROTATED */
    double chosen_step;                  /* the step option as the user gave it */
    /* from the configuration; a part with a prox always covers the whole vector */
    const p2pi_scales *scales;
    p2pi_prox prox, box;    /* from the options prox and clip-value */
    double prox_weight;     /* factor of the common regulariser */
    double gradient_factor; /* multiplies each gradient */
    bool measures_gradient; /* in a robust run, and while the divergence test learns its scale */
    double gradient_length; /* of the last gradient that was measured */
    bool paced;             /* as in p2pi_engine_config */
    bool rests;             /* set for each round by p2pi_engine_rest */
    bool begins_window;     /* first part of a later window; set by p2pi_windows_choose */

    /* Set by `start`. */
    p2p_collective *collectives;
    p2pi_coordinates
        *coordinates; /* change of variables; NULL without P2P_COLLECTIVE_RESTARTS or a fixed preconditioner */
    p2p_vec origin;   /* the x_0 of slope_guard.c; no data: the guard is disabled */
    unsigned uses;    /* P2PI_USES_* */
    /* how often a round runs through the stages (p2p_method_set_passes, p2pi_engine_end_step) */
    size_t passes;
    /* numbers to replace by their swarm-wide maximum (p2p_method_agree_max) */
    double *agreed[P2PI_AGREED_MAX];
    size_t agreed_count;
    uint8_t *
        chosen; /* 1 for each node that p2p_method_sample_participants or p2p_method_set_participants chose as a sender */
    size_t *drawn;

    /* State of the current stage. */
    const p2p_stage *stage;
    p2p_local_step local_step; /* of this pass, if the part is paced */
    p2pi_method_call caller;
    p2p_collective *active; /* collectives that have sent, in sending order */
    size_t hop, hops;
    bool rescaled;                  /* p2p_collective_scale_error has changed the state in this stage */
    bool has_gradient;              /* set by p2pi_stage_point: g is new and has yet to be preprocessed */
    bool unchecked;                 /* set by gradients.c: this part must test a new g for finiteness */
    const char *mistake;            /* describes misuse of a function that returns no status; NULL: none */
    char warning[P2PI_WARNING_MAX]; /* the oldest unread one, or "" */
} p2pi_part;

static inline p2pi_part *
p2pi_part_of(const p2p_method_context *m)
{
    return m->engine;
}

/** Returns the change of variables in effect, or NULL if no preconditioner has been adopted. */
static inline p2pi_coordinates *
p2pi_part_coordinates(const p2pi_part *self)
{
    return self->coordinates != NULL && p2pi_coordinates_cycle(self->coordinates).number != 0 ? self->coordinates
                                                                                              : NULL;
}

/** Returns the status `st` of a method callback, or P2P_EINVAL if it misused the API. */
static inline p2p_status
p2pi_part_status(const p2pi_part *self, p2p_status st)
{
    return self->mistake == NULL ? st
                                 : p2p_fail(P2P_EINVAL, "method \"%s\": %s", self->setting.method, self->mistake);
}

#endif
