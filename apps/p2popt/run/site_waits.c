/* Reports the fraction of time that a node was idle, and the neighbour that it waited for most. */
#include "run/site_waits.h"

#include "common/json_output.h"
#include "common/summary_field.h"

#include <math.h>

static const double least_shown = 0.01;

void
site_waits_add_json(p2p_waiting self, json_t *object)
{
    json_object_set_new(object, "waited", json_number(self.share));
    if (self.for_slowest == 0)
        return;
    json_object_set_new(object, "slowest", json_integer((json_int_t)self.slowest));
    json_object_set_new(object, "waited_for_slowest", json_number(self.for_slowest));
}

p2p_waiting
site_waits_from_json(const json_t *object)
{
    const double share = json_number_at(object, "waited");

    return (p2p_waiting){ share >= 0 && share <= 1 ? share : NAN,
                          fmin(fmax(json_number_at(object, "waited_for_slowest"), 0), 1),
                          (size_t)json_integer_value(json_object_get(object, "slowest")) };
}

void
site_waits_add_list(const p2p_waiting *of, size_t nodes, json_t *object)
{
    json_t *list = json_array();

    for (size_t rank = 0; of != NULL && rank < nodes; rank++)
        if (of[rank].share > 0) {
            json_t *site = json_pack("{s:I}", "rank", (json_int_t)rank);

            site_waits_add_json(of[rank], site);
            json_array_append_new(list, site);
        }
    json_object_set_new(object, "waits", list);
}

void
site_waits_print(p2p_waiting self, const char *node, const char *slowest)
{
    if (!(self.share >= least_shown))
        return;
    if (self.for_slowest >= least_shown)
        summary_field("Waiting", "%s was idle %.0f %% of the time (%.0f %% waiting for %s alone)", node,
                      100 * self.share, 100 * self.for_slowest, slowest);
    else
        summary_field("Waiting", "%s was idle %.0f %% of the time", node, 100 * self.share);
}

/*
 * A slow node makes its neighbours wait, and they make their neighbours wait. Only the slow node waits little itself.
 */
static double
excess_wait(const p2p_waiting *of, size_t rank)
{
    return of[rank].for_slowest - fmax(of[of[rank].slowest].share, 0) / 2;
}

void
site_waits_print_cause(const p2p_waiting *of, const p2p_swarm *swarm)
{
    size_t chosen = 0;

    if (of == NULL)
        return;
    for (size_t rank = 1; rank < p2p_swarm_size(swarm); rank++)
        if (of[rank].share > 0 && (!(of[chosen].share > 0) || excess_wait(of, rank) > excess_wait(of, chosen)))
            chosen = rank;
    site_waits_print(of[chosen], p2p_swarm_label(swarm, chosen).s, p2p_swarm_label(swarm, of[chosen].slowest).s);
}
