#include "privacy/site_consent.h"

#include "swarm/description.h"

#include <p2popt/unstable/masks.h>
#include <stdio.h>
#include <stdlib.h>

/* Another model may use other columns of the same file. Its sums are over the same rows, unless it drops others. */
static int
has_other_rows(const p2pi_run_facts *now, const p2pi_run_facts *before)
{
    const int is_same_file = now->file[0] != '\0' && strcmp(now->file, before->file) == 0;
    const int is_same_selection = is_same_file && strcmp(now->selection, before->selection) == 0;

    return now->rows != before->rows || (!is_same_selection && strcmp(now->cells, before->cells) != 0);
}

/* A run with all rows is the sum of the groups, so it adds no new group. */
static int
has_other_groups(const p2pi_run_facts *now, const p2pi_run_facts *before)
{
    return now->groups[0] != '\0' && before->groups[0] != '\0' && strcmp(now->groups, before->groups) != 0;
}

/* The sites that a generation adds need a consent. */
static size_t
first_new_rank(const p2p_swarm *swarm)
{
    const size_t old_members = p2pi_swarm_old_members(swarm);

    return old_members > 0 ? old_members : p2p_swarm_size(swarm);
}

static void
compare_runs(p2pi_consent *self, const p2pi_run_facts *before, size_t old_sites)
{
    if ((self->has_other_rows = has_other_rows(&self->facts, before)))
        snprintf(self->why, sizeof self->why,
                 "the table has changed since the last run of the record (%zu rows, now %zu), so the other sites can "
                 "compute the sums of the changed rows as the difference of the two runs",
                 before->rows, self->facts.rows);
    else if (self->facts.sites < before->sites)
        snprintf(self->why, sizeof self->why,
                 "the last run of the record had %zu sites and this one has %zu, so the difference of the two runs "
                 "reveals the sums of the missing sites, which must agree to this",
                 before->sites, self->facts.sites);
    else if (old_sites > before->sites)
        snprintf(self->why, sizeof self->why,
                 "the last run of the record had %zu sites and this one has %zu, so the difference of the two runs "
                 "reveals the sums of the new sites, which must agree to this",
                 before->sites, self->facts.sites);
    else if (has_other_groups(&self->facts, before))
        snprintf(self->why, sizeof self->why,
                 "an earlier run of the record had other held-out rows or folds, so the difference of the two runs "
                 "reveals sums of the rows that have moved");
}

p2p_status
p2pi_consent_find(p2pi_consent *out, const p2p_node_config *config, const p2pi_scan *scan)
{
    const char *unmasked = p2p_swarm_unmasked(config->swarm);
    p2pi_run_facts before = { 0 };
    p2p_status st;

    *out = (p2pi_consent){ .why = "" };
    if (config->record != NULL) {
        p2pi_run_facts_of(&out->facts, config->swarm, scan);
        if ((st = p2pi_site_record_last_run(config->record, config->swarm, config->rank, &before)) != P2P_OK)
            return st;
    }
    if (p2p_swarm_size(config->swarm) == 1)
        return P2P_OK;
    if (unmasked != NULL)
        snprintf(out->why, sizeof out->why,
                 "the run has no masks, because %s, so the neighbours will see the column sums and the gradients or "
                 "Hessians of this site, from which they may compute its rows",
                 unmasked);
    else if (config->rank >= first_new_rank(config->swarm))
        snprintf(out->why, sizeof out->why,
                 "this site is new in this generation, so the earlier members can compute sums of the new sites as "
                 "the difference of the two generations");
    else if (before.rows > 0)
        compare_runs(out, &before, first_new_rank(config->swarm));
    return P2P_OK;
}

p2p_status
p2pi_consent_check(const p2pi_consent *self, const p2p_node_config *config)
{
    if (self->why[0] == '\0' || config->allow_unmasked)
        return P2P_OK;
    return p2p_fail(P2P_EINVAL, "node %zu: %s: agree to this with `allow_unmasked`; see p2popt-privacy(7)",
                    config->rank, self->why);
}
