/*
 * Common implementation of the data-parallel (parameter-server) methods. Each is described by a p2pi_row that
 * combines three parts:
 *
 *     source      computes the vector of a node from its gradients
 *     uplink      sends these vectors to the root, which combines them into a direction
 *     downlink    sends the direction, the update or the model to all nodes
 *
 * The downlink has the optimiser update x along the direction. On a complete graph every node acts as a root and
 * replicates its computation and random numbers, so the downlink needs no communication.
 *
 * A method's instance is a struct that begins with p2pi_compose, followed by the options and state of its specific
 * parts. Every callback of a part receives this instance, and any of them may be NULL.
 */
#ifndef P2PI_COMPOSE_H
#define P2PI_COMPOSE_H

#include "core/method/automatic.h"
#include "core/method/parallel/optimiser.h"
#include "core/method/parallel/paced_steps.h"

typedef p2p_status p2pi_part_fn(void *instance, p2p_method_context *m);

/** point and compute run `gradients` times in a round, counted by m->pass, but not at a node that is absent. */
typedef struct {
    p2pi_part_fn *start;                                      /* runs before the links start */
    p2pi_part_fn *agreed;                                     /* as in p2p_method */
    p2p_view (*point)(void *instance, p2p_method_context *m); /* point of the gradient; NULL: p2pi_model */
    p2pi_part_fn *compute; /* in the last pass it leaves the vector of the node in m->g */
    p2pi_part_fn *step;    /* updates x from `out`, instead of the optimiser */
    bool separable;        /* the source works entry by entry */
    bool chooses_step;     /* start sets the automatic step size, instead of the row */
} p2pi_source;

/** An uplink sends m->g and sets `out` at the root. A downlink reads `out` at the root and updates x at all nodes. */
typedef struct {
    p2pi_part_fn *start, *send, *receive;
    p2pi_part_fn *updated; /* uplink: runs after the references have changed, before the downlink sends */
    p2pi_part_fn *finish;  /* uplink: runs first in p2pi_descend, and may change `out` */
    bool separable;        /* the link works entry by entry */
} p2pi_compose_link;

typedef struct {
    const p2p_option *options;
    const p2pi_source *source; /* NULL: the gradient */
    const p2pi_compose_link *up, *down;
    p2p_memory memory;  /* of p2pi_up_mean; option ef can replace P2P_MEMORY_ERROR_FEEDBACK_IF_BIASED */
    unsigned flags;     /* of p2pi_up_mean: P2P_COLLECTIVE_AGGREGATED, P2P_COLLECTIVE_SUMMED */
    unsigned needs;     /* the compressor of the swarm must have one of these traits; 0: any compressor */
    const char *wanted; /* these traits in words, for the error message */
    /** Replace automatic options, before the parts start. Returns the automatic step size times L. NULL: 1. */
    double (*choose)(void *instance, const p2p_run_info *at, const p2p_compressor_constants *c);
    double delta_over; /* instead of `choose`: the step size times L is delta divided by this number */
    bool paces;        /* the source takes local steps, and follows `paced` of p2pi_compose */
    int variant;       /* for parts that serve several rows */
} p2pi_row;

typedef struct {
    /* Options. A row that does not list one may set it in `choose` or in `start` of its source. */
    p2p_method_options common;
    p2pi_optimiser_param optimiser_options;
    p2p_text optimiser_spec, up_spec, down_spec;
    int64_t down_mode, layers, ef, rescale;
    int64_t part;               /* nodes that send in a round; 0: all */
    int64_t dense;              /* first rounds, in which the uplink and p2pi_down_direction do not compress */
    int64_t delay;              /* 1: the uplink sends the gradient of the previous round; only without a source */
    double lam, nu, alpha_down; /* rate and gain of the references of the uplink; rate of those of the downlink */

    /* The parts may set these members when they start. */
    size_t gradients;              /* passes of the source; default: 1 */
    size_t exchanges;              /* passes of the links, from the last pass of the source on; default: 1 */
    double rate;                   /* step size of the optimiser; 0: m->step */
    p2p_collective_config opening; /* of the standard uplinks: others, basis, more flags */
    void *link;                    /* state of a link that works with several sources */

    p2pi_row row;
    p2pi_optimiser optimiser;
    p2pi_paced paced;
    double omega_down; /* variance of the compressor of the downlink */
    double down_share; /* factor of the automatic step size for option down-mode */
    double momentum;   /* set by `choose`: that of the source, which multiplies a step by 1 / (1 - momentum) */
    bool absent;       /* this node was not sampled in this round */
    p2p_collective *up, *up_dense, *down;
    p2p_vec out;    /* direction; scratch, which the downlink overwrites. It may be m->g */
    p2p_vec late;   /* with delay: the gradient of the previous round */
    p2p_vec w;      /* model of the workers, if it is not x */
    p2p_vec stored; /* of the downlink: its compression error, or the exact model */
} p2pi_compose;

