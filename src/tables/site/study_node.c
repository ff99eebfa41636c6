/*
 * Runs a study over the all-to-all exchange of an ordinary node, which never sees the data.
 *
 * Each attempt exchanges fresh keys and then computes all sums of the study (masked_sums.h). If a site is missing
 * from a hop, the attempt is abandoned, and the sites repeat the key exchange until all are present again. The next
 * attempt makes the same queries and obtains the same noise and sums, so it reveals nothing new.
 *
 * The first byte of each message says whether the sender is done, meaning that it has the results or that the sums
 * caused an error. Such a site keeps taking part until all sites are done, but waits only briefly for them.
 */
#include "core/all_to_all/all_to_all.h"
#include "core/all_to_all/all_to_all_swarm.h"
#include "core/base/fail.h"
#include "core/base/host.h"
#include "core/node/protocol/shutdown/shutdown.h"
#include "core/node/stepping.h"
#include "core/swarm/description.h"
#include "core/swarm/node_config.h"
#include "core/swarm/node_names.h"
#include "tables/site/masked_sums.h"
#include "tables/site/study_admission.h"

#include <math.h>
#include <p2popt/unstable/units.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

enum { LONGEST = 1 + P2PI_MASKED_PIECE_BYTES };
enum { ATTEMPTS_MAX = 100 }; /* sites with different sums hardly wait between two attempts */

struct p2p_study_node {
    size_t sites, rank;
    p2p_swarm *swarm; /* of the node */
    p2pi_study_admission admission;
    p2pi_all_to_all *all_to_all;
    bool has_ended;

    /* the attempt */
    p2pi_masked_sums *sums; /* NULL until the all-to-all is connected */
    p2p_study *run;         /* NULL until the keys are complete */
    size_t finished;        /* sums */

    /* the waits */
    size_t attempts;            /* that have finished a sum */
    size_t most_finished;       /* in any attempt */
    double waited;              /* seconds without an attempt, since most_finished has last grown */
    double looked_at;           /* the end of those seconds */
    char missing[P2PI_WHY_ALL]; /* the sites that were last missing, with the reasons */

    /* the outcome */
    p2p_study *results;
    p2p_error failure; /* from the sums */
    bool is_done[];    /* of each site, according to its last message */
};

static void
warn(void *user, const char *line)
{
    p2pi_all_to_all_log(((p2p_study_node *)user)->all_to_all, P2P_LOG_WARNING, line);
}

/* ---- start-up */

/* The other sites may take this long to return. */
static double
max_wait(const p2p_swarm *swarm)
{
    return fmax(swarm->values.connect_timeout, swarm->values.return_timeout);
}

/* The handshake compares the hash. While the node waits for the return of a site, its rounds are slow. */
static p2p_status
describe_node(p2p_study_node *self, const p2p_swarm *given)
{
    static const char *const keys[] = { "name",     "shard",          "round-timeout", "max-round-timeout",
                                        "security", "connect-timeout" };
    uint8_t hash[crypto_generichash_BYTES_MIN];
    char hex[2 * sizeof hash + 1], purpose[64];

    P2P_TRY(p2p_swarm_new(&self->swarm));
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        P2P_TRY(p2p_swarm_set(self->swarm, keys[i], p2p_swarm_get(given, keys[i])));
    crypto_generichash(hash, sizeof hash, (const uint8_t *)given->study, strlen(given->study), NULL, 0);
    snprintf(purpose, sizeof purpose, "study:hash=%s", sodium_bin2hex(hex, sizeof hex, hash, sizeof hash));
    P2P_TRY(p2pi_all_to_all_swarm_copy_nodes(self->swarm, given));
    P2P_TRY(p2pi_all_to_all_swarm_describe(self->swarm, purpose, LONGEST));
    self->swarm->values.return_timeout = max_wait(given); /* may exceed the setting's maximum */
    return P2P_OK;
}

static p2p_status
open_all_to_all(p2p_study_node *self, const p2p_node_config *given, p2p_simulator *simulator)
{
    const p2p_node_config config = { .size = sizeof config,
                                     .swarm = self->swarm,
                                     .rank = given->rank,
                                     .identity = given->identity,
                                     .listen = given->listen,
                                     .listen_fd = given->listen_fd,
                                     .on_log = given->on_log,
                                     .on_ask = given->on_ask,
                                     .on_round = given->on_round,
                                     .on_health = given->on_health,
                                     .on_withdraw = given->on_withdraw,
                                     .user = given->user };

    P2P_TRY(p2pi_all_to_all_new(&self->all_to_all, config, simulator, 1, LONGEST));
    if (self->admission.sent != NULL)
        p2pi_all_to_all_record(self->all_to_all, p2pi_sent_log_note, self->admission.sent);
    return P2P_OK;
}

