/*
 * Interface of distributed methods, for the built-in ones and for those of a program.
 *
 * A method is a list of stages. In each stage a node computes, sends vectors and receives vectors. Vectors travel in
 * collectives. A collective is a group operation that is opened once and used in every round, like a persistent
 * collective of MPI. All nodes must use the same collectives in the same order. A node that has no vector to send
 * sends p2p_nothing. The engine chooses the messages and the connections.
 *
 * A wrong call ends the run with P2P_EINVAL and a message. p2popt-custom-method(7) has an example.
 */
#ifndef P2POPT_METHOD_H
#define P2POPT_METHOD_H

#include <p2popt/compressor.h>
#include <p2popt/option.h>
#include <p2popt/oracle.h>
#include <p2popt/status.h>
#include <p2popt/vector.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define P2P_ALL_SAMPLES UINT32_MAX
#define P2P_TAGS_MAX 4

/** The largest step_limit of a context. A lower one means that the checks have shortened the steps. */
#define P2P_STEP_LIMIT_MAX 4

/** In the place of a compressor: the swarm names none, and the method compresses as its own options say. */
#define P2P_COMPRESSOR_AUTO "auto"

/** A group operation of a method, from p2p_open. The node owns it. */
typedef struct p2p_collective p2p_collective;

/**
 * One dual vector d_ij for each edge of this node. At the other end of the edge it is d_ji = -d_ij. If an edge fails,
 * both ends hold their vectors for a while, and then set them to 0 (p2popt-gossip(7)).
 */
typedef struct p2p_duals p2p_duals;

/** The kinds of a schedule. A method that offers P2P_SCHEDULE_AUTO may replace it in start. Otherwise it is constant. */
enum {
    P2P_SCHEDULE_CONST,
    P2P_SCHEDULE_STEP,
    P2P_SCHEDULE_COSINE,
    P2P_SCHEDULE_INV,
    P2P_SCHEDULE_SQRT,
    P2P_SCHEDULE_POLY,
    P2P_SCHEDULE_AUTO
};

/** Step sizes by round, see option schedule in p2popt-training(7). This struct never changes. */
typedef struct {
    int64_t kind, warmup, every, total;
    double factor, least, slope, power;
} p2p_step_schedule;

/**
 * Options that the engine implements. The instance of each method begins with this struct, and the option table of a
 * method lists those that its users can set, with offsets in this struct. Zero: no such option.
 *
 * This struct never changes. A later option of the engine gets its offset from a new member of p2p_method.
 */
typedef struct {
    double step; /* step size of round 0; p2p_auto_step replaces auto */
    p2p_step_schedule schedule;
    double clip, clip_value; /* maximum norm and maximum entry of a gradient; 0: no limit */
    p2p_text prox;           /* common regulariser; not for problems that have one */
} p2p_method_options;

/** Settings of the swarm, known before a method starts. 0: unknown. */
typedef struct {
    size_t size;                     /* of this struct in the library */
    const char *method, *aggregator; /* name of the method; spec (name:key=value,...) of the aggregator */
    const char *compressor;          /* spec, or P2P_COMPRESSOR_AUTO */
    uint64_t seed;
    size_t rank, nodes, dim;
    p2p_dtype type;
    double smoothness, convexity;         /* maximum L and minimum mu over the nodes */
    double lambda_2, lambda_n, gap, beta; /* of W: second and last eigenvalue, 1 - lambda_2, 1 - lambda_n */
    size_t batch, diameter;               /* samples per gradient, 0: all; diameter of the graph, or a bound on it */
    unsigned topology;                    /* P2P_TOPOLOGY_* flags */
    int shuffle;                          /* rule of the minibatches, as in p2p_batch */
    size_t roots;                         /* 1 on a star, `nodes` on a complete graph; 0: the graph has no root */
    double noise;        /* energy that the channel adds to a mix with the neighbours, over ||x||^2 */
    double least_weight; /* minimum of |w_ij| over all edges, if W is constant */
    int robust;          /* 1: the aggregator is not the mean */
    size_t noisy_rounds; /* rounds of a minimisation with noisy gradients (p2popt-sgd(7)); 0 in all other runs */
    int patient;         /* 1: the swarm has the key `straggler-timeout` */
} p2p_setting;