p2p_status p2pi_compose_start(p2pi_compose *self, p2p_method_context *m, const p2pi_row *row);
p2p_status p2pi_compose_agreed(void *instance, p2p_method_context *m);
extern const p2p_stage p2pi_compose_stages[2];

/* ---- standard links; see uplinks.c and downlinks.c */

extern const p2pi_compose_link p2pi_up_mean, p2pi_up_reference;
extern const p2pi_compose_link p2pi_down_model, p2pi_down_direction, p2pi_down_estimate, p2pi_down_ef21,
    p2pi_down_mcm, p2pi_down_mcm_each, p2pi_down_replica;

/* ---- for other links */

/** Returns true if the uplink must be an all-reduce. */
bool p2pi_is_summed(const p2pi_compose *self, const p2p_method_context *m);
/** P2P_ENOTSUP: error feedback around this compressor diverges. */
p2p_status p2pi_check_feedback(p2p_method_context *m, const char *spec, bool by_layers);
/** Complete `opening`, and open `up` with it. */
p2p_status p2pi_open_up(p2pi_compose *self, p2p_method_context *m, const char *name, p2p_memory memory);
/** Open `down` as a broadcast with the compressor of option down. */
p2p_status p2pi_open_down(p2pi_compose *self, p2p_method_context *m, p2p_collective_config config);
/** Send m->g in `up`, and receive `out`. */
p2pi_part_fn p2pi_send_up, p2pi_receive_up;
/** Send `out` in `down`, and update x along the received vector. */
p2pi_part_fn p2pi_send_down, p2pi_receive_down;
/** Update x at the root, and send it in `down`. */
p2pi_part_fn p2pi_send_model, p2pi_receive_model;

/** Config of a gather for p2p_collective_open: its compressor, then other designated members. */
#define P2PI_GATHER(...) (&(p2p_collective_config){ .route = P2P_ROUTE_GATHER, .compressor = __VA_ARGS__ })
#define P2PI_REFERENCES(rate_) .memory = P2P_MEMORY_REFERENCE, .rate = (rate_), .gain = 1

/* ---- for all parts */

/** Compressor that sends the nonzero entries without loss. */
#define P2PI_NONZEROS "threshold:lambda=1e-37"

/** The model at which this node computes gradients. */
p2p_view p2pi_model(const p2pi_compose *self, const p2p_method_context *m);
/** Update x along `out`, which is overwritten. */
p2p_status p2pi_descend(p2pi_compose *self, p2p_method_context *m);
/** Call `choose` of the row with these constants, and set the automatic step size. May be repeated in `agreed`. */
p2p_status p2pi_choose_step(p2pi_compose *self, p2p_method_context *m, const p2p_compressor_constants *c);
/** The step size that results if `choose` returns this factor. 0: L is unknown. */
double p2pi_step_ahead(const p2pi_compose *self, const p2p_run_info *at, double factor);
/** Compressor of the uplink: the one that the swarm names, else option up, else identity. */
const char *p2pi_up_spec(const p2pi_compose *self, const p2p_method_context *m);
/** Compressor of the downlink, with the words same, none and nonzeros replaced. */
const char *p2pi_down_spec(const p2pi_compose *self, const p2p_method_context *m);
/** Returns true if option down is none or nonzeros. */
bool p2pi_down_is_exact(const p2pi_compose *self);
/** *biased = 1 if the compressor is biased and has no error feedback of its own. */
p2p_status p2pi_is_biased(p2p_method_context *m, const char *spec, bool *biased);
/** Factor of a stored compression error in this round, by option ef-rescale. */
double p2pi_error_weight(const p2pi_compose *self, const p2p_method_context *m);
/** P2P_EINVAL: option part is above the number of nodes. */
p2p_status p2pi_check_part(const p2p_method_context *m, int64_t part);
/** Unwrap the compressor of option `key`, and get its omega, which may be NULL. P2P_ENOTSUP: it is biased. */
p2p_status p2pi_need_unbiased(p2p_method_context *m, const char *key, p2p_text *spec, double *omega);
/**
 * The step size times L for an estimate of the gradient whose error shrinks by `rate` in each round:
 * min(1 / (1 + sqrt(variance)), rate L / (2 mu)).
 */