static p2p_status
check_config(const p2p_node_config *config)
{
    if (config->swarm->study == NULL)
        return p2p_fail(P2P_EINVAL, "the swarm has no study: expected p2p_node_new");
    if (config->rank >= p2p_swarm_size(config->swarm))
        return p2p_fail(P2P_EINVAL, "rank %zu: expected less than %zu", config->rank, p2p_swarm_size(config->swarm));
    const bool trains = config->problem != NULL || config->own != NULL || p2pi_table_of(config).start != NULL;
    if (trains || p2pi_details_of(config).filter != NULL || p2pi_details_of(config).byzantine != NULL)
        return p2p_fail(
            P2P_EINVAL,
            "node %zu runs a study: expected no problem, application-driven loop, initial model, filter or attack",
            config->rank);
    return p2pi_swarm_layout(config->swarm);
}

static p2p_status
set_up(p2p_study_node *self, const p2p_node_config *config, p2p_simulator *simulator)
{
    p2p_status st = describe_node(self, config->swarm);

    self->sites = p2p_swarm_size(config->swarm);
    self->rank = config->rank;
    if (st == P2P_OK)
        st = p2pi_study_admission_open(&self->admission, config, warn, self);
    if (st != P2P_OK)
        return simulator == NULL ? p2pi_node_withdraw(config, st, self->admission.excuse) : st;
    return open_all_to_all(self, config, simulator);
}

p2p_status
p2p_study_node_new(p2p_study_node **out, const p2p_node_config *given, p2p_simulator *simulator)
{
    P2PI_NO_CANCEL;
    p2p_node_config config;
    p2p_status st;
    size_t bytes;

    if (out == NULL)
        return p2pi_fail_null(__func__);
    *out = NULL;
    P2P_TRY(p2pi_config_take(&config, given));
    P2P_TRY(check_config(&config));
    bytes = sizeof **out + p2p_swarm_size(config.swarm) * sizeof(bool);
    if ((*out = calloc(1, bytes)) == NULL)
        return p2pi_fail_memory("study", bytes);
    st = set_up(*out, &config, simulator);
    if (st != P2P_OK)
        p2p_study_node_destroy(out);
    return st;
}

void
p2p_study_node_destroy(p2p_study_node **node)
{
    p2p_study_node *self = node != NULL ? *node : NULL;

    if (self == NULL)
        return;
    p2p_node_leave(p2p_study_node_base(self), P2P_LEAVE_TO_REJOIN);
    p2pi_all_to_all_destroy(&self->all_to_all);
    p2pi_masked_sums_destroy(&self->sums);
    p2p_study_destroy(&self->run);
    p2p_study_destroy(&self->results);
    p2pi_study_admission_clear(&self->admission);
    p2p_swarm_destroy(&self->swarm);
    free(self);
    *node = NULL;
}

p2p_node *
p2p_study_node_base(const p2p_study_node *self)
{
    return self != NULL && self->all_to_all != NULL ? p2pi_all_to_all_node(self->all_to_all) : NULL;
}

const p2p_study *
p2p_study_node_results(const p2p_study_node *self)
{
    return self != NULL ? self->results : NULL;
}

/* ---- attempts */

static void
log_notice(const p2p_study_node *self, const char *line)
{
    p2pi_all_to_all_log(self->all_to_all, P2P_LOG_NOTICE, line);
}

static p2p_status
renew_keys(p2p_study_node *self)
{
    p2p_study_destroy(&self->run);
    p2pi_masked_sums_destroy(&self->sums);
    self->finished = 0;
    return p2pi_masked_sums_new(&self->sums, self->sites, self->rank);
}

static p2p_status
begin_sum(p2p_study_node *self)
{
    const size_t count = p2pi_study_count(self->run);
    double *share = calloc(count, sizeof *share);
    p2p_status st;

    if (share == NULL)
        return p2pi_fail_memory("study", count * sizeof *share);
    st = p2pi_study_fill(self->run, share);
    if (st == P2P_OK)
        st = p2pi_masked_sums_begin(self->sums, share, count);
    free(share);
    return st;
}