/**
 * Separability of a method: apart from its compressors, it computes each block of its vectors from the same block of the
 * other vectors. Also, `send` and receive_point of a stage commute: `send` neither changes that point nor uses g if
 * receive_point returns one.
 *
 * The engine may then run one instance for each part of the vectors, on several threads. Each instance starts with the
 * options that start has left for the whole vector. Its x, g, dim and problem have only the entries of its part.
 */
typedef enum {
    P2P_INSEPARABLE,
    P2P_SEPARABLE_BY_LAYERS, /* the blocks are the layers of the problem */
    P2P_SEPARABLE_BY_ENTRIES /* the blocks are single entries, so a part may end within a layer */
} p2p_separability;

/** The node, as its method sees it. */
typedef struct {
    size_t size; /* of this struct in the library */
    const p2p_setting *setting;
    p2p_problem *problem; /* for its set, function values and Hessians */
    uint32_t round;       /* k: this round computes x_{k+1} from x_k */
    uint32_t draw;      /* minibatch of g; default: round. The point functions may set another, or P2P_ALL_SAMPLES */
    size_t pass;        /* number of finished passes through the stages in this round */
    int root;           /* 1 at the root: node 0 of a star, every node of a complete graph */
    double step;        /* step size in this round, from option step and its schedule */
    double step_before; /* step size in the previous round */
    double clip;        /* maximum norm of a gradient; 0: no limit */
    double bits;        /* changed by send: nominal bits (as papers count them) to add to those of the messages */
    p2p_vec x;          /* iterate; x_0 in start */
    p2p_vec g;          /* gradient at the point of the stage; the method may use it as scratch within a stage */
    void *engine;
    /**
     * A point function may choose the samples of its gradient, instead of `draw`: sample_count indices of local samples
     * of `problem`, valid until the gradient is computed. The engine sets sample_count to 0 before each point function.
     */
    const size_t *samples;
    size_t sample_count;
    int again;        /* set by `initial`: the engine clears it, and calls initial_point and `initial` once more */
    p2p_vec personal; /* set by start: the personalised model of this node, which the method updates; no data: none */
    p2p_separability separable; /* set by start; default: P2P_INSEPARABLE */
    /**
     * P2P_METHOD_PATIENT: set before p2p_send to the gain that `receive` will pass to p2p_laplacian. With `straggler-timeout` it
     * travels with the message, so that both ends of an edge use the same gain, whatever their rounds are.
     */
    double dual_gain;
    /**
     * Set by start: the method tests trial points, and rejects bad ones. The engine then passes on a gradient that is not
     * finite, and a long step of x is no sign of divergence. A point function may also set or clear it. This
     * decides only about the gradient.
     */
    int explores;
    /** With P2P_RESTARTS: the round in which the method has last restarted, or 0. The curvature is about 1 since then. */
    uint32_t restarted;
    double step_limit; /* the longest step size that is safe since then */
    double scheduled;  /* the value of the schedule in this round, for a step size of 1 */
} p2p_context;

/**
 * One stage of a round. Each function may be NULL.
 *
 * The engine provides all gradients, because a gradient may take long, and the program may compute it layer by layer.
 * The point functions send_point and receive_point return the point of the gradient, or p2p_nothing if none is
 * needed. The gradient is then in m->g, so the point must not be m->g. A method that needs two gradients has two
 * stages. Local steps are passes through the stages (p2p_repeat). A stage in which no node sends costs no communication.
 *
 * This struct never changes.
 */
typedef struct {
    p2p_view (*send_point)(void *self, p2p_context *m); /* point of the gradient for send */
    p2p_status (*send)(void *self, p2p_context *m);
    p2p_view (*receive_point)(void *self, p2p_context *m); /* for receive; computed while messages travel */
    p2p_status (*receive)(void *self, p2p_context *m);
} p2p_stage;

