/*
 * The saved state of continuous mode. The swarm goes through start-up once, at its *founding*. Each
 * node saves the agreed values, the pooled columns and the latest converged model, from which it can begin a new
 * incarnation (*session*) on its own. See continuous_mode.h.
 */
#include "core/node/protocol/continuous/continuous_mode.h"

#include "core/base/assertion.h"
#include "core/wire/short_hash.h"

#include <math.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

/* Hops without convergence before the first restart for a stall. A guess, not a derived bound. */
enum { STALL_HOPS = 1000 };

/* ---- the file */

static void
add_key(p2pi_short_hash *hash, const p2p_swarm *swarm, size_t rank)
{
    const char *key = p2p_swarm_public_key(swarm, rank);

    if (key != NULL)
        p2pi_short_hash_add(hash, key, strlen(key));
}

/*
 * Returns the digest that ties a state file to this node. The public key distinguishes swarms with identical
 * settings. The tolerance may change without affecting it, unless that disables the convergence checks.
 */
static uint64_t
name_of(const p2pi_machine *self)
{
    const uint64_t numbers[] = { self->given.run_id, self->node.rank, self->node.saves_startup };
    p2pi_short_hash hash;

    p2pi_short_hash_begin(&hash);
    p2pi_short_hash_add(&hash, numbers, sizeof numbers);
    add_key(&hash, self->node.swarm, self->node.rank);
    return p2pi_short_hash_end(&hash, 8);
}

/*
 * Returns a digest of the membership, which changes with every removal, even one made while this node was down. The
 * saved model is used only while the digest is unchanged (p2pi_continuous_model).
 */
static uint64_t
members_of(const p2pi_machine *self)
{
    const uint64_t removals = self->records != NULL ? p2pi_peer_record_exchange_removals(self->records) : 0;
    p2pi_short_hash hash;

    p2pi_short_hash_begin(&hash);
    p2pi_short_hash_add(&hash, &removals, sizeof removals);
    for (size_t rank = 0; rank < self->node.swarm->count; rank++)
        add_key(&hash, self->node.swarm, rank);
    return p2pi_short_hash_end(&hash, 8);
}

/* Load the state file. P2P_EREFUSED if it belongs to another swarm. */
static p2p_status
read_state(p2pi_machine *self)
{
    p2pi_continuous_state state;

    P2P_TRY(p2pi_state_file_read(&state, self->continuous.path, self->node.arena));
    if (state.name != name_of(self))
        return p2p_fail(P2P_EREFUSED, "%s: belongs to a continuous swarm with a different name or different settings",
                        self->continuous.path);
    if (self->rest == NULL)
        P2P_TRY(p2pi_provider_restore(self->provider, state.columns));
    P2P_TRY(p2pi_provider_restore_notes(self->provider, state.notes));
    self->continuous.state = state;
    self->node.has_saved_startup = self->rest == NULL;
    /* Convert the wall-clock time of the saved model (0: none has converged) to an offset from this start. */
    if (state.time != 0)
        self->continuous.published_after = fmin((double)state.time - (double)time(NULL), 0);
    return P2P_OK;
}

static p2p_status
copy_model(p2pi_machine *self, p2p_vec *out, p2p_view x)
{
    *out = (p2p_vec){ p2pi_arena_array(self->arena, x.dim, sizeof(double)), x.dim, P2P_F64 };
    P2P_TRY(p2pi_arena_status(self->arena));
    p2p_vec_convert(*out, x);
    return P2P_OK;
}

