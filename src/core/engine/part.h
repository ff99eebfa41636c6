/*
 * A part is one instance of a method, on consecutive entries of the vectors: all of them, some layers, or a chunk
 * (chunks.h). With t threads, any t consecutive parts share no memory that they write, so they can run at the same time.
 */
#ifndef P2PI_PART_H
#define P2PI_PART_H

#include "core/collective/route.h"
#include "core/preconditioner/coordinates.h"
#include "core/problem/prox.h"

#include <p2popt/pace.h>

/** The function of the method that runs now. */
enum { P2PI_WRAPPER_MAX = sizeof "rotated()" }; /* characters that P2P_SCALED or P2PI_ROTATED adds to a spec */

typedef enum { P2PI_IN_START, P2PI_IN_SEND, P2PI_IN_OTHER } p2pi_method_call;

/** Features that `start` has used. */
enum {
    P2PI_USES_COMPRESSOR = 1, /* the compressor of the swarm */
    P2PI_USES_RULE = 2,       /* the aggregator of the swarm */
    P2PI_USES_RANGE = 4,
    P2PI_USES_DUALS = 8,
    P2PI_USES_ROOT = 16, /* any route but gossip */
    P2PI_USES_SUMS = 32,
    P2PI_USES_GOSSIP = 64,
    P2PI_USES_PACE = 128
};

enum { P2PI_AGREED_MAX = 8, P2PI_WARNING_MAX = 384 };
enum { P2PI_PARTS_MAX = 256 }; /* the number of a part has 8 bits in the stream of random numbers */

typedef struct {
    p2p_context context;
    p2p_setting setting;
    const p2p_method *method;
    p2p_method_options *options; /* the instance of the method begins with them */
    p2pi_comm comm;
    const char *configured, *compressor; /* compressor of the swarm, before and after P2P_SCALED or P2PI_ROTATED */
    double chosen_step;                  /* option step as the user has set it */
    const p2pi_scales *scales;           /* as in the config. A part with a prox has the whole vector */
    p2pi_prox prox, box;                 /* of the options prox and clip-value */
    double prox_weight;                  /* factor of the common regulariser */
    double gradient_factor;              /* multiplies each gradient */
    double gradient_length;              /* of the last gradient, in a robust run */
    int paced;                           /* as in p2pi_engine_config */
    int begins_window;                   /* it sends after the previous parts have completed the stage (windows.h) */

    /* Set by `start`. */
    p2p_collective *collectives;
    p2pi_coordinates *coordinates; /* NULL: no collective has P2P_RESTARTS */
    unsigned uses;
    size_t passes;
    double *agreed[P2PI_AGREED_MAX];
    size_t agreed_count;
    uint8_t *chosen; /* for p2p_sample: one entry for each node */
    size_t *drawn;

    /* This stage. */
    const p2p_stage *stage;
    p2p_local_step local_step; /* of this pass, if the part is paced */
    p2pi_method_call caller;
    p2p_collective *active; /* collectives that have sent, in this order */
    size_t hop, hops;
    int rescaled;                   /* p2p_rescale has changed the state in this stage */
    int has_gradient;               /* g is new, and not yet clipped */
    int unchecked;                  /* a new g may have entries that are not finite */
    const char *mistake;            /* a wrong call of a function that returns no status; NULL: none */
    char warning[P2PI_WARNING_MAX]; /* the oldest unread one, or "" */
} p2pi_part;

static inline p2pi_part *
p2pi_part_of(const p2p_context *m)
{
    return m->engine;
}

/** Returns the variables of the method, or NULL if they are those of the problem. */
static inline p2pi_coordinates *
p2pi_part_coordinates(const p2pi_part *self)
{
    return self->coordinates != NULL && p2pi_coordinates_cycle(self->coordinates).number != 0 ? self->coordinates
                                                                                              : NULL;
}

/** Returns the status of a function of the method, or P2P_EINVAL if it has made a mistake. */
static inline p2p_status
p2pi_part_status(const p2pi_part *self, p2p_status st)
{
    return self->mistake == NULL ? st
                                 : p2p_fail(P2P_EINVAL, "method \"%s\": %s", self->setting.method, self->mistake);
}

#endif