enum {
    P2P_METHOD_EXACT = 1,     /* the fixed point is the optimum, so checks end a run by default */
    P2P_METHOD_GAMES = 2,     /* also solves games (variational inequalities) */
    P2P_METHOD_PROX = 4,      /* keeps x in the set of the problem */
    P2P_METHOD_CONSENSUS = 8, /* averages x_0, without gradients */
    P2P_METHOD_PUSH = 16,     /* needs only weights whose columns sum to 1, so directed graphs are allowed */
    P2P_METHOD_RANGE = 32,    /* accepts compressors that need a range (P2P_ABSOLUTE); it is 1 without p2p_range */
    P2P_METHOD_PAIRS = 64,    /* needs rounds in which a node receives from at most one other node */
    P2P_METHOD_EXACT_IF_LOSSLESS = 512, /* the fixed point is the optimum if no compressor loses anything */
    /**
     * Before round 0, a node may run more instances of the method on a surrogate problem, to find good factors for its
     * first four automatic options of type P2P_OPT_STEP. The method must converge to the optimum, and must apply
     * p2p_auto_factor to these options, as p2p_auto_step does. Built-in exact methods need no such flag.
     */
    P2P_METHOD_SEARCH = 1024,
    /** x is the result of one round and no model, so its movement shows no divergence. */
    P2P_METHOD_AVERAGES = 4096,
    /**
     * The method solves only problems with local variables. Its iterate has the prices of the budgets, then the
     * shared entries. `personal` is the own x. `conclude` gives the residual of this node as its bound, and the optimality
     * checks combine these.
     */
    P2P_METHOD_LOCAL = 8192,
    /**
     * The method accepts the swarm key `straggler-timeout`. Its round is one stage, in which it sends the same collectives as in
     * all rounds. One of them is gossip with references. `send` sets m->dual_gain, and `receive` uses this gossip for one
     * Laplacian with dual vectors. A node that is late leaves out rounds, so m->round may grow by more than 1.
     */
    P2P_METHOD_PATIENT = 16384,
    /**
     * A robust aggregator protects the method: all vectors pass it, and no dual vector, tracker or error feedback
     * accumulates the part of an attack that is left. The swarm key `max-byzantine` refuses other methods. With a game, the
     * method must send its operators of round 0 to a root without compression.
     */
    P2P_METHOD_ROBUST = 32768,
    /** The method sends sketches of its Hessian, which reveal more about the rows than gradients. */
    P2P_METHOD_SKETCHES = 1 << 16,
    /** The method gathers, broadcasts or has an all-reduce. Its default graph is then a star or a complete graph. */
    P2P_METHOD_ROOT = 1 << 17
};

/** The result of a method that tests its iterate itself. It must be equal at all nodes. */
typedef struct {
    size_t size;                 /* of this struct in the library */
    double bound;                /* upper bound on f(x) - f*; NaN: there is none */
    double value;                /* f(x), if there is a bound */
    size_t nodes;                /* whose data both numbers include */
    p2p_view prices, warm_start; /* with P2P_METHOD_LOCAL: as in p2p_report. They belong to this node */
    int defers_checks;           /* the first optimality check would come too early */
} p2p_conclusion;

/** Description of a method. Its other properties follow from the collectives that start opens. */
typedef struct {
    size_t size; /* sizeof(p2p_method) */
    p2p_entry entry;
    unsigned traits;
    /**
     * Bytes of self. It is zeroed and begins with the parsed parameter struct of entry.param_size bytes, which in turn
     * begins with p2p_method_options.
     */
    size_t instance_size;
    /** Open collectives, allocate vectors, choose automatic parameters, and reject settings that cannot work. */
    p2p_status (*start)(void *self, p2p_context *m);
    /**
     * Called when the maxima of p2p_agree_max are known. Choose again all values that depend on them, also the step
     * size (p2p_auto_step). NULL: no value depends on them.
     */
    p2p_status (*agreed)(void *self, p2p_context *m);
    /**
     * Set the state that depends on x_0. If initial_point returns a point, m->g is the gradient there, by default of
     * minibatch 0. The engine calls `initial` once, after start and before the nodes agree on maxima. If a program must
     * compute the gradient, the call comes at the beginning of the first round instead, and must not change an agreed
     * number other than that of p2p_range. Both functions may be NULL.
     */
    p2p_view (*initial_point)(void *self, p2p_context *m);
    void (*initial)(void *self, p2p_context *m);
    const p2p_stage *stages;
    size_t stage_count;
    /**
     * Default compressor of a swarm with this method. "identity": it sends its vectors as they are. "auto": its own
     * options say how it compresses. NULL: the general default.
     */
    const char *compressor;
    /** Free the objects that start has created itself. It is also called if start has failed. NULL: there are none. */
    void (*end)(void *self);
    /**
     * Between two rounds: describe the iterate. `out` comes without a bound. A bound for all nodes ends the run if it meets
     * a tolerance that is a number. All other verdicts come from the optimality checks, which `defers_checks` can postpone.
     * The method must not be separable, and must keep its bound out of its state. It may be NULL.
     */
    void (*conclude)(const void *self, p2p_conclusion *out);
} p2p_method;

