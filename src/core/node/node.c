/*
 * Creates and destroys the public p2p_node, which combines a machine, its driver and its link. Endpoints and keys are
 * validated first, because a mistake would otherwise show up only as a timeout. If creation fails for a local reason,
 * the node tells its neighbours (failed_start.h).
 *
 * The *machine* is the protocol state machine, the *driver* its event loop (drive.h), and the *link* its transport.
 * An *excuse* is the cause of failure that a withdrawal reports. config.loop describes an application-driven loop.
 */
#include "core/base/fail.h"
#include "core/base/host.h"
#include "core/node/failed_start.h"
#include "core/node/run_count.h"
#include "core/node/stepping.h"
#include "core/swarm/node_config.h"
#include "core/swarm/seats.h"
#include "core/transport/endpoint.h"
#include "core/transport/zmq/zmq_link.h"

#include <math.h>
#include <p2popt/internal/node_details.h>
#include <p2popt/internal/swarm_details.h>
#include <p2popt/internal/topology_details.h>
#include <pthread.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/*
 * Fail if the security setting forbids this endpoint. With security none, the node neither listens to other machines
 * nor connects to them.
 */
static p2p_status
check_local(const p2p_swarm *swarm, size_t rank, const char *endpoint)
{
    if (swarm->values.security != P2PI_SECURITY_NONE || p2p_endpoint_is_local(endpoint))
        return P2P_OK;
    return p2p_fail(P2P_EINVAL,
                    "node %zu: %s is open to other machines, but security is none; set security to curve, or to "
                    "insecure to accept the risk",
                    rank, endpoint);
}

/* Check that the key pair is the one configured for this rank, since the neighbours would refuse any other. */
static p2p_status
check_keys(const p2p_node_config *config)
{
    const char *key = p2p_swarm_public_key(config->swarm, config->rank);
    const p2p_status st = p2pi_swarm_check_key_pair(config->swarm, config->identity != NULL);

    if (st != P2P_OK)
        return p2pi_fail_context(st, "node %zu", config->rank);
    if (config->identity == NULL)
        return P2P_OK;
    if (key == NULL)
        return p2p_fail(P2P_EINVAL, "node %zu: the swarm configuration has no key for it", config->rank);
    if (strncmp(key, config->identity->public_key, sizeof config->identity->public_key) != 0)
        return p2p_fail(P2P_EREFUSED,
                        "node %zu: the key pair has the public key %.40s, but the swarm configuration has %s",
                        config->rank, config->identity->public_key, key);
    return P2P_OK;
}

/*
 * Validate the endpoints and keys for a node's link. A vacant seat (dynamic membership) needs no endpoint. An
 * outbound endpoint marks a node that accepts no connections.
 */
p2p_status
p2pi_node_check_link(const p2p_node_config *config)
{
    p2p_neighbourhood near = p2p_topology_at(config->swarm->layout->topology, config->rank);
    const char *own = p2p_swarm_endpoint(config->swarm, config->rank);
    const char *listen = config->listen ? config->listen : own;

    for (size_t i = 0; i < near.degree; i++)
        if (p2p_swarm_endpoint(config->swarm, near.peers[i]) == NULL &&
            !p2pi_seats_is_empty(config->swarm, near.peers[i]))
            return p2p_fail(P2P_EINVAL, "node %u has no endpoint", near.peers[i]);
    if (listen == NULL)
        return p2p_fail(P2P_EINVAL, "node %zu has no endpoint", config->rank);
    if (!p2pi_endpoint_is(listen) && !p2pi_endpoint_is_outbound(listen))
        return p2p_fail(P2P_EINVAL, "node %zu: `listen` \"%.80s\": expected " P2PI_ENDPOINT_FORM, config->rank,
                        listen);
    P2P_TRY(check_local(config->swarm, config->rank, listen));
    for (size_t i = 0; i < near.degree; i++)
        P2P_TRY(check_local(config->swarm, near.peers[i], p2p_swarm_endpoint(config->swarm, near.peers[i])));
    return check_keys(config);
}

/*
 * Returns true if the other nodes can learn of this error only through a withdrawal. Unless sites have their own data
 * files, invalid settings come from the shared configuration, and every node detects them itself.
 */
static bool
is_local_failure(const p2p_swarm *swarm, p2p_status status)
{
    return (swarm->values.shard.traits & P2P_SPEC_OWN_TABLES) || (status != P2P_EINVAL && status != P2P_ENOTSUP);
}

