/*
 * The components of a node (core/node/common/node_state.h). Only the files of this folder connect them. Each of
 * these files calls only files further down in this list:
 *
 *     machine_setup.c          makes and destroys the components
 *     packet_dispatch.c          checks each received packet by the rules of its kind
 *     message_handlers.c     has these rules, and passes each message to its component
 *     seat_changes.c           applies the cards that fill and empty seats
 *     ticks.c             retries and timeouts
 *     wait_log.c             measures the waits, and logs long ones
 *     round_ticks.c       heartbeats and timeouts during the rounds
 *     startup.c          from the handshakes to the first round
 *     noise_test.c        finds out whether the gradients of a program are random
 *     initial_model.c       the model at which the node starts
 *     engine_setup.c      makes the engine
 *     first_round.c           gives each edge its state for the first round
 *     rounds.c            does the tasks of the engine
 *     delivery.c          passes the received vectors to the engine
 *     service_hooks.c            what a service adds to a round
 *     pacing.c            how long a round lasts
 *     final_average.c           the hops of the last check
 *     self_isolation.c       one end of a broken edge pauses, if the method needs that edge
 *     rejoin.c         restores edges, and makes the models equal again
 *     edge_events.c           drops edges, and updates the weight of the nodes in reach
 *     shutdown.c            ends the run
 *     linger.c            stays after the end, for neighbours that may return
 *     recording.c         collects reports, health and checkpoints
 *     site_coverage.c         lists the sites that the result lacks
 *     node_verdict.c      prepares the planned end of the run, and judges its result
 *     certification.c           the posts at the end of a robust run
 *     service.c           the state of a service, and its good models
 *     bottleneck.c            finds the site that holds up the rounds
 *     app_requests.c          means and kept data
 */
#ifndef P2PI_COMPONENTS_H
#define P2PI_COMPONENTS_H

#include "core/attack/byzantine.h"
#include "core/attack/hostile_link.h"
#include "core/node/agreement/common_state.h"
#include "core/node/agreement/means.h"
#include "core/node/agreement/model_transfer.h"
#include "core/node/agreement/roster.h"
#include "core/node/agreement/start_values.h"
#include "core/node/agreement/termination.h"
#include "core/node/agreement/tree_reduce.h"
#include "core/node/byzantine/final_stats.h"
#include "core/node/byzantine/model_sync.h"
#include "core/node/byzantine/plateau.h"
#include "core/node/byzantine/shortage.h"
#include "core/node/byzantine/stalls.h"
#include "core/node/checks/optimality.h"
#include "core/node/checks/stopping/drift.h"
#include "core/node/common/inbox.h"
#include "core/node/common/quorum.h"
#include "core/node/membership/card_exchange.h"
#include "core/node/membership/failure_detector.h"
#include "core/node/membership/handshake.h"
#include "core/node/membership/link_state.h"
#include "core/node/membership/members.h"
#include "core/node/membership/notices.h"
#include "core/node/membership/quarantine.h"
#include "core/node/membership/readmission.h"
#include "core/node/membership/reconnect.h"
#include "core/node/membership/round_count.h"
#include "core/node/membership/round_skip.h"
#include "core/node/protocol/machine.h"
#include "core/node/provider/provider.h"
#include "core/node/provider/robust_precond.h"
#include "core/node/state/checkpoints.h"
#include "core/node/state/health_record.h"
#include "core/node/state/state_file.h"
#include "core/node/state/straggler.h"
#include "core/node/state/wait_clock.h"
#include "core/node/state/work_clock.h"
#include "core/search/estimator.h"
#include "core/swarm/run_plan.h"

#include <math.h>

typedef enum {
    P2PI_BETWEEN,   /* two rounds */
    P2PI_RESTORING, /* the round waits for the states of neighbours that rejoin */
    P2PI_COMPUTING, /* the engine works, or waits for a gradient */
    P2PI_LISTENING  /* the hop waits for vectors */
} p2pi_activity;

/** Counts that continue after a checkpoint. */
typedef struct {
    uint64_t bytes_out, bytes_in;
} p2pi_traffic;

/** A wait that is logged if it becomes long. */
typedef struct {
    double since;
    double log_after; /* length in seconds at which it is logged next; 0: the node does not wait */
    uint32_t round;
} p2pi_wait;

enum { P2PI_WAITS = 6 }; /* rows of the table in wait_log.c */