p2p_status
p2pi_continuous_open(p2pi_machine *self, const p2p_node_config *config)
{
    const char *folder = config->state_folder != NULL ? config->state_folder : config->checkpoint;
    p2pi_node_state *node = &self->node;
    const bool expects_state =
        p2pi_plan_expects_state(node->values, self->provider->problem, p2pi_config_facts(self));
    p2p_status st;

    /* The loop overwrites its x_0, which a later session needs if the saved model is discarded. */
    if (expects_state && p2pi_has_app_loop(self))
        P2P_TRY(copy_model(self, &self->continuous.start, p2p_view_of(self->setup.start)));
    self->continuous.published_after = NAN;
    self->continuous.allows_minority = config->allow_missing != 0;
    if ((!node->values->is_continuous && self->rest == NULL) || folder == NULL)
        return P2P_OK;
    const size_t size = strlen(folder) + sizeof "/node-4294967295.state";

    if (access(folder, F_OK) != 0)
        return p2p_fail(P2P_EIO, "state folder %s does not exist: create it first", folder);
    self->continuous.path = p2pi_arena_take(node->arena, size);
    P2P_TRY(p2pi_arena_status(node->arena));
    snprintf(self->continuous.path, size, "%s/node-%u.state", folder, node->rank);
    node->saves_startup = expects_state;
    if (access(self->continuous.path, F_OK) != 0)
        return P2P_OK;
    st = read_state(self);
    if (st == P2P_OK && self->rest != NULL) {
        st = p2pi_provider_recall(self->provider, self->continuous.state.columns);
        if (st != P2P_EPROTO)
            return st;
    }
    if (st == P2P_OK || st == P2P_ENOMEM || st == P2P_EIO)
        return st;
    self->continuous.why_unused = p2pi_arena_text(node->arena, p2p_last_error());
    return p2pi_arena_status(node->arena);
}

void
p2pi_continuous_report(const p2pi_machine *self)
{
    if (self->continuous.why_unused != NULL)
        p2pi_node_log(&self->node, P2P_LOG_WARNING, "%s; the node %s", self->continuous.why_unused,
                      self->rest != NULL
                          ? "cannot compare its data with those of its last fit"
                          : "will fetch the problem from a neighbour, or set up the swarm again with all members");
    if (self->node.saves_startup && self->node.values->min_nodes > 0)
        p2pi_node_log(&self->node, P2P_LOG_WARNING,
                      "min-nodes has no effect in continuous mode: the first start requires all members, and a "
                      "restart requires no others");
}

/*
 * Write the state file, if the node has one. A write error is only logged, because the other nodes depend on this
 * one.
 */
static void
save(p2pi_machine *self)
{
    self->continuous.state.columns = p2pi_provider_columns(self->provider);
    if (self->continuous.path == NULL ||
        (p2pi_provider_notes(self->provider, &self->continuous.state.notes) == P2P_OK &&
         p2pi_state_file_write(&self->continuous.state, self->continuous.path) == P2P_OK))
        self->continuous.failures = 0;
    else if (p2pi_worth_a_line(++self->continuous.failures))
        p2pi_node_log(&self->node, P2P_LOG_WARNING, "the state of the node could not be saved: %s", p2p_last_error());
}

/* ---- start-up */

p2p_status
p2pi_continuous_found(p2pi_machine *self)
{
    p2pi_node_state *node = &self->node;
    p2pi_continuous_state *state = &self->continuous.state;

    if (self->rest != NULL) {
        state->name = name_of(self);
        save(self);
        return P2P_OK;
    }
    if (!self->plan.keeps_state)
        p2pi_continuous_forget(self);
    if (!self->plan.keeps_state)
        return P2P_OK;
    /* A model of the right dimension shows that the state already exists. The site's rows may be new. */
    if (state->model.dim == node->dim) {
        save(self);
        return P2P_OK;
    }
    *state = (p2pi_continuous_state){ .name = name_of(self), .members = members_of(self) };
    memcpy(state->agreed, p2pi_start_values_results(self->start_values)->agreed, sizeof state->agreed);
    P2P_TRY(copy_model(self, &state->model, p2pi_engine_iterate(self->engine)));
    node->has_saved_startup = true;
    save(self);
    return P2P_OK;
}

