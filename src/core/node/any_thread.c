/*
 * The public functions that callbacks and other threads may call while a node is running. The machine is not
 * thread-safe, so each of them sets an atomic flag, reads a published copy, or takes the node lock (node_lock.h).
 *
 * The *machine* is the node's protocol state machine (protocol/machine.h). The public headers document each function.
 */
#include "core/base/host.h"
#include "core/node/state/health_record.h"
#include "core/node/stepping.h"
#include "core/swarm/configuration.h"
#include "core/swarm/node_config.h"
#include "core/swarm/seats.h"

#include <math.h>
#include <p2popt/internal/node_details.h>
#include <p2popt/internal/swarm_details.h>
#include <p2popt/unstable/loop_values.h>
#include <string.h>

void
p2p_node_stop(p2p_node *self)
{
    if (self != NULL)
        __atomic_store_n(&self->stop, 1, __ATOMIC_RELAXED);
}

void
p2p_node_leave(p2p_node *self, p2p_leaving how)
{
    if (self != NULL)
        __atomic_fetch_or(&self->leave, how == P2P_LEAVE_TO_REJOIN ? P2PI_SUSPEND : P2PI_LEAVE, __ATOMIC_RELAXED);
}

p2p_status
p2p_node_copy_iterate(p2p_node *self, p2p_vec x, uint32_t *round)
{
    return self != NULL && x.data != NULL ? p2pi_snapshot_read(&self->snapshot, x, round) : p2pi_fail_null(__func__);
}

p2p_status
p2p_node_health(p2p_node *self, p2p_health *out, p2p_statistics *statistics, p2p_neighbour *neighbours,
                size_t capacity)
{
    if (self == NULL || out == NULL || (neighbours == NULL && capacity > 0))
        return p2pi_fail_null(__func__);
    return p2pi_health_record_read(p2pi_machine_health(self->driver.machine), out, statistics, neighbours, capacity);
}

int
p2p_node_misses(p2p_node *self, size_t rank)
{
    return self != NULL && p2pi_health_record_misses(p2pi_machine_health(self->driver.machine), rank);
}

void
p2p_node_survey(p2p_node *self)
{
    if (self != NULL)
        p2pi_health_record_survey(p2pi_machine_health(self->driver.machine));
}

int
p2p_node_sites(p2p_node *self, p2p_site *sites)
{
    return self != NULL && sites != NULL &&
           p2pi_health_record_sites(p2pi_machine_health(self->driver.machine), sites);
}

size_t
p2p_node_pace(p2p_node *self)
{
    return self != NULL ? p2pi_health_record_pace(p2pi_machine_health(self->driver.machine)) : SIZE_MAX;
}

size_t
p2p_node_shares(p2p_node *self, p2p_site_share *shares)
{
    return self != NULL && shares != NULL
               ? p2pi_health_record_shares(p2pi_machine_health(self->driver.machine), shares)
               : 0;
}

/* ---- functions that take the node lock */

/*
 * Validate the configuration passed to p2p_node_update_members, in which only the keys of other nodes may change.
 * With dynamic membership, only its signed peer records take effect, so there is nothing to check here.
 */
static p2p_status
check_successor(const p2p_node *self, p2p_swarm *next)
{
    const p2p_swarm *now = self->swarm;
    const char *own = p2p_swarm_public_key(next, self->rank);

    if (now->values.seats > 0)
        return P2P_OK;
    if (now->values.security != P2PI_SECURITY_CURVE || next->values.security != P2PI_SECURITY_CURVE)
        return p2p_fail(P2P_ENOTSUP,
                        "changing the members requires security curve, because they are identified by their keys");
    P2P_TRY(p2pi_swarm_layout(next));
    if (next->layout->hash != now->layout->hash)
        return p2p_fail(P2P_EINVAL, "the topology differs from the topology of the running swarm");
    for (size_t i = 0; i < now->count; i++) {
        const char *here = p2p_swarm_endpoint(now, i), *there = p2p_swarm_endpoint(next, i);

        if (here != NULL && (there == NULL || strcmp(here, there) != 0))
            return p2p_fail(P2P_EINVAL,
                            "node %zu: its endpoint cannot change from %s to %s while the swarm is running", i, here,
                            there ? there : "none");
    }
    if (own == NULL || strcmp(own, now->members[self->rank].public_key) != 0)
        return p2p_fail(P2P_EINVAL, "node %zu: a node cannot change its own key while it is running", self->rank);
    return P2P_OK;
}

