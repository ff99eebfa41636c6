/* Reports each site's share in the aggregator's output, for the summaries of p2popt run and p2popt node. */
#include "run/site_shares.h"

#include "common/json_output.h"
#include "common/summary_field.h"

#include <string.h>

enum { WARNINGS_MAX = 5 };

static void
print_heading(const site_shares *self)
{
    const char *nodes = self->attack != NULL ? strrchr(self->attack, '@') : NULL;

    if (nodes != NULL)
        summary_field("Aggregator", "%s; simulated attack %.*s by node%s %s", self->aggregator,
                      (int)(nodes - self->attack), self->attack, strpbrk(nodes, ",-") != NULL ? "s" : "", nodes + 1);
    else
        summary_field("Aggregator", "%s", self->aggregator);
}

/* The verdict knows only the ranks of the sites. */
static const char *
name_of(const site_shares *self, size_t rank)
{
    const char *name = p2p_swarm_node_name(self->swarm, rank);

    return name == NULL && self->names != NULL ? self->names[rank] : name;
}

static void
print_excluded_names(const site_shares *self, const p2p_verdict_record *verdict)
{
    for (uint32_t rank = 0; rank < verdict->nodes; rank++)
        if (name_of(self, rank) != NULL && p2p_verdict_excludes(verdict, rank))
            summary_field("Excluded", "site %u is \"%s\"", (unsigned)rank, name_of(self, rank));
}

/* An honest site with unusual data also stands out, so this only asks for a check. A simulated attacker needs none. */
static void
print_influential_site(const site_shares *self, const p2p_verdict_record *verdict)
{
    const int rank = p2p_verdict_influential_site(verdict);
    char name[P2P_TEXT_MAX + 8] = "";

    if (rank < 0 || (self->attackers != NULL && self->attackers[rank]))
        return;
    if (name_of(self, (size_t)rank) != NULL)
        snprintf(name, sizeof name, " (\"%s\")", name_of(self, (size_t)rank));
    summary_field(
        "Influence",
        "site %d%s stands out with %.3g, where 1 is typical; check its labels and units, though it may just differ",
        rank, name, verdict->influence[rank]);
}

static bool
is_missing(const p2p_verdict_record *verdict, uint32_t rank)
{
    for (size_t k = 0; k < verdict->missing && k < sizeof verdict->first_missing / sizeof *verdict->first_missing;
         k++)
        if (verdict->first_missing[k] == rank)
            return true;
    return false;
}

/* The exclusion of a failed node or a simulated attacker says nothing about its data. */
static bool
excludes_unexpected_site(const site_shares *self, const p2p_verdict_record *verdict)
{
    for (uint32_t rank = 0; rank < verdict->nodes; rank++)
        if (p2p_verdict_excludes(verdict, rank) && !is_missing(verdict, rank) &&
            (self->attackers == NULL || !self->attackers[rank]))
            return true;
    return false;
}

/* The outcome alone does not say for which sites the model is of any use. */
static void
print_advice(const site_shares *self, const p2p_verdict_record *verdict)
{
    if (self->observer == NULL && verdict->certificate == P2P_CERTIFICATE_EXCLUDES_SELF &&
        verdict->measure == P2P_MEASURE_LOSS_RATIO_BOUND)
        summary_field("Advice", "the run fails because a loss ratio is too weak a test to justify excluding a site; "
                                "correct or remove the data of the excluded sites, or validate the model yourself");
    else if (verdict->certificate != P2P_CERTIFICATE_ABOVE_TOLERANCE && excludes_unexpected_site(self, verdict))
        summary_field("Advice",
                      "the model meets the tolerance on the covered sites; check the data of the excluded sites");
    else if (verdict->certificate == P2P_CERTIFICATE_ABOVE_TOLERANCE &&
             verdict->measure == P2P_MEASURE_LOSS_RATIO_BOUND)
        summary_field("Advice",
                      "more rounds may lower this loss, unless it is caused by an attacker or an atypical site");
    else if (verdict->certificate == P2P_CERTIFICATE_ABOVE_TOLERANCE)
        summary_field(
            "Advice",
            "the model could not be certified; the cause may be an attack, heterogeneous data or too few rounds");
}

void
site_shares_print(const site_shares *self, const p2p_verdict_record *verdict)
{
    const bool robust = (p2p_spec_traits("aggregator", self->aggregator) & P2P_SPEC_ROBUST) != 0;

    if (robust || self->attack != NULL)
        print_heading(self);
    print_excluded_names(self, verdict);
    print_influential_site(self, verdict);
    print_advice(self, verdict);
}

void
site_shares_warn(const site_shares *self, const char *command)
{
    size_t count = 0;
    char text[256];

    fflush(stdout);
    for (size_t k = 0; k < self->count; k++) {
        const bool is_honest = self->attackers == NULL || !self->attackers[self->of[k].rank];

        if (is_honest && p2p_share_warning(&self->of[k], text, sizeof text) && count++ < WARNINGS_MAX)
            fprintf(stderr, "p2popt %s: warning: %s%s\n", command, self->observer != NULL ? "at this node, " : "",
                    text);
    }
    if (count > WARNINGS_MAX)
        fprintf(stderr, "p2popt %s: warning: the aggregator excluded %zu sites in total\n", command, count);
}

static json_t *
shares_json(const p2p_site_share *shares, size_t count)
{
    json_t *list = json_array();

    for (size_t k = 0; k < count; k++) {
        json_t *site = json_pack("{s:I}", "rank", (json_int_t)shares[k].rank);

        json_add_share(site, &shares[k].use);
        json_array_append_new(list, site);
    }
    return list;
}

void
site_shares_add_json(const site_shares *self, json_t *object)
{
    json_object_set_new(object, "aggregator", json_text(self->aggregator));
    json_object_set_new(object, "attack", json_text(self->attack));
    json_object_set_new(object, "shares", shares_json(self->of, self->count));
}

void
site_shares_describe(const site_shares *self, p2p_training *training)
{
    training->aggregator = self->aggregator;
    training->attack = self->attack;
    training->shares = self->of;
    training->share_count = self->count;
    training->observer = self->observer;
}
