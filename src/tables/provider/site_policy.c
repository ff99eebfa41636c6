/* Applies a site's policy (limits, consent and sent log; see src/tables/privacy) to its local data. */
#include "core/swarm/node_config.h"
#include "tables/privacy/disclosure.h"
#include "tables/privacy/site_consent.h"
#include "tables/provider/table_provider.h"

#include <stdio.h>

/* Records the reason that the peers are given when this site withdraws. */
void
p2pi_site_policy_excuse(const p2pi_tables *self, p2pi_cause cause, const char *column)
{
    p2pi_excuse *excuse = self->provider->setup.excuse;

    excuse->cause = cause;
    snprintf(excuse->column, sizeof excuse->column, "%s", column);
}

/*
 * The author of a configuration file could declare a private file to be shared, and the handshake would not notice,
 * because a peer can repeat the digest that it receives. Only the operator's own settings are believed: those that
 * the application has set, those of a launcher, and those of p2popt run.
 */
p2p_status
p2pi_site_policy_open(p2pi_tables *self, const p2p_node_config *config)
{
    const p2p_swarm *swarm = config->swarm;
    const bool is_site = self->provider->setup.is_site, is_own = swarm->values.shard.traits & P2P_SPEC_OWN_TABLES;
    const bool is_trusted = swarm->path == NULL || swarm->is_launched || self->provider->setup.trusts_settings;

    self->site.guards_shared_file = is_site && !is_trusted && p2p_swarm_shares_user_file(swarm);
    return p2pi_site_limits_read(&self->site.limits, config, (is_site && is_own) || self->site.guards_shared_file);
}

/* A file is read before the consent is checked, because the reasons for the consent depend on it. The cause of an
 * error describes that file, and a column name can be any word in its first line. Test: shared_files.sh. */
void
p2pi_site_policy_withhold_cause(const p2pi_tables *self, const p2p_node_config *config)
{
    const bool is_own = config->swarm->values.shard.traits & P2P_SPEC_OWN_TABLES;
    const bool needs_consent = is_own || self->site.guards_shared_file;

    if (self->provider->setup.excuse != NULL && needs_consent && !p2pi_table_of(config).allow_disclosure)
        p2pi_site_policy_excuse(self, P2PI_CAUSE_CONSENT, "");
}

p2p_status
p2pi_site_policy_table(p2pi_tables *self, const p2p_node_config *config, p2p_status *breach)
{
    p2pi_breach found;

    p2pi_site_limits_apply(&self->site.limits, config->swarm, self->scan, &found);
    if (found.error.status != P2P_OK && self->provider->setup.excuse != NULL) {
        p2pi_site_policy_excuse(self, found.has_rare_level ? P2PI_CAUSE_RARE_LEVEL : P2PI_CAUSE_LIMITS,
                                self->scan->guesses.culprit);
        return p2p_fail(P2P_EINVAL, "%s", found.warning);
    }
    if ((*breach = found.error.status) != P2P_OK) {
        p2pi_node_log(self->node, P2P_LOG_WARNING, "%s", found.warning);
        p2p_fail(*breach, "%s", found.error.text);
    }
    return P2P_OK;
}

static_assert(P2PI_REQUESTER == P2PI_NOBODY, "the outbox and the sent log name the sender of a request");

static p2p_status
open_sent_log(p2pi_tables *self, const p2p_node_config *config, const p2pi_site *site)
{
    P2P_TRY(p2pi_disclosure_open_log(&self->site.sent, site, p2pi_table_of(config).audit_log));
    p2pi_outbox_record(self->provider->setup.outbox, p2pi_sent_log_note, self->site.sent);
    return P2P_OK;
}

/* The application may have read the local file itself and created a built-in problem from it. */
static bool
has_own_table(const p2pi_tables *self)
{
    const p2p_problem *problem = self->provider->problem;

    return self->scan != NULL || (problem != NULL && problem->data != NULL && problem->data->own);
}

p2p_status
p2pi_site_policy_begin(p2pi_provider *provider, const p2p_node_config *config)
{
    p2pi_tables *self = provider->state;
    p2pi_site site = {
        .swarm = config->swarm, .rank = config->rank, .limits = &self->site.limits, .scan = self->scan
    };
    p2pi_consent consent = { "" };
    p2p_status st;

    if (has_own_table(self) || self->site.guards_shared_file)
        p2pi_consent_find(&consent, &site);
    st = p2pi_consent_check(&consent, config);
    if (st != P2P_OK) {
        self->provider->cause = P2PI_CAUSE_CONSENT;
        return st;
    }
    if (consent.why[0] != '\0' && (self->site.agreed = p2pi_arena_text(self->node->arena, consent.why)) == NULL)
        return P2P_ENOMEM;
    return p2pi_table_of(config).audit_log != NULL ? open_sent_log(self, config, &site) : P2P_OK;
}

void
p2pi_site_policy_report(const p2pi_tables *self)
{
    if (self->site.agreed != NULL)
        p2pi_node_log(self->node, P2P_LOG_NOTICE, "accepted by the operator: %s", self->site.agreed);
}

void
p2pi_site_policy_end(p2pi_provider *provider)
{
    p2pi_tables *self = provider->state;

    p2pi_sent_log_sum_up(self->site.sent);
}