/* The file changes only in p2pi_continuous_found, so it always has a model together with its columns. */
p2p_status
p2pi_continuous_carry_model(p2pi_machine *self)
{
    p2pi_continuous_state *state = &self->continuous.state;
    const p2p_view saved = p2p_view_of(state->model);

    if (!self->provider->must_carry)
        return P2P_OK;
    const p2p_vec x = { p2pi_arena_array(self->arena, self->node.dim, sizeof(double)), self->node.dim, P2P_F64 };

    P2P_TRY(p2pi_arena_status(self->arena));
    state->model = x;
    if (p2pi_provider_carry(self->provider, saved, x) == P2P_OK) {
        p2pi_node_log(&self->node, P2P_LOG_NOTICE, "continuing from the present model, now with %zu parameters",
                      x.dim);
        return P2P_OK;
    }
    p2pi_node_log(&self->node, P2P_LOG_NOTICE, "the present model cannot be carried over to the new levels: %s",
                  p2p_last_error());
    memset(x.data, 0, x.dim * sizeof(double));
    state->members = 0;
    return P2P_OK;
}

void
p2pi_continuous_forget(p2pi_machine *self)
{
    if (self->node.has_saved_startup && self->continuous.path != NULL)
        unlink(self->continuous.path);
    self->node.has_saved_startup = false;
}

/*
 * Make the next session start from x_0, because the saved model may have caused the failure. The digest 0 matches no
 * membership, so p2pi_continuous_model ignores the saved model from now on. For a user-defined problem, a restart
 * that was not caused by a stall also resets the hop counters, which re-arms p2pi_continuous_detect_stall.
 */
void
p2pi_continuous_doubt_model(p2pi_machine *self)
{
    const bool follows_stall = self->continuous.stuck_after == self->continuous.unsolved_hops;

    if ((self->plan.facts & P2PI_RUN_USER_DEFINED) && !follows_stall)
        self->continuous.unsolved_hops = self->continuous.stuck_after = 0;
    self->continuous.state.members = 0;
    save(self);
}

p2pi_welcome
p2pi_continuous_welcome(const p2pi_machine *self)
{
    p2pi_welcome welcome = { .phases = P2PI_AGREE_PHASES };

    P2PI_ASSERT(self->node.has_saved_startup);
    memcpy(welcome.agreed, self->continuous.state.agreed, sizeof welcome.agreed);
    return welcome;
}

/*
 * Partitions with different step sizes would converge to a wrong model if they merged. Test:
 * a_site_of_another_founding_is_quarantined.
 *
 * The entries from P2PI_AGREED_DIGEST onwards describe only x_0, and are not compared.
 */
bool
p2pi_continuous_is_foreign(const p2pi_machine *self, const p2pi_welcome *welcome)
{
    const p2pi_numbers *own = &self->continuous.state.agreed[0], *other = &welcome->agreed[0];

    /*
     * Both nodes must have completed start-up. agreed[0] then identifies the founding: it holds the problem's
     * constants, the run number and the factors for the automatic parameters.
     */
    if (!self->node.has_saved_startup || welcome->phases < P2PI_AGREE_PHASES)
        return false;
    for (size_t k = 0; k < P2PI_AGREED_DIGEST; k++)
        if (k >= other->count || own->values[k] != other->values[k])
            return true;
    return false;
}

/*
 * Returns the model to start from. The saved model is not used after a removal: the removed member may have forged
 * one from which no method recovers. The fallback, continuous.start, is the x_0 of an application-driven loop, and
 * empty for other nodes.
 */
p2p_view
p2pi_continuous_model(const p2pi_machine *self)
{
    const p2pi_continuous_state *state = &self->continuous.state;

    if (state->model.dim != self->node.dim)
        return (p2p_view){ 0 };
    return p2p_view_of(state->members == members_of(self) ? state->model : self->continuous.start);
}

bool
p2pi_continuous_has_one_member(const p2pi_machine *self)
{
    return self->node.has_saved_startup && p2pi_seats_members(self->node.swarm) == 1;
}

/* ---- publishing converged models */

/*
 * Returns why the model of a check must not be published, or NULL. Members that a removal has cut off are running and
 * will not return by themselves, so even a majority would go on publishing the optimum of the wrong problem.
 */