/** The link of a site that pools its columns is opened before the dimension is known. It starts with these limits. */
enum { P2PI_OPEN_LONGEST = 256 << 20, P2PI_OPEN_BURST = 1024 };
/** Least heartbeats of a waiting node in a round-timeout (p2pi_must_show_life). */
enum { P2PI_SIGNS_OF_LIFE = 3 };

/* The comment of each group names the file that writes it. */
struct p2pi_machine {
    p2pi_node_state node;
    p2pi_machine_setup setup;
    p2pi_arena *arena; /* node.arena of the first session. It also has the members that outlast a session */
    p2pi_provider *provider;
    p2pi_outbox *outbox;
    p2pi_wait_chain *wait_chain;
    p2pi_handshake *handshake;
    p2pi_shortage shortage;
    p2pi_card_exchange *cards; /* NULL: the swarm has no seats */
    p2pi_health_record *health_record;
    p2pi_gauges *gauges; /* of the health record; NULL: there is none */
    p2pi_model_transfer *model_transfer;
    p2pi_description
        *values; /* node.values. engine_setup.c sets its method, node_verdict.c its rounds, pacing.c its timeout */
    bool has_new_cards; /* seat_changes.c: the link lacks them */
    struct {            /* machine_setup.c */
        size_t threads;
        uint64_t run_id;           /* identifies the settings in checkpoints */
        p2p_filter filter;         /* of the program or of the role; size 0: none */
        p2pi_role *role;           /* NULL: the run is no test with Byzantine nodes */
        const p2pi_attack *attack; /* NULL: this node is honest */
        p2pi_hostile_link hostile;
    } given;
    struct {                 /* ticks.c */
        double started, due; /* times of the start of the node, and of its next tick */
        double heartbeat_at; /* time at which HEARTBEAT and RESTORE were last due */
        double alive_at;     /* time of the last heartbeats to the neighbours that take part */
        uint32_t forwards;   /* further heartbeats that a new cause may bring before the next tick */
    } clock;
    struct { /* service.c */
        p2pi_service_state state;
        char *path;             /* of its file; NULL: none */
        const char *why_unused; /* NULL unless the node has found a file that it cannot use */
        uint64_t failures;      /* consecutive failures to write it */
        double published_after; /* seconds from the start to the last good model; NaN: there is none */
        p2p_verdict verdict;    /* the last one in the log */
        p2p_vec start;          /* x_0 of an own loop, whose points overwrite the original */
        uint64_t unsolved_hops; /* since a check has last met the tolerance */
        uint64_t stuck_after;   /* their number when the service was last stuck */
        bool allows_minority;   /* a good model may lack half of the members or more (`allow_missing`) */
    } service;
    double restart_at; /* shutdown.c: time of the last or the next restart of a service; 0: none */

    /* The other members belong to one session. A service that starts again clears them. */
    p2pi_inbox *inbox;
    p2pi_readmission *readmission;
    p2pi_failure_detector *failure_detector;
    p2pi_reconnect *reconnect;
    p2pi_quarantine *quarantine;
    p2pi_stalls *stalls; /* NULL: the aggregator is the mean */
    p2pi_members *members;
    p2pi_link_state *link_state;
    p2pi_notices *notices;
    p2pi_roster *roster; /* NULL unless the nodes agree on those that begin */
    p2pi_start_values *start_values;
    p2pi_round_skip *round_skip;
    p2pi_termination termination;
    p2pi_checkpoints *checkpoints;
    p2pi_checkpoints *exports; /* NULL until the program saves the state */
    p2pi_wait_clock *wait_clock;
    p2pi_straggler *straggler;
    p2pi_optimality *optimality;         /* NULL: the run has no checks */
    p2pi_optimality *last_check;         /* NULL: each node keeps its own model */
    p2pi_plateau *plateau;               /* NULL unless a robust run ends on a plateau */
    p2pi_final_stats *final_stats;       /* NULL unless a robust run can prove something */
    p2pi_drift *drift;                   /* NULL unless the run may end on its way without a check */
    p2pi_robust_precond *robust_precond; /* NULL until a robust run looks for them */
    p2pi_common_state *common_state;
    p2pi_model_sync *model_sync; /* NULL unless every node is a root with a robust aggregator */
    p2pi_means *means;           /* NULL until the first mean */
    p2pi_engine *engine;         /* NULL until the swarm has agreed on the constants */

