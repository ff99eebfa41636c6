/* The configuration of an engine (engine.h). */
#ifndef P2PI_ENGINE_CONFIG_H
#define P2PI_ENGINE_CONFIG_H

#include "core/collective/named_state.h"
#include "core/collective/pool.h"
#include "core/preconditioner/precond.h"
#include "core/problem/gradient_guard.h"
#include "core/problem/scales.h"

#include <p2popt/internal/filter.h>
#include <p2popt/internal/topology_details.h>
#include <p2popt/topology.h>
#include <p2popt/unstable/method.h>

/** Small enough for a chunk to stay in the cache between passes, and large enough to make its header negligible. */
enum { P2PI_CHUNK_BYTES = 1 << 20 };
/** The budget for config.window. It determines the hops, so the handshake verifies that all nodes agree on it. */
enum { P2PI_WINDOW_BYTES = 128 << 20 };

/** Objects are borrowed until the engine is destroyed. Specs and `start` are copied. */
typedef struct {
    size_t rank;
    uint64_t seed;
    const p2p_topology *topology;
    const p2p_topology_metrics *metrics; /* spectral properties; if NULL, step and gossip must not be auto */
    p2p_problem *problem;
    const p2p_method *table;         /* vtable of `method` */
    const char *method, *aggregator; /* specs; aggregator NULL: mean */
    const char *compressor;          /* spec; NULL or "auto": none is configured */
    const char *channel;             /* spec; NULL: none */
    p2p_batch batch;
    size_t rounds;                /* the default length of a step size schedule */
    double tolerance;             /* as in p2p_run_info */
    const char *predecessor;      /* name of the method that has handed over to this one, or NULL */
    size_t noisy_rounds;          /* as in p2p_run_info */
    double smoothness, convexity; /* agreed over the swarm; 0: unknown */
    const p2pi_scales *scales;    /* column scaling, to whose variables the two constants refer; NULL: none */
    /* alternative to `scales` (fixed_precond.h); requires a single part. NULL: none */
    const p2pi_precond *robust_precond;
    const double *weights;                     /* of all nodes, for the aggregator of a root; NULL: equal */
    const struct p2pi_column_precond *precond; /* for the aggregator of a root; NULL: none */
    size_t few_owners;        /* in round 0, a root rejects an entry that occurs in at most this many vectors */
    double gradient_factor;   /* multiplies each gradient; 0: none */
    p2p_view start;           /* x_0; without data, the problem's initial point is used */
    p2p_view origin;          /* the run's x_0 if `start` is a later model, as for a node that joins; copied */
    p2p_vec gradient;         /* the driver computes gradients into it; no data: the engine uses the problem */
    bool guards_gradients;    /* skip or clip bad minibatch gradients (gradient_guard.h) */
    bool timed;               /* measure the seconds in gradients */
    bool paced;               /* the driver ends the local steps of a round (p2pi_engine_end_step) */
    bool skips_stragglers;    /* the driver may close a hop without waiting for stragglers */
    bool needs_threads;       /* it is an error if the system cannot start all of `threads` */
    p2pi_pool *pool;          /* shared by engines on one thread; NULL: the engine has its own */
    const p2p_filter *filter; /* NULL: none */
    size_t part;              /* minimum bytes of a part of whole layers (part.h); 0: no such parts */
    size_t chunk;             /* without `part`: bytes of a chunk (chunks.h); 0: no chunks */
    size_t window;            /* bytes of the messages of chunks that a node holds at once (windows.h); 0: no limit */
    size_t threads;           /* including the calling thread; 0: one. With a filter, the parts use only one */
} p2pi_engine_config;

#endif
