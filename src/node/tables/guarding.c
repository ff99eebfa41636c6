/* Applies the limits, the consent and the record of a site to its own table (src/privacy). */
#include "node/tables/tables_state.h"
#include "privacy/disclosure.h"
#include "privacy/site_consent.h"
#include "problem/problems.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

p2p_status
p2pi_guarding_table(p2pi_tables *self, const p2p_node_config *config, const p2pi_shard_rule *rule, p2p_status *breach)
{
    p2pi_breach found;
    p2p_status st;

    if ((st = p2pi_site_limits_read(&self->site.limits, config, self->setup.is_site)) != P2P_OK ||
        (st = p2pi_site_limits_apply(&self->site.limits, config->swarm, rule, self->scan, &found)) != P2P_OK)
        return st;
    if ((*breach = found.error.status) != P2P_OK) {
        p2pi_node_log(self->node, 1, "%s", found.warning);
        p2p_fail(*breach, "%s", found.error.text);
    }
    return P2P_OK;
}

p2p_status
p2pi_guarding_problem(const p2pi_tables *self, const p2p_problem *problem)
{
    if (self->site.limits.parameters == 0)
        return P2P_OK;
    return p2pi_site_limits_parameters(&self->site.limits, self->node->swarm, self->node->rank, self->loaded.data,
                                       p2p_problem_dim(problem));
}

/* The run needs no reply to a request. Without any other message, the node and its neighbours would wait in vain. */
static int
note_packet(void *tables, size_t receiver, const p2pi_packet *packet, size_t sent)
{
    p2pi_tables *self = tables;

    if (sent > 0)
        p2pi_site_record_count(self->site.record, receiver, packet->bytes, packet->len, sent);
    if (sent > 0 || p2pi_site_record_announce(self->site.record, receiver, packet->bytes, packet->len))
        return 1;
    if (receiver != P2PI_REQUESTER && self->loaded.cause == P2PI_NO_CAUSE) {
        self->site.record_errno = errno;
        self->loaded.cause = P2PI_CAUSE_FILE;
    }
    return 0;
}

p2p_status
p2pi_tables_record_error(const p2pi_tables *self)
{
    return p2p_fail(P2P_EIO, "node %u: its record cannot be written: %s; free some space, and start the node again",
                    self->node->rank, strerror(self->site.record_errno));
}

_Static_assert(P2PI_REQUESTER == P2PI_NOBODY, "the outbox and the record name the sender of a request");

static p2p_status
open_record(p2pi_tables *self, const p2p_node_config *config, const p2pi_run_facts *facts)
{
    p2pi_shard_rule rule;
    const p2pi_site site = { config->swarm, config->rank, &rule, self->scan, &self->site.limits };
    char *text = NULL;
    p2p_status st;

    if ((st = p2pi_partition_check(self->node->values->shard.s, &rule)) == P2P_OK &&
        (st = p2pi_disclosure_write(&site, &text)) == P2P_OK)
        st = p2pi_site_record_open(&self->site.record, config->record, config->swarm, config->rank, facts, text);
    free(text);
    p2pi_outbox_record(self->outbox, note_packet, self);
    return st;
}

/* A program may have read the table itself, and made a built-in problem of it. */
static int
has_own_table(const p2pi_tables *self)
{
    const p2p_problem *problem = self->loaded.problem;

    return self->scan != NULL || (problem != NULL && problem->data != NULL && problem->data->own);
}

p2p_status
p2pi_tables_guard(p2pi_tables *self, const p2p_node_config *config)
{
    p2pi_consent consent;
    p2p_status st;

    if (!has_own_table(self))
        return P2P_OK;
    if ((st = p2pi_consent_find(&consent, config, self->scan)) != P2P_OK)
        return st;
    if ((st = p2pi_consent_check(&consent, config)) != P2P_OK) {
        self->loaded.cause = consent.has_other_rows ? P2PI_CAUSE_CHANGED_TABLE : P2PI_CAUSE_CONSENT;
        return st;
    }
    if (consent.why[0] != '\0' && (self->site.agreed = p2pi_arena_text(self->node->arena, consent.why)) == NULL)
        return P2P_ENOMEM;
    return config->record != NULL ? open_record(self, config, &consent.facts) : P2P_OK;
}

void
p2pi_guarding_report(const p2pi_tables *self)
{
    if (self->site.agreed != NULL)
        p2pi_node_log(self->node, 2, "as the operator has agreed: %s", self->site.agreed);
}

void
p2pi_tables_end(p2pi_tables *self)
{
    p2pi_site_record_sum_up(self->site.record);
}