/*
 * Tell the neighbours that this node cannot start, provided that they cannot detect the error themselves and the
 * configuration is valid enough to reach them. The original status and error message are preserved.
 */
static p2p_status
withdraw(const p2p_node_config *config, const p2p_node_details *details, p2p_status status, p2pi_excuse excuse)
{
    char error[1024];

    snprintf(error, sizeof error, "%s", p2p_last_error());
    if (excuse.cause == P2PI_NO_CAUSE)
        excuse.cause = p2pi_cause_of(status);
    const bool is_member = p2pi_swarm_layout(config->swarm) == P2P_OK && config->rank < p2p_swarm_size(config->swarm);
    if (is_member && is_local_failure(config->swarm, status) && p2pi_node_check_link(config) == P2P_OK)
        p2pi_failed_start_announce(config, p2pi_details_of(details).on_withdraw, excuse, error);
    return p2p_fail(status, "%s", error);
}

/*
 * Apply the site policy, which checks the operator's consent and opens the log of sent data, and then open the
 * sockets. A policy failure is announced to the neighbours.
 */
static p2p_status
open_link(p2p_node *self, const p2p_node_config *config, const p2p_node_details *details)
{
    p2p_status st;
    p2pi_cause cause;

    P2P_TRY(p2pi_node_check_link(config));
    st = p2pi_machine_apply_policy(self->driver.machine, config, &cause);
    if (st != P2P_OK)
        return withdraw(config, details, st, (p2pi_excuse){ .cause = cause });
    st = p2pi_drive_open(&self->driver, config, NULL);
    if (st == P2P_OK)
        return P2P_OK;
    return p2pi_fail_context(st, "node %zu", config->rank);
}

/*
 * Create the machine, and do a dry run to find the message sizes for the link. An application-driven loop gets a
 * placeholder problem (app_loop.h). `has_sockets` is 0 on a simulated network. `session` distinguishes this start
 * from earlier ones, and `separate` makes a step return after each round. On a real network, other nodes may have
 * other owners (`is_site`), and a hello may overtake the previous session's messages (`overtakes`).
 */
static p2p_status
make_machine(p2p_node *self, p2p_node_config config, const p2p_node_details *details, bool has_sockets,
             p2pi_excuse *excuse)
{
    p2pi_machine_setup setup = { .session = 1 + randombytes_uniform(UINT32_MAX),
                                 .finished_runs = self->finished_runs,
                                 .separate = true,
                                 .is_site = has_sockets,
                                 .excuse = has_sockets ? excuse : NULL,
                                 .overtakes = has_sockets,
                                 .details = p2pi_details_of(details) };

    if (config.loop != NULL && config.problem != NULL)
        return p2p_fail(P2P_EINVAL, "node: config.loop and config.problem are both set: expected one of them");
    if (config.loop != NULL) {
        P2P_TRY(p2pi_app_loop_init(&self->own, config.loop));
        config.problem = self->own.problem;
        setup.start = self->own.point;
        setup.common_app_state = self->own.common_app_state;
        setup.gradient = self->own.g;
    }
    P2P_TRY(p2pi_machine_new(&self->driver.machine, &config, setup));
    self->driver.point = self->own.point;
    self->snapshot.x = p2pi_machine_solution(self->driver.machine);
    return p2pi_machine_dry_run(self->driver.machine, &self->driver.limits);
}

/*
 * Create the machine and connect it to the simulated `network` or, if that is NULL, to the real one. Only a real node
 * announces a failure to its neighbours.
 */
static p2p_status
set_up(p2p_node *self, const p2p_node_config *config, const p2p_node_details *details, p2pi_sim *network,
       uint32_t *finished_runs)
{
    p2pi_excuse excuse = { .cause = P2PI_NO_CAUSE };
    p2p_status st;

    *self = (p2p_node){ .swarm = config->swarm,
                        .rank = config->rank,
                        .finished_runs = finished_runs,
                        .news.fd = -1,
                        .snapshot.lock = PTHREAD_MUTEX_INITIALIZER,
                        .driver = { .stop = &self->stop, .leave = &self->leave } };
    st = p2pi_node_lock_new(&self->node_lock);
    if (st == P2P_OK)
        st = make_machine(self, *config, details, network == NULL, &excuse);
    if (st == P2P_OK)
        st = p2pi_machine_health_record(self->driver.machine);
    if (st != P2P_OK)
        return network == NULL ? withdraw(config, details, st, excuse) : st;
    if (network != NULL)
        return p2pi_drive_join(&self->driver, config, network);
    P2P_TRY(open_link(self, config, details));
    return config->background ? p2pi_stepping_background(self) : P2P_OK;
}

