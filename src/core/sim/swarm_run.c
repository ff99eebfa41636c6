/* A whole swarm in one process: simulated, or with one thread for each node. */
#include <p2popt/internal/topology_details.h>
#include <p2popt/node.h>

#include "core/attack/byzantine.h"
#include "core/base/fail.h"
#include "core/base/host.h"
#include "core/base/idle_options.h"
#include "core/base/sized.h"
#include "core/base/spec.h"
#include "core/node/drive.h"
#include "core/sim/sim_run.h"
#include "core/swarm/configuration.h"
#include "core/swarm/node_config.h"
#include "core/transport/zmq/zmq_link.h"
#include "core/transport/zmq/zmq_socket.h"

#include <math.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

enum { SPARE_SOCKETS = 16 }; /* in addition to one per node and two per edge */

/* ---- simulated */

/*
 * As with a real node, pthread_cancel must not take effect in a callback, where it would abandon a half-finished
 * step.
 */
static bool
step_uncancelled(p2pi_sim_run *run)
{
    P2PI_NO_CANCEL;

    return p2pi_sim_run_step(run);
}

static p2p_status
run_sim(const p2p_node_config *config, const p2p_node_details *details, const p2p_sim_links *links,
        p2pi_problem_of *problem_of, volatile int *stop)
{
    P2PI_FLUSHED;
    __attribute__((cleanup(p2pi_sim_run_destroy))) p2pi_sim_run *run = NULL;
    P2P_TRY(p2pi_sim_run_new_detailed(&run, config, details, links, problem_of, stop));
    while (step_uncancelled(run))
        pthread_testcancel();
    const p2pi_sim *network = p2pi_sim_run_network(run);
    double *seconds = details->virtual_seconds;

    if (seconds != NULL)
        *seconds = p2pi_sim_now(network) + p2pi_sim_connection_seconds(network);
    return p2pi_sim_run_status(run);
}

/* ---- threads. A `hand` is one node with its thread, and the `crew` is the state that they share */

typedef struct {
    p2p_problem *problem;
    p2pi_driver driver;
    pthread_t thread;
    bool running;
} hand;

typedef struct {
    const p2p_node_config *config;
    const p2p_node_details *details;
    volatile int *stop;
    volatile int leave;
    void *context;
    p2pi_board *board; /* NULL: no attack needs one */
    size_t count;
    hand *hands;
    pthread_mutex_t lock; /* one callback at a time */
} crew;

static void
on_report(void *user, const p2p_report *report, const p2p_report_details *details)
{
    crew *c = user;

    pthread_mutex_lock(&c->lock);
    if (c->details->on_report != NULL)
        c->details->on_report(c->config->user, report, details);
    else
        c->config->on_report(c->config->user, report);
    pthread_mutex_unlock(&c->lock);
}

static void
on_log(void *user, p2p_log_level level, size_t rank, const char *line)
{
    crew *c = user;

    pthread_mutex_lock(&c->lock);
    c->config->on_log(c->config->user, level, rank, line);
    pthread_mutex_unlock(&c->lock);
}

static void
on_health(void *user, const p2p_health *health, const p2p_statistics *statistics, const p2p_neighbour *neighbours)
{
    crew *c = user;

    pthread_mutex_lock(&c->lock);
    c->config->on_health(c->config->user, health, statistics, neighbours);
    pthread_mutex_unlock(&c->lock);
}

/*
 * Create the problem, state machine and driver for one node's thread. All nodes use the link limits found for rank 0.
 */
static p2p_status
make_hand(crew *c, size_t rank, p2pi_problem_of *problem_of)
{
    P2PI_NO_CANCEL;
    hand *h = &c->hands[rank];
    p2p_node_config config = *c->config;
    p2pi_machine_setup setup = {
        .session = 1, .board = c->board, .is_in_process = true, .has_no_restarts = true, .details = *c->details
    };

    h->driver = (p2pi_driver){ .limits = c->hands[0].driver.limits, .stop = c->stop, .leave = &c->leave };
    config.rank = rank;
    setup.details.on_report = c->config->on_report || c->details->on_report ? on_report : NULL;
    config.on_log = c->config->on_log ? on_log : NULL;
    config.on_health = c->config->on_health ? on_health : NULL;
    config.user = c;
    if (problem_of != NULL && h->problem == NULL)
        P2P_TRY(p2pi_problem_from(problem_of, c->config->user, rank, &h->problem));
    config.problem = h->problem;
    P2P_TRY(p2pi_machine_new(&h->driver.machine, &config, setup));
    if (config.on_health != NULL)
        P2P_TRY(p2pi_machine_health_record(h->driver.machine));
    if (rank == 0)
        P2P_TRY(p2pi_machine_dry_run(h->driver.machine, &h->driver.limits));
    return p2pi_drive_open(&h->driver, &config, c->context);
}