static p2p_status
use_sum(p2p_study_node *self)
{
    const size_t count = p2pi_study_count(self->run);
    double *sums = calloc(count, sizeof *sums);
    p2p_status st;

    if (sums == NULL)
        return p2pi_fail_memory("study", count * sizeof *sums);
    st = p2pi_masked_sums_finish(self->sums, sums);
    if (st == P2P_OK)
        st = p2pi_study_use(self->run, sums);
    free(sums);
    return st;
}

/* The first complete attempt decides the outcome. */
static void
keep_outcome(p2p_study_node *self, p2p_status status)
{
    char line[96];

    if (self->is_done[self->rank])
        return;
    self->is_done[self->rank] = true;
    self->failure.status = status;
    if (status != P2P_OK) {
        snprintf(self->failure.text, sizeof self->failure.text, "%s", p2p_last_error());
        return;
    }
    self->results = self->run;
    self->run = NULL;
    snprintf(line, sizeof line, "the study is complete, using secure aggregation over all %zu sites", self->sites);
    log_notice(self, line);
}

static p2p_status
continue_study(p2p_study_node *self)
{
    p2p_status st;

    if (self->run == NULL) {
        P2P_TRY(p2pi_study_admission_begin(&self->admission, &self->run));
        return begin_sum(self);
    }
    st = use_sum(self);
    if (st == P2P_ENOMEM)
        return st;
    if (self->finished == 0)
        self->attempts++;
    if (++self->finished > self->most_finished) {
        self->most_finished = self->finished;
        self->waited = 0;
    }
    if (st == P2P_OK && p2pi_study_count(self->run) > 0)
        return begin_sum(self);
    keep_outcome(self, st);
    return renew_keys(self);
}

/* ---- hops */

static bool
all_are_done(const p2p_study_node *self)
{
    for (size_t rank = 0; rank < self->sites; rank++)
        if (!self->is_done[rank])
            return false;
    return true;
}

/* *is_complete is set to false unless each other site has sent a message that fits. */
static p2p_status
take_messages(p2p_study_node *self, bool *is_complete)
{
    p2p_status st = P2P_OK;

    for (size_t rank = 0; rank < self->sites && st == P2P_OK; rank++) {
        bool fits = rank == self->rank;

        if (rank != self->rank && p2pi_all_to_all_has(self->all_to_all, rank)) {
            p2pi_reader in = p2pi_all_to_all_reader(self->all_to_all, 0, rank);

            self->is_done[rank] = p2pi_read_uint(&in, 1) != 0;
            st = p2pi_masked_sums_take(self->sums, rank, in, &fits);
        }
        *is_complete &= fits;
    }
    return st;
}

static p2p_status
close_hop(p2p_study_node *self)
{
    bool is_complete = true;

    P2P_TRY(take_messages(self, &is_complete));
    if (all_are_done(self))
        return P2P_OK;
    if (is_complete)
        return p2pi_masked_sums_close(self->sums) ? continue_study(self) : P2P_OK;
    if (self->run != NULL)
        log_notice(self, "a site is missing from a sum, so the study restarts when all sites are connected");
    return renew_keys(self);
}

static p2p_status
connect_study(p2p_study_node *self)
{
    char line[sizeof self->admission.consent.why + 32];

    snprintf(line, sizeof line, "accepted by the operator: %s", self->admission.consent.why);
    if (self->admission.consent.why[0] != '\0')
        log_notice(self, line);
    self->looked_at = p2pi_all_to_all_now(self->all_to_all);
    return renew_keys(self);
}

static p2p_status
prepare_hop(p2p_study_node *self, p2pi_all_to_all_state state)
{
    const p2p_status st = state == P2PI_ALL_TO_ALL_CONNECTED ? connect_study(self) : close_hop(self);
    p2pi_writer *out = p2pi_all_to_all_writer(self->all_to_all, 0, self->rank);

    if (st != P2P_OK || all_are_done(self))
        return st;
    p2pi_write_uint(out, self->is_done[self->rank], 1);
    p2pi_masked_sums_write(self->sums, out);
    return P2P_OK;
}

/* ---- waits */

static bool
is_held_up(const p2p_study_node *self)
{
    return self->sums != NULL && !p2pi_masked_sums_has_keys(self->sums);
}

static void
count_wait(p2p_study_node *self)
{
    const double now = p2pi_all_to_all_now(self->all_to_all);

    if (is_held_up(self))
        self->waited += now - self->looked_at;
    self->looked_at = now;
}

/* A site needs one timeout to notice a dead connection, and some slow rounds to return. */
static double
longest_wait(const p2p_study_node *self)
{
    return self->is_done[self->rank] ? 3 * self->swarm->values.round_timeout : max_wait(self->swarm);
}