    p2pi_run_plan plan;           /* node_verdict.c makes it when the engine exists */
    struct {                      /* node_verdict.c */
        size_t awaited, reported; /* layers of the gradient that a check has asked for; those that are final */
        double start_value;       /* with a robust aggregator: f_i(x_0), or NaN */
        uint32_t start_digest;    /* of x_0; 0: none */
        bool may_ask_at_end;      /* the own loop answers the questions of the last check */
        p2p_likeness no_better;   /* as in p2p_verdict */
        bool is_decided;          /* the votes on a plateau have set the limit */
    } verdict;
    struct {                /* certification.c */
        p2p_proof obstacle; /* the reason why the run can prove nothing; P2P_PROOF_NONE: there is none */
        p2pi_site_stats_shape shape;
        p2p_vec start; /* x_0 */
        double loss;   /* the answer of an own loop; -INFINITY: it has given none */
    } certification;
    struct { /* wait_log.c */
        p2pi_wait of[P2PI_WAITS], address;
        p2pi_wait any;      /* the wait that gets the advice */
        double advise_at;   /* earliest time of the next such line */
        bool has_reported;  /* its slowest neighbour */
        double pace_at;     /* time at which the log names the site that sets the pace; 0: no time is set */
        size_t blamed;      /* the site that it will name, or P2PI_NOBODY */
        uint32_t blamed_in; /* the round since which the reports blame it */
    } waits;
    struct {                     /* estimation.c */
        int has_done_dry_run;    /* trial engines have set `wanted` */
        int has_begun;           /* the estimate has begun, or is not needed */
        unsigned wanted;         /* the constants that need an estimate */
        p2pi_estimator *running; /* NULL unless it waits for gradients of the program */
        size_t awaited;          /* layers of the gradient */
        double smoothness, convexity;
    } estimate;
    struct { /* noise_test.c */
        bool has_begun;
        bool is_found;    /* at this node. startup.c replaces it by the result of the swarm */
        uint8_t *vectors; /* NULL unless the test runs */
        uint32_t taken;   /* gradients */
    } noise;
    uint64_t reported_check; /* recording.c: the last check of a service that the program has got */
    size_t join_from;        /* startup.c: neighbour whose running swarm this node will join, or P2PI_NOBODY */
    uint32_t absent_from;    /* startup.c: round from which that neighbour has missed this node */
    bool is_from_state;      /* startup.c: the node has joined from the state of its service */
    bool has_lost_state;     /* startup.c: the others resume, and this node has no checkpoint */
    int missed_start;        /* startup.c: the swarm has begun its rounds without this node */
    struct {                 /* rounds.c */
        p2pi_activity activity;
        size_t hops;        /* closed in this round */
        size_t expected;    /* messages of each neighbour in the last hop that began to listen */
        double began;       /* time of the first step; NaN: none yet */
        uint32_t rounds;    /* completed since then */
        double waits_since; /* time at which the node has begun to wait for its neighbours */
        double rests_until; /* the next hop is not closed before this time */
        p2p_view point;     /* of the gradient that the driver computes; no data: none */
        uint32_t draw;      /* names the minibatch of that gradient */
        int needs_root;     /* the node is a worker, and has once lost its root */
    } run;
    struct {                      /* pacing.c */
        uint32_t repair_began_in; /* round in which the open call of a check has begun */
        double slow_since;        /* time since which that call slows the rounds down */
        double round_ended_at;    /* time of the last round */
        double usual_round;       /* seconds; 0: unknown */
    } pace;
    struct {             /* linger.c */
        uint32_t sent;   /* beats after the bye */
        uint32_t *beats; /* by neighbour: those that have arrived */
    } linger;
    struct { /* final_average.c */
        size_t hops;
        bool is_over; /* the last check gets no further hop */
    } final_average;
    p2pi_round_count round_count; /* site_coverage.c. A welcome or a checkpoint has the rounds before a restart */
    struct {                      /* site_coverage.c: the age of the own model */
        uint32_t computed_in;     /* the round after the last one that this process has computed */
        uint32_t recovery;        /* rounds to compute until the model has caught up after a long gap */
    } age;
    struct {             /* site_coverage.c */
        uint32_t *ranks; /* with space for all nodes */
        size_t count;
    } missing;
    p2pi_work_clock work;    /* rounds.c, pacing.c */
    p2pi_absences complete;  /* rounds.c: the absences when all nodes were last in reach */
    int edges_changed;       /* edge_events.c, rejoin.c: an edge has changed since the models were made equal */
    uint32_t unequal_rounds; /* rejoin.c: consecutive rounds in which the models may have differed */
    struct {                 /* self_isolation.c */
        unsigned was_alone;  /* the node has had no neighbour at some time since it last had all its edges */
        unsigned doublings;  /* of its tolerated rounds: one for each return that has ended in sitting out again */
        size_t missing;      /* the neighbour for which it waits */
    } self_isolation;
    struct { /* recording.c */
        uint32_t round;
        p2pi_traffic traffic;
        p2pi_counts counts;
    } resumed;
    struct {                      /* shutdown.c */
        double requested_at;      /* time of the request to stop; NaN: none */
        int leaves;               /* the node was asked to end alone, while the others continue */
        p2pi_finality finality;   /* if it leaves */
        int serves;               /* the node is the centre of a star, and stays only for its neighbours */
        uint32_t trained;         /* rounds, with the one in which the program has finished; 0: it goes on */
        p2p_end reason;           /* P2P_END_NONE until the node ends */
        const uint32_t *finisher; /* rank of a neighbour that has completed the run; NULL: none */
        p2p_status status;
        char *message;
        bool must_report; /* the node stays for the posts (certification.h) */
        bool restarts;    /* only the session has ended */
    } end;
};