/* The thread of one node. */
static void *
work(void *argument)
{
    hand *h = argument;
    P2PI_FLUSHED;

    p2pi_drive(&h->driver);
    p2pi_zmq_close(&h->driver.link);
    return NULL;
}

static void
join_hands(crew *c)
{
    for (size_t i = 0; i < c->count && c->hands != NULL; i++) {
        if (c->hands[i].running)
            pthread_join(c->hands[i].thread, NULL);
        c->hands[i].running = false;
    }
}

/* Stop and free all nodes. They may still be running if the calling thread has been cancelled. */
static void
clear_crew(crew *c)
{
    P2PI_NO_CANCEL;

    __atomic_store_n(&c->leave, 1, __ATOMIC_RELAXED);
    join_hands(c);
    for (size_t i = 0; i < c->count && c->hands != NULL; i++) {
        p2pi_machine_destroy(&c->hands[i].driver.machine);
        p2pi_zmq_close(&c->hands[i].driver.link);
        p2p_problem_destroy(&c->hands[i].problem);
    }
    /* After a failed start, ZeroMQ binds the missing endpoints itself. It would wait for ever if that call failed. */
    P2PI_NO_SIGNALS;
    p2pi_zmq_context_end(c->context);
    p2pi_board_destroy(&c->board);
    free(c->hands);
    pthread_mutex_destroy(&c->lock);
}

static p2p_status
run_hands(crew *c)
{
    p2p_status st = P2P_OK;

    for (size_t i = 0; i < c->count && st == P2P_OK; i++) {
        int error = pthread_create(&c->hands[i].thread, NULL, work, &c->hands[i]);

        c->hands[i].running = error == 0;
        if (error != 0) {
            st = p2p_fail(P2P_EIO, "a thread for node %zu cannot be started: %s", i, strerror(error));
            *c->stop = 1;
        }
    }
    join_hands(c);
    P2P_TRY(st);
    for (size_t i = 0; i < c->count; i++)
        P2P_TRY(p2pi_honest_status(c->hands[i].driver.machine));
    return P2P_OK;
}

static p2p_status
run_threads(const p2p_node_config *config, const p2p_node_details *details, p2pi_problem_of *problem_of,
            volatile int *stop)
{
    volatile int own_stop = 0;
    __attribute__((cleanup(clear_crew))) crew c = {
        .config = config, .details = details, .stop = stop ? stop : &own_stop, .lock = PTHREAD_MUTEX_INITIALIZER
    };
    __attribute__((cleanup(p2p_problem_destroy))) p2p_problem *first = NULL;
    size_t sockets;

    P2P_TRY(p2pi_layout_in_process(config, problem_of, &first));
    c.count = p2p_topology_size(config->swarm->layout->topology);
    if ((c.hands = calloc(c.count, sizeof *c.hands)) == NULL)
        return p2pi_fail_memory("swarm", c.count * sizeof *c.hands);
    c.hands[0].problem = first;
    first = NULL;
    P2P_TRY(p2pi_board_for(&c.board, details->byzantine, config->swarm->layout->topology));
    sockets = c.count + 2 * p2p_topology_edges(config->swarm->layout->topology) + SPARE_SOCKETS;
    P2P_TRY(p2pi_zmq_context(&c.context, sockets, sockets));
    for (size_t i = 0; i < c.count; i++)
        P2P_TRY(make_hand(&c, i, problem_of));
    return run_hands(&c);
}

/* ---- either */

static p2p_status
parse_transport(const char *text, p2p_spec *spec, p2p_sim_links *links)
{
    p2pi_span name, options;

    P2P_TRY(p2pi_transport_spec(text, spec));
    if (spec->traits & P2P_SPEC_PROCESSES)
        return p2p_fail(P2P_ENOTSUP,
                        "transport \"%s\": connects separate processes; within one process, use sim or inproc",
                        spec->s);
    if (!(spec->traits & P2P_SPEC_SIMULATED))
        return P2P_OK;
    p2pi_spec_split(p2pi_span_of(text), &name, &options);
    P2P_TRY(p2pi_spec_parse("transport", spec->row, options, links));
    return p2pi_idle_options_check("transport", spec->row, links);
}