/* ---- for start */

/** Senders and receivers of a collective. */
typedef enum {
    P2P_GOSSIP,     /* each node sends to its neighbours (MPI: neighbour all-gather) */
    P2P_GATHER,     /* all nodes send to the root; on a complete graph every node is a root */
    P2P_BROADCAST,  /* the root sends to all nodes */
    P2P_ALL_REDUCE, /* all nodes send a vector and get the mean; with a root, or with P2P_SUMMED on a ring */
    P2P_TREE        /* messages are merged up a spanning tree, and its root answers; see unstable/method_details.h */
} p2p_route;

/** State that a collective keeps between rounds to correct compression errors. */
typedef enum {
    P2P_FORGET,
    P2P_ERROR,           /* error feedback: the compression error of a message is added to the next message */
    P2P_REFERENCE,       /* both ends hold equal copies of h, 0 at first; C(x - h) is sent and updates both */
    P2P_ERROR_IF_BIASED, /* P2P_ERROR for a biased compressor without state of its own, else P2P_FORGET */
    /**
     * P2P_GATHER: the root stores one vector of the iterate's size for each node, and the method updates it through
     * p2p_heard. p2p_receive combines the stored vectors of all nodes that have not failed, instead of the messages.
     * They are saved and resynchronised like references.
     */
    P2P_STORED
} p2p_memory;

enum {
    P2P_BY_RULE = 1,    /* combine vectors by the aggregator of the swarm; without this flag: by weights */
    P2P_NUMBER = 2,     /* each vector is one positive double (dim 1, P2P_F64); needs compressor "identity" */
    P2P_BY_LAYERS = 4,  /* each layer of the problem has a separate message */
    P2P_SILENT = 8,     /* a node may send p2p_nothing in its turn; nominal bits include 1 bit to indicate this */
    P2P_OPTIONAL = 16,  /* as P2P_SILENT, without the nominal bit; see p2p_send */
    P2P_SUMMED = 32,    /* P2P_ALL_REDUCE: encoded messages are added on the way, in the stages of the compressor */
    P2P_REPLACES = 64,  /* x itself is sent, and replaces the reference */
    P2P_EACH = 128,     /* P2P_BROADCAST on a star: each node has its own message and reference */
    P2P_SCALED = 256,   /* compressor of the swarm, divided by 1 + omega: an unbiased one becomes contractive */
    P2P_REPLY = 512,    /* P2P_BROADCAST: the root compresses with the random numbers of node `nodes`, stream 64 */
    P2P_SENDERS = 1024, /* P2P_GATHER: the mean of the references includes only the nodes that sent in this stage */
    /**
     * P2P_BROADCAST of the mean that the gather `of` had in the previous stage, with a compressor that keeps all
     * nonzero entries. The root forwards the gathered messages instead if they are shorter. `others` never relay.
     */
    P2P_RELAY = 2048,
    /**
     * P2P_ALL_REDUCE: the method depends only on the weighted sum of the messages, so it does not call p2p_sent. With
     * P2P_SUMMED, the sent vector is borrowed until `receive`, which calls p2p_receive once.
     */
    P2P_SUM_ONLY = 4096,
    P2P_WIDENS = 8192, /* p2p_range: a node widens its range if its reference cannot follow, also without failures */
    P2P_ONE_MODEL = 16384, /* P2P_ALL_REDUCE of a part of x: x is common, so a node that rejoins copies it */
    /**
     * P2P_GOSSIP with tags: the Laplacians of `receive` multiply w_ij by the smaller first tag of the two messages of the
     * edge. Each node can thus choose its own gain, and the dual vectors of an edge still cancel.
     */
    P2P_WEIGHTED = 32768,
    /** P2P_GOSSIP with a P2P_ABSOLUTE compressor: each message has the least range that holds its vector, in 32 bits. */
    P2P_OWN_RANGE = 65536,
    /**
     * P2P_WEIGHTED with references, as the only collective of a method that measures its step size. The node may then
     * change the variables between two rounds, so that the problem is well scaled (p2popt-methods(7)). It sets all other
     * state of the method to 0, and sets m->restarted. Each message has 32 more bits.
     */
    P2P_RESTARTS = 1 << 17
};