/* Returns false if a seat's keys were edited in the configuration, which would otherwise be silently ignored. */
static bool
has_same_founder(const p2p_swarm *a, const p2p_swarm *b, size_t seat)
{
    static const p2pi_member nobody;
    const p2pi_member *x = seat < a->count ? &a->members[seat] : &nobody;
    const p2pi_member *y = seat < b->count ? &b->members[seat] : &nobody;

    return strcmp(x->public_key, y->public_key) == 0 && strcmp(x->signing_key, y->signing_key) == 0;
}

/*
 * Apply the new peer records and then reject edited keys, in that order so that an edit cannot block a removal.
 * Serial 0 means that a seat has no peer record, so its keys are those of the founder in the configuration.
 */
static p2p_status
admit_to_seats(p2p_node *self, const p2p_swarm *next)
{
    P2P_TRY(p2pi_machine_admit(self->driver.machine, next));
    for (size_t seat = 0; seat < (size_t)self->swarm->values.seats; seat++)
        if (p2pi_seats_serial(next, seat) == 0 && !has_same_founder(self->swarm, next, seat))
            return p2p_fail(P2P_EINVAL,
                            "node %zu: its keys were edited, but a swarm with seats changes only through signed peer "
                            "records: undo the edit, and use `p2p_swarm_remove_member` and a new ticket",
                            seat);
    return P2P_OK;
}

/* With dynamic membership (seats > 0), import the peer records. Otherwise replace the keys. */
p2p_status
p2p_node_update_members(p2p_node *self, p2p_swarm *swarm)
{
    if (self == NULL || swarm == NULL)
        return p2pi_fail_null(__func__);
    P2P_TRY(check_successor(self, swarm));
    P2PI_HOLD_NODE_LOCK(self->node_lock);
    if (self->ended)
        return p2p_fail(P2P_EINVAL, "the run has ended");
    if (self->swarm->values.seats > 0)
        return admit_to_seats(self, swarm);
    P2P_TRY(p2pi_machine_admit(self->driver.machine, swarm));
    return self->driver.link != NULL ? p2pi_drive_admit(self->driver.link, swarm, self->rank) : P2P_OK;
}

p2p_view
p2p_node_solution(const p2p_node *self)
{
    if (self == NULL)
        return (p2p_view){ NULL, 0, P2P_F64 };
    P2PI_HOLD_NODE_LOCK(self->node_lock);
    return p2pi_machine_solution(self->driver.machine);
}

const p2p_data *
p2p_node_data(const p2p_node *self)
{
    if (self == NULL)
        return NULL;
    P2PI_HOLD_NODE_LOCK(self->node_lock);
    return p2pi_machine_data(self->driver.machine);
}

int
p2p_node_solver_notice(const p2p_node *self, p2p_text *out)
{
    *out = (p2p_text){ "" };
    if (self == NULL)
        return 0;
    P2PI_HOLD_NODE_LOCK(self->node_lock);
    return p2pi_machine_solver_notice(self->driver.machine, out);
}

double *
p2p_node_hessian(const p2p_node *self)
{
    if (self == NULL)
        return NULL;
    P2PI_HOLD_NODE_LOCK(self->node_lock);
    return p2pi_machine_hessian(self->driver.machine);
}

int
p2p_node_publishes(const p2p_node *self)
{
    if (self == NULL)
        return 0;
    P2PI_HOLD_NODE_LOCK(self->node_lock);
    return p2pi_machine_publishes(self->driver.machine);
}

p2p_status
p2p_node_check_successor(p2p_node *self, const p2p_node_config *given, const p2p_node_details *details,
                         p2p_data **rows)
{
    p2p_node_config config;

    if (self == NULL || rows == NULL)
        return p2pi_fail_null(__func__);
    *rows = NULL;
    P2P_TRY(p2pi_config_take(&config, given));
    P2PI_HOLD_NODE_LOCK(self->node_lock);
    P2P_TRY(p2pi_machine_check_successor(self->driver.machine, &config, details, rows));
    self->driver.has_successor = true;
    return P2P_OK;
}

p2p_end
p2p_node_end(const p2p_node *self)
{
    if (self == NULL)
        return P2P_END_FAILED;
    P2PI_HOLD_NODE_LOCK(self->node_lock);
    return p2pi_machine_look(self->driver.machine).end;
}