/* Copy the caller's link parameters, whose struct may have another size, and validate them. */
static p2p_status
take_links(p2p_sim_links *out, const p2p_sim_links *given)
{
    P2P_TRY(p2pi_sized_read("p2p_sim_links", given, P2PI_SIZE_WITH(p2p_sim_links, sick_root), out, sizeof *out));
    const double values[] = { out->latency,       out->bandwidth,   out->compute,     out->loss,
                              (double)out->churn, out->churn_every, out->churn_for,   out->line,
                              out->cpu,           out->slow,        out->slow_link,   out->cut,
                              out->cut_for,       out->cut_every,   out->packet_loss, out->node_loss };
    for (size_t i = 0; i < sizeof values / sizeof *values; i++)
        if (!isfinite(values[i]) || values[i] < 0)
            return p2p_fail(P2P_EINVAL, "p2p_sim_links: a member is %g: expected a finite, non-negative number",
                            values[i]);
    if (fmax(out->packet_loss, out->node_loss) >= 1)
        return p2p_fail(P2P_EINVAL, "p2p_sim_links: a packet loss rate is %g: expected less than 1",
                        fmax(out->packet_loss, out->node_loss));
    return P2P_OK;
}

static p2p_status
refuse_open_swarm(const p2p_swarm *swarm)
{
    if (swarm->values.seats == 0 && !swarm->values.is_continuous)
        return P2P_OK;
    return p2p_fail(P2P_ENOTSUP, "%s: expected nodes that are started one by one, by p2p_node_new",
                    swarm->values.seats > 0 ? "`max-nodes`" : "`rounds` unlimited");
}

/* All nodes get the same config, so these members would have no effect. */
static p2p_status
refuse_members_of_one_node(const p2p_node_config *config, const p2p_node_details *details)
{
    const struct {
        const char *name;
        bool is_set;
    } members[] = {
        { "loop", config->loop != NULL },
        { "background", config->background != 0 },
        { "rank", config->rank != 0 },
        { "identity", config->identity != NULL },
        { "problem", config->problem != NULL },
        { "validation", config->validation != NULL },
        { "listen", config->listen != NULL },
        { "listen_fd", config->listen_fd != 0 },
        { "on_ask", details->on_ask != NULL },
        { "on_round", details->on_round != NULL },
        { "on_model", config->on_model != NULL },
        { "on_withdraw", details->on_withdraw != NULL },
        { "on_failed_fit", details->on_failed_fit != NULL },
        { "data->audit_log", p2pi_table_of(config).audit_log != NULL },
    };

    for (size_t i = 0; i < sizeof members / sizeof *members; i++)
        if (members[i].is_set)
            return p2p_fail(P2P_ENOTSUP, "p2p_swarm_run: config.%s is for one node: leave it 0, or use p2p_node_new",
                            members[i].name);
    return P2P_OK;
}

/* `links` overrides the parameters in `transport`, unless it is NULL. */
static p2p_status
run(const p2p_node_config *given, p2p_node_details details, const char *transport, const p2p_sim_links *links,
    p2pi_problem_of *problem_of, volatile int *stop)
{
    p2p_node_config config;
    p2p_sim_links parsed;
    p2p_spec spec;

    if (transport == NULL)
        return p2pi_fail_null("p2p_swarm_run");
    P2P_TRY(p2pi_config_take(&config, given));
    P2P_TRY(refuse_members_of_one_node(&config, &details));
    P2P_TRY(refuse_open_swarm(config.swarm));
    P2P_TRY(parse_transport(transport, &spec, &parsed));
    if (links != NULL)
        P2P_TRY(take_links(&parsed, links));
    if (spec.traits & P2P_SPEC_SIMULATED)
        return run_sim(&config, &details, &parsed, problem_of, stop);
    return run_threads(&config, &details, problem_of, stop);
}

p2p_status
p2p_swarm_run(const p2p_node_config *config, const char *transport, p2pi_problem_of *problem_of, volatile int *stop)
{
    return run(config, p2pi_details_of(NULL), transport, NULL, problem_of, stop);
}

p2p_status
p2p_swarm_run_detailed(const p2p_node_config *config, const p2p_node_details *details, const char *transport,
                       p2pi_problem_of *problem_of, volatile int *stop)
{
    return run(config, p2pi_details_of(details), transport, NULL, problem_of, stop);
}

p2p_status
p2p_swarm_simulate(const p2p_node_config *config, const p2p_sim_links *links, p2pi_problem_of *problem_of,
                   volatile int *stop)
{
    return run(config, p2pi_details_of(NULL), "sim", links, problem_of, stop);
}