/**
 * Basis for compression. C(R^-1 x) is sent, and receivers multiply it by R. Each node has its own R and sends it
 * once. root is R, inverse is R^-1, both dim x dim. diagonal: only the diagonals are used.
 *
 * This struct never changes.
 */
typedef struct {
    int diagonal;
    const double *root, *inverse;
} p2p_basis;

/** Rules that divide the transmit power among the layers. Norms are means over the senders. */
enum {
    P2P_POWER_COLUMN,  /* by norm; within a layer, among the columns of a factor by norm^exponent */
    P2P_POWER_NORM,    /* by norm */
    P2P_POWER_OPTIMAL, /* by norm times the square root of the size, which minimises the total noise */
    P2P_POWER_UNIFORM
};

/** Use of the transmit power, if the swarm has a channel with noise. This struct never changes. */
typedef struct {
    int64_t split; /* P2P_POWER_* */
    double exponent;
} p2p_power;

struct p2p_tree_functions;

/** The settings of a collective, for p2p_open. */
typedef struct {
    size_t size;      /* sizeof(p2p_collective_config); 0: it ends with `power` */
    const char *name; /* name of its state in checkpoints */
    p2p_route route;
    const char *compressor;    /* spec; NULL or "": compressor of the swarm; "identity": no compression */
    const char *const *others; /* more specs, selected by p2p_use_other; the list ends with NULL. NULL: none */
    p2p_memory memory;
    double rate, gain;      /* P2P_REFERENCE, with message q: receivers use h + gain q; after the stage h += rate q */
    p2p_view start;         /* initial h, equal at all nodes; no data: 0 */
    p2p_collective *of;     /* use and update the references of this collective */
    const p2p_basis *basis; /* NULL: none */
    size_t dim;             /* number of entries; 0: as the iterate */
    unsigned flags;
    unsigned stream; /* 1 + stream of random numbers; 0: the number of compressing collectives before this one */
    const double *agreed_rate; /* borrowed; replaces `rate`, so that `agreed` can set it. NULL: none */
    const p2p_power *power;    /* P2P_SUMMED; NULL: P2P_POWER_COLUMN with exponent 1 */
    size_t tags;               /* P2P_GOSSIP: floats in each message beside the vector, at most P2P_TAGS_MAX */
    /** P2P_TREE, which also needs compressor "identity" and no memory or flags. */
    const struct p2p_tree_functions *tree;
} p2p_collective_config;

/**
 * Open a collective. The data that config points to are copied. P2P_ENOTSUP: not supported on this topology or with
 * this compressor. If the topology does not support the route, the call has no effect, and the method may try another.
 * P2P_EINVAL: the members of config contradict each other.
 *
 * A gather, broadcast or all-reduce makes x P2P_COMMON, except for P2P_SUMMED with a `dim` of its own and without
 * P2P_ONE_MODEL.
 */
P2P_API p2p_status p2p_open(p2p_context *m, p2p_collective **out, const p2p_collective_config *config);

/** Lifetime of a vector. */
typedef enum {
    P2P_SCRATCH, /* valid within a round */
    P2P_OWN,     /* state of this node, saved in checkpoints */
    P2P_COMMON   /* equal at all nodes; a node that rejoins copies it from another node */
} p2p_keeping;

/** Allocate a zeroed vector of dim entries; 0: as many as the iterate. */
P2P_API p2p_status p2p_vector(p2p_context *m, const char *name, p2p_keeping keeping, size_t dim, p2p_vec *out);
/** Register *out as a number of the state. It is kept like a vector, see p2p_keeping. */
P2P_API p2p_status p2p_number(p2p_context *m, const char *name, p2p_keeping keeping, double *out);
/** Allocate zeroed memory that is valid as long as the node exists. Returns NULL if there is no memory. */
P2P_API void *p2p_alloc(p2p_context *m, size_t bytes);
/** As p2p_alloc, for state like P2P_OWN. Checkpoints save its bytes under this name, so it must hold no pointers. */
P2P_API void *p2p_alloc_state(p2p_context *m, const char *name, size_t bytes);
/** Create dual vectors, initially 0. name: name of the state in checkpoints. */
P2P_API p2p_status p2p_duals_new(p2p_context *m, const char *name, p2p_duals **out);
/** As p2p_duals_new, with the size of the vectors of c instead of the size of the iterate. */
P2P_API p2p_status p2p_duals_for(p2p_context *m, const p2p_collective *c, const char *name, p2p_duals **out);
/**
 * Set the range of a P2P_ABSOLUTE compressor in round k to *first times decay^k, with the agreed value of *first. With
 * minibatches, after a failure, or with P2P_WIDENS, a node whose reference cannot follow uses a wider range.
 */