p2p_status
p2pi_node_new(p2p_node **out, const p2p_node_config *config, const p2p_node_details *details, p2pi_sim *network,
              uint32_t *finished_runs)
{
    p2p_node *self = malloc(sizeof *self);
    p2p_status st;

    if (self == NULL)
        return p2pi_fail_memory("node", sizeof *self);
    st = set_up(self, config, details, network, finished_runs);
    if (st != P2P_OK)
        p2p_node_destroy(&self);
    *out = self;
    return st;
}

p2p_status
p2p_node_new(p2p_node **out, const p2p_node_config *config)
{
    return out != NULL ? p2p_node_new_detailed(out, config, NULL) : p2pi_fail_null(__func__);
}

p2p_status
p2p_node_new_detailed(p2p_node **out, const p2p_node_config *given, const p2p_node_details *details)
{
    P2PI_NO_CANCEL;
    p2p_node_config config;

    if (out == NULL)
        return p2pi_fail_null(__func__);
    *out = NULL;
    P2P_TRY(p2pi_config_take(&config, given));
    return p2pi_node_new(out, &config, details, NULL, p2pi_run_count(config.swarm, config.rank));
}

void
p2p_node_withdraw(const p2p_node_config *given, const p2p_node_details *details, p2p_status status)
{
    P2PI_NO_CANCEL;
    p2p_node_config config;

    if (p2pi_config_take(&config, given) == P2P_OK)
        withdraw(&config, details, status, (p2pi_excuse){ .cause = P2PI_NO_CAUSE });
}

p2p_status
p2p_node_new_from_files(p2p_node **out, const char *swarm_file, const char *key_file, p2p_vec x)
{
    P2PI_NO_CANCEL;
    const p2p_loop_config own = { .size = sizeof own, .x = x };
    p2p_identity identity;
    p2p_node_config config = { .size = sizeof config, .identity = &identity, .loop = &own, .background = 1 };
    p2p_status st;

    if (out == NULL)
        return p2pi_fail_null(__func__);
    *out = NULL;
    st = p2p_swarm_read(&config.swarm, swarm_file);
    if (st == P2P_OK)
        st = p2p_identity_read(&identity, key_file);
    if (st == P2P_OK)
        /* The 1 says that a key pair is given, so this fails unless security is curve. */
        st = p2pi_swarm_check_key_pair(config.swarm, 1);
    if (st == P2P_OK)
        st = p2p_swarm_rank_of(config.swarm, identity.public_key, &config.rank);
    if (st == P2P_OK)
        st = p2p_node_new(out, &config);
    if (st == P2P_OK)
        (*out)->own_swarm = config.swarm;
    else
        p2p_swarm_destroy(&config.swarm);
    p2p_identity_clear(&identity);
    return st;
}

/* A call from one of the node's own callbacks, recognisable by the held lock, is ignored. */
void
p2p_node_destroy(p2p_node **node)
{
    P2PI_NO_CANCEL;
    p2p_node *self = node != NULL ? *node : NULL;

    if (self == NULL || (self->node_lock != NULL && p2pi_node_lock_is_held(self->node_lock)))
        return;
    p2pi_node_lock_destroy(&self->node_lock);
    /* Leave if still attached to a real or simulated network. Only a new process may then rejoin this run. */
    if (self->driver.link != NULL || self->listed != NULL)
        p2pi_drive_abandon(&self->driver, P2PI_FINAL_IN_PROCESS);
    if (self->listed != NULL) {
        p2pi_sim_detach(self->driver.simulated.network, self->driver.simulated.rank);
        *self->listed = NULL;
    }
    p2pi_drive_drain(&self->driver, INFINITY);
    p2pi_machine_destroy(&self->driver.machine);
    p2pi_zmq_close(&self->driver.link);
    p2pi_app_loop_clear(&self->own);
    p2p_swarm_destroy(&self->own_swarm);
    p2pi_os_event_close(&self->news);
    free(self->snapshot.copy);
    free(self);
    *node = NULL;
}
