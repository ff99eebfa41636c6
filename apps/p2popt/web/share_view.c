/* Combines the aggregator shares reported by individual nodes, for display on the web page. */
#include "web/share_view.h"

#include "common/json_number.h"

#include <stdlib.h>

struct share_view {
    const p2p_topology *topology;
    size_t observer;
    unsigned char *attacks;
    p2p_monitor *monitor;
};

static bool
open_view(share_view *self, const char *attack)
{
    p2p_monitor_config config = { .size = sizeof config, .nodes = p2p_topology_size(self->topology), .dim = 1 };

    self->attacks = calloc(config.nodes, 1);
    if (self->attacks == NULL)
        return false;
    if (attack != NULL && p2p_byzantine_nodes(attack, config.nodes, self->attacks) != P2P_OK)
        return false;
    config.ignored = self->observer == SIZE_MAX ? self->attacks : NULL;
    return p2p_monitor_new(&self->monitor, &config) == P2P_OK;
}

share_view *
share_view_new(const p2p_topology *topology, const char *attack, size_t observer)
{
    share_view *self = malloc(sizeof *self);

    if (self == NULL)
        return NULL;
    *self = (share_view){ .topology = topology, .observer = observer };
    if (!open_view(self, attack))
        share_view_destroy(&self);
    return self;
}

void
share_view_destroy(share_view **self)
{
    if (*self == NULL)
        return;
    p2p_monitor_destroy(&(*self)->monitor);
    free((*self)->attacks);
    free(*self);
    *self = NULL;
}

void
share_view_take(share_view *self, size_t rank, const p2p_report_details *shares)
{
    const p2p_report report = { .rank = rank };

    if (self->observer == SIZE_MAX || rank == self->observer)
        p2p_monitor_report(self->monitor, &report, shares);
}

json_t *
share_view_attackers(const share_view *self)
{
    json_t *list = json_array();

    for (size_t rank = 0; rank < p2p_topology_size(self->topology); rank++)
        if (self->attacks[rank])
            json_array_append_new(list, json_integer((json_int_t)rank));
    return list;
}

/*
 * Some rules clip or reject a part of the honest vectors in every round, and the median rejects most entries of all.
 * So only a site that is affected most of the time counts, and after rejections its share must also be small.
 */
static bool
is_cut_back(const p2p_share *use)
{
    return use->clipped > 0.5 || (use->rejected > 0.5 && use->share < use->weight / 2);
}

json_t *
share_view_sites(share_view *self)
{
    const p2p_site_share *shares;
    const size_t count = p2p_monitor_shares(self->monitor, &shares);
    json_t *list = json_array();

    for (size_t k = 0; k < count; k++) {
        json_t *site = json_pack("{s:I, s:b, s:b}", "rank", (json_int_t)shares[k].rank, "cut_back",
                                 is_cut_back(&shares[k].use), "left_out", p2p_share_warning(&shares[k], NULL, 0));

        json_add_share(site, &shares[k].use);
        json_array_append_new(list, site);
    }
    return list;
}