P2P_API p2p_status p2p_range(p2p_context *m, p2p_collective *c, const double *first, double decay);
/** Before round 0, set *out to its maximum over all nodes. Then the engine calls `agreed` of the method. */
P2P_API p2p_status p2p_agree_max(p2p_context *m, double *out);
/**
 * If the option step is auto, set m->step to factor / L, or to factor if limit is 0. The user gets a warning if
 * m->step >= limit / L. If L is unknown, a P2P_PROBLEM_NETWORK gets min(factor, 0.3) and a warning, and a
 * P2P_PROBLEM_UPDATES gets 1. P2P_EINVAL: L of another problem is unknown.
 */
P2P_API p2p_status p2p_auto_step(p2p_context *m, double factor, double limit);
/**
 * Set the number of passes through the stages in each round, such as local steps. m->pass counts them. The number of
 * passes in which no node sends may differ between nodes.
 */
P2P_API void p2p_repeat(p2p_context *m, size_t times);
/**
 * Get the constants of a compressor for vectors of dim entries (0: as the iterate). spec NULL: the compressor of the
 * swarm. *error is the measured error E||C(v) - v||^2 / ||v||^2 for normally distributed v; error may be NULL.
 * It is omega if the compressor is unbiased and too random for a short measurement.
 */
P2P_API p2p_status p2p_constants(p2p_context *m, const char *spec, size_t dim, const p2p_compressor_constants **out,
                                 double *error);

/**
 * Parse text of the form key=value,... into param, a struct of entry->param_size bytes, like the options of a method.
 * Other options get their defaults. Error messages begin with `family`. P2P_EPARSE: wrong syntax or unknown key.
 * P2P_EINVAL: a value is out of range, or has no effect, such as `every` without schedule=step.
 */
P2P_API p2p_status p2p_options_parse(const char *family, const p2p_entry *entry, const char *text, void *param);

/* ---- for send */

#define p2p_nothing ((p2p_view){ NULL, 0, P2P_F32 })

/**
 * Send x, or p2p_nothing. With P2P_BROADCAST, only the x of the root is used. P2P_EDIVERGED: x has an entry that is
 * not finite.
 *
 * With P2P_OPTIONAL, a second call in a stage replaces the message of the first call. So a method can inspect the
 * decoded message with p2p_sent, and then withdraw it with p2p_nothing. This does not work with error feedback, nor with
 * compressors that keep state.
 */
P2P_API p2p_status p2p_send(p2p_context *m, p2p_collective *c, p2p_view x);
/** Send a change d of the references: C(d) instead of C(x - h). */
P2P_API p2p_status p2p_send_change(p2p_context *m, p2p_collective *c, p2p_view d);
/**
 * In this stage, use the compressor others[i - 1]; i = 0: the compressor of the collective. Call this before
 * p2p_send, with the same i at all nodes.
 */
P2P_API void p2p_use_other(p2p_context *m, p2p_collective *c, size_t i);
/**
 * Let only `count` random nodes send in this stage. All nodes draw the same ones, from the random numbers of `round`.
 * Call this before the first send, in send_point or send. Returns 1 if this node sends.
 */
P2P_API int p2p_sample(p2p_context *m, size_t count, uint32_t round);
/** As p2p_sample, with senders that the method chooses: node i if sends[i] is 1. The array is equal at all nodes. */
P2P_API int p2p_select(p2p_context *m, const unsigned char *sends);

/* ---- for receive. In send, the first three functions use the references without the messages of this stage */

