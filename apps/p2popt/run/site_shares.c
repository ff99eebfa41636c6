#include "run/site_shares.h"

#include "common/json_output.h"

#include <math.h>
#include <stdbool.h>
#include <string.h>

enum { ROWS_MOST = 32, WARNINGS_MOST = 5 };

static void
print_heading(const site_shares *self, FILE *out)
{
    const char *nodes = self->attack != NULL ? strrchr(self->attack, '@') : NULL;

    fprintf(out, "aggregator %s", self->aggregator);
    if (nodes != NULL)
        fprintf(out, "; this test has the attack %.*s at node%s %s", (int)(nodes - self->attack), self->attack,
                strpbrk(nodes, ",-") != NULL ? "s" : "", nodes + 1);
    fputc('\n', out);
}

static double
kept_weight(const p2p_site_share *site)
{
    return site->use.weight > 0 ? site->use.share / site->use.weight : INFINITY;
}

/* A long table has only the sites that have kept the least of their weight. */
static bool
is_shown(const site_shares *self, size_t k)
{
    const double own = kept_weight(&self->of[k]);
    size_t before = 0;

    for (size_t i = 0; i < self->count && before < ROWS_MOST; i++)
        before += i < k ? kept_weight(&self->of[i]) <= own : kept_weight(&self->of[i]) < own;
    return before < ROWS_MOST;
}

static void
print_table(const site_shares *self, FILE *out)
{
    fprintf(out, "%6s %9s %9s %9s %9s\n", "site", "weight", "share", "clipped", "rejected");
    for (size_t k = 0; k < self->count; k++) {
        const p2p_site_share *s = &self->of[k];
        char rank[16];

        if (!is_shown(self, k))
            continue;
        fprintf(out, "%6u %7.1f %% %7.1f %% %7.1f %% %7.1f %%", (unsigned)s->rank, 100 * s->use.weight,
                100 * s->use.share, 100 * s->use.clipped, 100 * s->use.rejected);
        snprintf(rank, sizeof rank, "%u", (unsigned)s->rank);
        if (p2p_swarm_node_name(self->swarm, s->rank) != NULL)
            fprintf(out, "  %s", p2p_swarm_node_name(self->swarm, s->rank));
        else if (self->names != NULL && strcmp(self->names[s->rank], rank) != 0)
            fprintf(out, "  %s", self->names[s->rank]);
        fputc('\n', out);
    }
    if (self->count > ROWS_MOST)
        fprintf(out, "the other %zu sites have kept more of their weight; --json lists all\n",
                self->count - ROWS_MOST);
    fputs("the table identifies no attacker: unusual data also change a share, and a clipped vector still pulls\n",
          out);
}

/* A rule clips or rejects honest vectors in most rounds, and smaller differences mean nothing. */
static bool
has_clear_difference(const site_shares *self)
{
    for (const p2p_site_share *s = self->of; s < self->of + self->count; s++)
        if (s->use.weight == 0 || s->use.share < s->use.weight / 2 || s->use.share > 2 * s->use.weight)
            return true;
    return false;
}

void
site_shares_print(const site_shares *self, FILE *out)
{
    const bool robust = (p2p_spec_traits("aggregator", self->aggregator) & P2P_SPEC_ROBUST) != 0;

    if (robust || self->attack != NULL)
        print_heading(self, out);
    if (has_clear_difference(self))
        print_table(self, out);
    if (self->observer != NULL && has_clear_difference(self))
        fputs("these are the shares in the results of this node; other nodes may have seen others\n", out);
    else if (self->observer != NULL && robust && self->count == 0)
        fputs("this node has combined no vectors, so it does not know the shares of the sites\n", out);
}

void
site_shares_warn(const site_shares *self, const char *command)
{
    size_t count = 0;
    char text[256];

    fflush(stdout);
    for (size_t k = 0; k < self->count; k++) {
        const bool is_honest = self->attackers == NULL || !self->attackers[self->of[k].rank];

        if (is_honest && p2p_share_warning(&self->of[k], text, sizeof text) && count++ < WARNINGS_MOST)
            fprintf(stderr, "p2popt %s: warning: %s%s\n", command, self->observer != NULL ? "at this node, " : "",
                    text);
    }
    if (count > WARNINGS_MOST)
        fprintf(stderr, "p2popt %s: warning: in all, the aggregator has left out %zu sites\n", command, count);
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