static p2p_status
publish_verdict(const p2p_node *self, p2p_verdict *verdict, p2p_diagnostics *diagnostics)
{
    P2PI_HOLD_NODE_LOCK(self->node_lock);
    const p2p_verdict_record record = p2pi_machine_verdict(self->driver.machine);

    P2P_TRY(p2p_verdict_publish(&record, p2pi_machine_missing(self->driver.machine), verdict, diagnostics));
    if (verdict != NULL && record.end == P2P_END_FAILED)
        snprintf(verdict->message, sizeof verdict->message, "%s", p2pi_machine_look(self->driver.machine).message);
    return P2P_OK;
}

p2p_status
p2p_node_verdict(const p2p_node *self, p2p_verdict *out)
{
    return self != NULL && out != NULL ? publish_verdict(self, out, NULL) : p2pi_fail_null(__func__);
}

p2p_status
p2p_node_diagnostics(const p2p_node *self, p2p_diagnostics *out)
{
    return self != NULL && out != NULL ? publish_verdict(self, NULL, out) : p2pi_fail_null(__func__);
}

p2p_verdict_record
p2p_node_record(const p2p_node *self)
{
    if (self == NULL) {
        p2p_verdict_record failed = p2p_verdict_none();

        failed.end = P2P_END_FAILED;
        return failed;
    }
    P2PI_HOLD_NODE_LOCK(self->node_lock);
    return p2pi_machine_verdict(self->driver.machine);
}

int
p2p_node_wants_value(const p2p_node *self)
{
    if (self == NULL)
        return 0;
    P2PI_HOLD_NODE_LOCK(self->node_lock);
    return p2pi_machine_wanted_value(self->driver.machine) != NULL;
}

void
p2p_node_offer_answers(p2p_node *self)
{
    if (self == NULL)
        return;
    P2PI_HOLD_NODE_LOCK(self->node_lock);
    p2pi_machine_offer_answers(self->driver.machine);
}

void
p2p_node_await_sites(p2p_node *self)
{
    if (self == NULL)
        return;
    P2PI_HOLD_NODE_LOCK(self->node_lock);
    p2pi_machine_await_sites(self->driver.machine);
}

void
p2p_node_give_value(p2p_node *self, double value)
{
    if (self == NULL)
        return;
    P2PI_HOLD_NODE_LOCK(self->node_lock);
    double *wanted = p2pi_machine_wanted_value(self->driver.machine);

    if (wanted != NULL)
        *wanted = isfinite(value) ? value : INFINITY; /* NaN is reserved for "no value given" */
}

void
p2p_node_watch_slope_errors(p2p_node *self, const double *errors, const double *radii)
{
    if (self == NULL || self->own.problem == NULL)
        return;
    P2PI_HOLD_NODE_LOCK(self->node_lock);
    p2pi_machine_watch_slope_errors(self->driver.machine, errors, radii);
}

p2p_status
p2p_node_set_app_state(p2p_node *self, const void *bytes, size_t length)
{
    if (self == NULL || (bytes == NULL && length > 0))
        return p2pi_fail_null(__func__);
    P2PI_HOLD_NODE_LOCK(self->node_lock);
    return p2pi_machine_keep(self->driver.machine, bytes, length);
}

size_t
p2p_node_get_app_state(p2p_node *self, void *bytes, size_t capacity)
{
    if (self == NULL)
        return 0;
    P2PI_HOLD_NODE_LOCK(self->node_lock);
    return p2pi_machine_kept(self->driver.machine, bytes, bytes != NULL ? capacity : 0);
}

p2p_status
p2p_node_mean(p2p_node *self, double *values, size_t count)
{
    if (self == NULL || values == NULL)
        return p2pi_fail_null(__func__);
    P2PI_HOLD_NODE_LOCK(self->node_lock);
    return p2pi_machine_mean(self->driver.machine, values, count);
}

int
p2p_node_is_alone(p2p_node *self)
{
    if (self == NULL)
        return 0;
    P2PI_HOLD_NODE_LOCK(self->node_lock);
    return p2pi_machine_is_alone(self->driver.machine);
}

int
p2p_node_uses_optimiser(const p2p_node *self)
{
    if (self == NULL)
        return 0;
    P2PI_HOLD_NODE_LOCK(self->node_lock);
    return p2pi_machine_uses_optimiser(self->driver.machine);
}

int
p2p_node_mean_has(p2p_node *self, size_t rank)
{
    if (self == NULL)
        return 0;
    P2PI_HOLD_NODE_LOCK(self->node_lock);
    return p2pi_machine_mean_has(self->driver.machine, rank);
}