/**
 * z = the result of the collective:
 *
 *     P2P_GOSSIP       sum_j w_ij v_j, including j = i
 *     P2P_GATHER       the mean, or the result of the aggregator, at the root
 *     P2P_ALL_REDUCE   the mean, or the result of the aggregator, at all nodes
 *     P2P_BROADCAST    the vector of the root, at all nodes; 0 if it has sent p2p_nothing
 *
 * If the message of a neighbour is missing, the vector of this node is used in its place.
 *
 * @return P2P_OK; P2P_EIO: the root has failed. z is unchanged at nodes that get no result.
 */
P2P_API p2p_status p2p_receive(p2p_context *m, p2p_collective *c, p2p_vec z);
/** z = a y + b r, with r the result of p2p_receive. z may be y, and y is not read if a = 0. Only for P2P_GOSSIP. */
P2P_API p2p_status p2p_receive_into(p2p_context *m, p2p_collective *c, double a, p2p_view y, double b, p2p_vec z);
/**
 * s = sum_j w_ij (v_i - v_j), with i this node. If duals is not NULL, also d_ij += gain w_ij (v_i - v_j). s may have
 * no data.
 */
P2P_API p2p_status p2p_laplacian(p2p_context *m, p2p_collective *c, double gain, p2p_duals *duals, p2p_vec s);
/** q = the vector that this node has sent, as receivers decode it. */
P2P_API p2p_status p2p_sent(p2p_context *m, p2p_collective *c, p2p_vec q);

/** Vector of one neighbour or worker, as received in this stage. This struct never changes. */
typedef struct {
    uint32_t node;
    double weight;  /* w_ij */
    p2p_view v;     /* no data: the node sent p2p_nothing */
    p2p_vec stored; /* P2P_STORED: the stored vector of the node. Gossip with references: its reference */
} p2p_heard;

/**
 * Get received vector number i, in ascending order of node. The vector of this node is included, except in a gather at
 * a root that only serves the others. Returns 0 if there is no vector i. Only for P2P_GOSSIP and P2P_GATHER.
 * With references, v is the message, not the reference. v is valid until the next call with a collective. If another
 * collective has sent in this stage instead, only `stored` has data.
 */
P2P_API int p2p_hear_one(p2p_context *m, p2p_collective *c, size_t i, p2p_heard *out);

/** Returns the compression error or the reference that this node stores for c. */
P2P_API p2p_view p2p_remembered(const p2p_context *m, const p2p_collective *c);
/** Multiply the stored compression error by factor. Use this if the step size has changed since then. */
P2P_API void p2p_rescale(p2p_context *m, p2p_collective *c, double factor);

/** d_i = sum over edges of d_ij, each times a factor that falls from 1 while a noisy edge is silent. */
P2P_API p2p_view p2p_duals_sum(const p2p_context *m, const p2p_duals *duals);
/** d_ij = a d_ij + b e_ij on every edge, with e_ij from others. others may be NULL. */
P2P_API void p2p_duals_blend(p2p_context *m, p2p_duals *duals, double a, const p2p_duals *others, double b);
/**
 * Guess the d_ij that a node lacks after a restart without checkpoint, so that d_i = a g. At all other nodes, do
 * nothing. Call this in each round with the value that d_i has at a fixed point. The restart then disturbs less.
 */
P2P_API void p2p_duals_guess(p2p_context *m, p2p_duals *duals, double a, p2p_view g);

/* ---- for all functions of a stage */

/** x = prox_{step r}(x), with r the regulariser of the problem or of option prox. For a set: its nearest point. */
P2P_API p2p_status p2p_prox(p2p_context *m, double step, p2p_vec x);

/**
 * Return 1 with probability p. word: index of the random number, among those of `node` in this round. If node is
 * P2P_NODE_SHARED, all nodes get the same result.
 */
P2P_API int p2p_coin(const p2p_context *m, uint32_t node, unsigned word, double p);
/** Show a warning to the user, once. */
P2P_API void p2p_warn(p2p_context *m, const char *format, ...) P2P_PRINTF(2, 3);

/* ---- registration */

/**
 * Register a method of the program, before any node is created. The table is copied. Its texts, options and
 * stages must stay valid.
 *
 * @return P2P_OK; P2P_EINVAL: a required member is missing, or the name is taken; P2P_ENOSPC: 32 are registered.
 */
P2P_API p2p_status p2p_method_register(const p2p_method *table);

#ifdef __cplusplus
}
#endif
#endif