static const char *
objection_to(const p2pi_machine *self, const p2p_verdict_record *verdict)
{
    if (verdict->missing == 0 || self->continuous.allows_minority)
        return NULL;
    if (p2pi_layout_is_disconnected(self->node.swarm))
        return "removals have disconnected the swarm, so remove the members that are cut off and invite them again";
    if (2 * verdict->missing >= verdict->nodes)
        return "a new one requires more than half of the members, or `allow_missing`";
    return NULL;
}

/* Convergence checks repeat indefinitely, so a verdict is logged only when it changes. */
static void
log_if_changed(p2pi_machine *self, const p2p_verdict_record *verdict, const char *objection)
{
    p2p_verdict_record *last = &self->continuous.verdict;

    if (verdict->outcome == last->outcome && verdict->missing == last->missing &&
        memcmp(verdict->members, last->members, sizeof last->members) == 0)
        return;
    *last = *verdict;
    p2pi_node_log(&self->node, P2P_LOG_NOTICE, "%s", p2p_verdict_describe(verdict).s);
    if (objection != NULL && verdict->outcome != P2P_NOT_CONVERGED)
        p2pi_node_log(&self->node, P2P_LOG_WARNING, "keeping the latest converged model: %s", objection);
}

void
p2pi_continuous_note_model(p2pi_machine *self)
{
    self->continuous.published_after = self->node.now - self->clock.started;
    self->continuous.state.time = (uint64_t)time(NULL);
    if (self->node.has_saved_startup || self->rest != NULL)
        save(self);
}

/*
 * Accept and save the checked point x if it has converged and covers enough sites. Returns true if so.
 */
bool
p2pi_continuous_publish(p2pi_machine *self, p2p_view x, const p2p_verdict_record *verdict)
{
    const char *objection = objection_to(self, verdict);

    log_if_changed(self, verdict, objection);
    if (verdict->outcome != P2P_NOT_CONVERGED)
        self->continuous.unsolved_hops = self->continuous.stuck_after = 0;
    if (verdict->outcome == P2P_NOT_CONVERGED || objection != NULL)
        return false;
    if (self->node.has_saved_startup) {
        p2p_vec_convert(self->continuous.state.model, x);
        self->continuous.state.members = members_of(self);
    }
    p2pi_continuous_note_model(self);
    return true;
}

/*
 * Huge vectors leave rounding errors in the dual vectors, even if their sender stops before any node diverges.
 * Progress then stalls until a new session clears them. Because the problem may simply be slow, the threshold for a
 * restart backs off exponentially. A user-defined objective may change over time, so only its first stall after a
 * divergence triggers a restart. Test: a_tolerance_out_of_reach_causes_few_restarts.
 */
bool
p2pi_continuous_detect_stall(p2pi_machine *self)
{
    const bool follows_divergence = self->continuous.state.members == 0 && self->continuous.stuck_after == 0;
    const bool may_drift = (self->plan.facts & P2PI_RUN_USER_DEFINED) && !follows_divergence;

    self->continuous.unsolved_hops++;
    /* An inexact method is expected to stall. Only the root of the tree, which has no parent, decides. */
    if (may_drift || !self->plan.is_exact || self->node.tree.parent != P2PI_NOBODY)
        return false;
    if (self->continuous.unsolved_hops < STALL_HOPS + 2 * self->continuous.stuck_after ||
        !p2pi_checker_verdict(self->periodic_checks).found.stall)
        return false;
    self->continuous.stuck_after = self->continuous.unsolved_hops;
    return true;
}

double
p2pi_continuous_model_age(const p2pi_machine *self)
{
    return self->node.now - self->clock.started - self->continuous.published_after;
}

/*
 * Returns true if this continuous run takes its models from convergence checks, in which case the command must not
 * overwrite one with an unchecked model. A node with saved state knows this before it has a run plan.
 */
bool
p2pi_machine_publishes(const p2pi_machine *self)
{
    if (self->node.has_saved_startup || self->rest != NULL)
        return true;
    return self->plan.end == P2PI_ENDS_NEVER && self->plan.has_checks;
}