/* Returns the setting that determines max_wait. A site that is done waits less, but reports no timeout. */
static const char *
wait_setting(const p2p_swarm *swarm)
{
    return max_wait(swarm) > swarm->values.connect_timeout ? "return-timeout" : "connect-timeout";
}

/* P2P_ETIMEDOUT: the other sites cannot make another attempt in time. */
static p2p_status
check_wait(p2p_study_node *self)
{
    const char *reason;
    size_t rank;

    if (!is_held_up(self))
        return P2P_OK;
    if (p2pi_all_to_all_find_finished(self->all_to_all, &rank))
        return p2p_fail(P2P_ETIMEDOUT, "node %zu: node %zu has left the study permanently", self->rank, rank);
    p2pi_all_to_all_list_missing(self->all_to_all, self->missing, sizeof self->missing);
    reason = self->missing[0] != '\0' ? self->missing : "the sites obtained different sums";
    if (self->attempts >= ATTEMPTS_MAX)
        return p2p_fail(P2P_ETIMEDOUT, "node %zu: the study failed after %d attempts: %s", self->rank, ATTEMPTS_MAX,
                        reason);
    if (self->waited <= longest_wait(self))
        return P2P_OK;
    return p2p_fail(P2P_ETIMEDOUT, "node %zu: the study timed out after %s (%s): %s", self->rank,
                    p2p_quantity_format(P2P_TIME, longest_wait(self)).s, wait_setting(self->swarm), reason);
}

/* ---- the end */

/* The bye of the node has no reason, because an error of the study may depend on rows. */
static p2p_status
end_study(p2p_study_node *self, p2p_status status)
{
    p2p_node *node = p2p_study_node_base(self);
    const bool is_done = self->is_done[self->rank];
    char error[1024];

    snprintf(error, sizeof error, "%s", p2p_last_error());
    p2pi_swarm_add_names(self->swarm, error, sizeof error);
    self->has_ended = true;
    if (is_done)
        p2pi_table_pin_remove(&self->admission.pin);
    else
        p2p_node_leave(node, P2P_LEAVE_TO_REJOIN);
    p2p_node_disconnect(node, is_done ? 86400 : fmin(self->swarm->values.round_timeout, 60));
    p2pi_masked_sums_destroy(&self->sums);
    p2pi_sent_log_sum_up(self->admission.sent);
    if (self->failure.status != P2P_OK)
        return p2p_fail(self->failure.status, "%s", self->failure.text);
    if (status == P2P_ETIMEDOUT)
        return is_done ? P2P_OK : p2p_fail(status, "%s; " P2PI_ASK_FOR_MODEL, error);
    return status == P2P_OK ? P2P_OK : p2p_fail(status, "%s", error);
}

/*
 * The application must receive the results before other sites learn that it has them, so return before the next hop.
 */
static p2p_status
advance(p2p_study_node *self, double seconds, p2pi_all_to_all_state *state, p2p_study_event *event)
{
    const bool had_results = self->results != NULL;
    p2p_status st = p2pi_all_to_all_wait(self->all_to_all, seconds, state);

    count_wait(self);
    if (st == P2P_OK && (*state == P2PI_ALL_TO_ALL_CONNECTED || *state == P2PI_ALL_TO_ALL_CLOSED))
        st = prepare_hop(self, *state);
    if (st == P2P_OK && !had_results && self->results != NULL) {
        *event = P2P_STUDY_RESULTS;
        return P2P_OK;
    }
    if (st == P2P_OK && *state != P2PI_ALL_TO_ALL_ENDED && !all_are_done(self)) {
        st = check_wait(self);
        if (st == P2P_OK)
            return P2P_OK;
    }
    *event = P2P_STUDY_END;
    return end_study(self, st);
}

p2p_status
p2p_study_node_wait(p2p_study_node *self, p2p_study_event *event)
{
    static const double tick = 0.25; /* seconds between two checks of the wait */
    p2pi_all_to_all_state state;
    p2p_status st;

    if (self == NULL || event == NULL)
        return p2pi_fail_null(__func__);
    *event = P2P_STUDY_END;
    if (self->has_ended)
        return p2p_fail(P2P_EINVAL, "%s: the study has ended", __func__);
    if (all_are_done(self))
        return end_study(self, P2P_OK);
    *event = P2P_STUDY_WAITS;
    do
        st = advance(self, tick, &state, event);
    while (*event == P2P_STUDY_WAITS && state != P2PI_ALL_TO_ALL_WAITS);
    return st;
}
