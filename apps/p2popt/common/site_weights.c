/* The weights of the sites in a swarm with --max-byzantine. */
#include "common/site_weights.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

enum { LISTED_MAX = 32 };

p2p_status
site_weights_find(site_weights *out, const p2p_swarm *swarm, const p2p_problem *problem, size_t nodes)
{
    *out = (site_weights){ .tolerated = strtoul(p2p_swarm_get(swarm, "max-byzantine"), NULL, 10) };
    if (out->tolerated == 0)
        return P2P_OK;
    if ((out->of = calloc(nodes, sizeof *out->of)) == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for %zu weights", nodes);
    out->count = nodes;
    return p2p_swarm_weights(swarm, problem, nodes, out->of);
}

void
site_weights_clear(site_weights *self)
{
    free(self->of);
    *self = (site_weights){ 0 };
}

site_weights_text
site_weights_describe(const site_weights *self)
{
    site_weights_text text;
    double least = 1, most = 0;
    int used = 0;

    for (size_t rank = 0; rank < self->count; rank++) {
        least = fmin(least, self->of[rank]);
        most = fmax(most, self->of[rank]);
    }
    if (least == most)
        return (site_weights_text){ "equal" };
    if (self->count > LISTED_MAX)
        used = snprintf(text.s, sizeof text.s, "from %.3g to %.3g", least, most);
    else
        for (size_t rank = 0; rank < self->count; rank++)
            used +=
                snprintf(text.s + used, sizeof text.s - (size_t)used, "%s%.3g", rank > 0 ? " " : "", self->of[rank]);
    snprintf(text.s + used, sizeof text.s - (size_t)used,
             ", based on their row counts; any %zu hold%s at most a third", self->tolerated,
             self->tolerated > 1 ? "" : "s");
    return text;
}

json_t *
site_weights_json(const site_weights *self)
{
    json_t *list = self->count > 0 ? json_array() : json_null();

    for (size_t rank = 0; rank < self->count; rank++)
        json_array_append_new(list, json_real(self->of[rank]));
    return list;
}