/**
 * Returns true if a program drives the node with its own loop. Such a node computes no gradient itself, has slow rounds,
 * and leaves when its data end.
 */
static inline bool
p2pi_has_app_loop(const p2pi_machine *self)
{
    return self->setup.gradient.data != NULL;
}

/** Returns true for a run with noisy gradients that suspends its rounds for an absent site (p2pi_suspension_holds). */
static inline bool
p2pi_waits_for_sites(const p2pi_machine *self)
{
    const unsigned never_waits =
        P2PI_RUN_ROBUST | P2PI_RUN_BYZANTINE | P2PI_RUN_APP_LOOP | P2PI_RUN_SERVICE | P2PI_RUN_AVERAGE;

    return (self->plan.facts & P2PI_RUN_NOISY) && !(self->plan.facts & never_waits) && !self->plan.has_checks;
}

/** Returns true if a request to stop ends the run before its last round. */
static inline bool
p2pi_is_stopping(const p2pi_machine *self)
{
    return !isnan(self->end.requested_at) || self->termination.stop < self->node.values->rounds;
}

/** Returns the iterate, in the variables of a robust run if it has some. */
static inline p2p_view
p2pi_robust_model(const p2pi_machine *self)
{
    if (p2pi_robust_precond_get(self->robust_precond) != NULL)
        return p2p_view_of(p2pi_engine_root_model(self->engine));
    return p2pi_engine_iterate(self->engine);
}

/** Returns true if the round waits for the shared state or the common state of this neighbour. */
static inline bool
p2pi_awaits_state(const p2pi_machine *self, size_t i)
{
    return self->node.edges[i].state == P2PI_AWAITED || p2pi_common_state_giver(self->common_state) == i;
}

/** Returns true if the round waits for a neighbour. */
static inline bool
p2pi_round_waits(const p2pi_machine *self)
{
    return self->run.activity == P2PI_RESTORING ||
           (self->run.activity == P2PI_LISTENING && p2pi_inbox_waits(self->inbox, P2PI_NOBODY));
}

/**
 * Returns true if the heartbeats of a waiting node cannot wait for the next tick. A few in a timeout are enough. More
 * can fill a slow line, so that the node waits still longer.
 */
static inline bool
p2pi_must_show_life(const p2pi_machine *self)
{
    return self->clock.due - self->clock.alive_at > self->node.values->round_timeout / P2PI_SIGNS_OF_LIFE;
}

/** Returns true if neighbour i is absent, and its grace has not ended. */
static inline bool
p2pi_may_return(const p2pi_machine *self, size_t i)
{
    return !p2pi_takes_part(&self->node, i) && p2pi_link_state_grace(self->link_state, i) > 0;
}

static inline p2pi_presence *
p2pi_sites_of(const p2pi_machine *self)
{
    return p2pi_link_state_sites(self->link_state);
}

/** Returns the facts of the plan that the config of the node adds. */
static inline unsigned
p2pi_config_facts(const p2pi_machine *self)
{
    return (self->given.filter.size > 0 ? P2PI_RUN_FILTER : 0u) | (self->given.role != NULL ? P2PI_RUN_ATTACKED : 0u);
}

#endif