double p2pi_tracking_step(const p2p_run_info *at, double rate, double variance);

/* ---- rows */

#define P2PI_AVERAGE(memory_) .up = &p2pi_up_mean, .down = &p2pi_down_direction, .memory = memory_
#define P2PI_NEEDS(traits, words) .needs = (traits), .wanted = words
#define P2PI_NEEDS_UNBIASED P2PI_NEEDS(P2P_COMPRESSOR_UNBIASED, "unbiased")
#define P2PI_NEEDS_CONTRACTIVE P2PI_NEEDS(P2P_COMPRESSOR_CONTRACTIVE, "contractive")

/** Define the vtable of a method with instance `type`, whose id_start function calls p2pi_compose_start. */
#define P2PI_COMPOSED(id, type, name, help, paper, options_, traits_, compressor_)                                   \
    P2PI_TABLE(id, type, sizeof(type), name, help, paper, options_, .traits = traits_, .start = id##_start,          \
               .agreed = p2pi_compose_agreed, P2PI_STAGES(p2pi_compose_stages), .compressor = compressor_)

/** Define a method. compressor: as in p2p_method. The other arguments are designated members of p2pi_row. */
#define P2PI_ROW(id, type, name, help, paper, options_, traits, compressor, ...)                                     \
    static p2p_status id##_start(void *instance, p2p_method_context *m)                                              \
    {                                                                                                                \
        static const p2pi_row row = { .options = options_, __VA_ARGS__ };                                            \
        return p2pi_compose_start(instance, m, &row);                                                                \
    }                                                                                                                \
    P2PI_COMPOSED(id, type, name, help, paper, options_, traits, compressor)

/* ---- rows of option tables */

#define P2PI_LAM(key, least)                                                                                         \
    P2PI_GAIN(key, least, "1", "fraction of a message that is added to the reference vector", p2pi_compose, lam)
#define P2PI_DOWN_SAME                                                                                               \
    P2PI_TEXT("down", "same", "compressor of the downlink; same: as in the uplink", p2pi_compose, down_spec)

/* For rows with p2pi_down_model: another optimiser, and a downlink that compresses. */
#define P2PI_DOWN_MODE                                                                                               \
    P2PI_TEXT("optimiser|opt", "sgd", "optimiser on the server, such as (adam:schedule=cosine)", p2pi_compose,       \
              optimiser_spec),                                                                                       \
        P2PI_TEXT("down", "none", "compressor of the downlink; none: uncompressed", p2pi_compose, down_spec),        \
        P2PI_CHOICE("down-mode", "ef21", "ef21|mcm",                                                                 \
                    "vector that the downlink compresses: the gradient estimate (ef21), or the model (mcm)",         \
                    p2pi_compose, down_mode)

/* For rows whose compressor is "auto". */
#define P2PI_OPTIMISER(kind) P2PI_OPTIMISER_OPTIONS(kind, p2pi_compose, optimiser_options), P2PI_OPTIONS_SCHEDULE
#define P2PI_LAYERS P2PI_BOOL("layers", "yes", "compress each layer separately", p2pi_compose, layers)
#define P2PI_UP(value)                                                                                               \
    P2PI_TEXT("up", value, "uplink compressor, unless the setting compressor is given", p2pi_compose, up_spec),      \
        P2PI_LAYERS
#define P2PI_DOWN(value)                                                                                             \
    P2PI_TEXT("down", value, "compressor of the downlink; same: as in the uplink; none, nonzeros: lossless",         \
              p2pi_compose, down_spec)
#define P2PI_EF                                                                                                      \
    P2PI_CHOICE("ef", "auto", "auto|no|yes", "error feedback; auto: with biased compressors", p2pi_compose, ef),     \
        P2PI_BOOL("ef-rescale", "no", "rescale the compression error to the step size", p2pi_compose, rescale)

enum { P2PI_EF_AUTO, P2PI_EF_NO, P2PI_EF_YES };

#endif
