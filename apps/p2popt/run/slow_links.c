/* Collects the links that the nodes have put on standby, and names them in the output. */
#include "run/slow_links.h"

#include "common/summary_field.h"

#include <stdlib.h>
#include <string.h>

enum { LINES_MAX = 8 }; /* so that the summary still fits on a screen */

static uint64_t
order_of(const p2p_slow_link *link)
{
    return (uint64_t)link->low << 32 | link->high;
}

static void
put(slow_links *self, const p2p_slow_link *link)
{
    size_t k = 0;

    while (k < self->count && order_of(&self->of[k]) < order_of(link))
        k++;
    if (k == self->count || order_of(&self->of[k]) != order_of(link)) {
        p2p_slow_link *longer = realloc(self->of, (self->count + 1) * sizeof *longer);

        if (longer == NULL)
            return;
        memmove(longer + k + 1, longer + k, (self->count - k) * sizeof *longer);
        self->of = longer;
        self->count++;
    }
    self->of[k] = *link;
}

void
slow_links_take(slow_links *self, const p2p_report *report, const p2p_report_details *details)
{
    if (report->end == P2P_END_NONE)
        return;
    for (size_t k = 0; k < details->slow_link_count; k++)
        put(self, &details->slow_links[k]);
}

void
slow_links_clear(slow_links *self)
{
    free(self->of);
    *self = (slow_links){ 0 };
}

void
slow_links_add_json(const slow_links *self, json_t *object)
{
    json_t *list = json_array();

    for (size_t k = 0; k < self->count; k++) {
        const p2p_slow_link *link = &self->of[k];

        json_array_append_new(list, json_pack("{s:[I, I], s:f, s:b}", "ranks", (json_int_t)link->low,
                                              (json_int_t)link->high, "round_trip_seconds", link->round_trip,
                                              "at_end", link->is_on_standby));
    }
    json_object_set_new(object, "standby_links", list);
}

void
slow_links_print(const slow_links *self, const p2p_swarm *swarm)
{
    for (size_t k = 0; k < self->count && k < LINES_MAX; k++) {
        const p2p_slow_link *link = &self->of[k];

        summary_field("Standby", "slow link between %s and %s (round trip %s)%s", p2p_swarm_label(swarm, link->low).s,
                      p2p_swarm_label(swarm, link->high).s, p2p_quantity_format(P2P_TIME, link->round_trip).s,
                      link->is_on_standby ? "" : ", for part of the run");
    }
    if (self->count > LINES_MAX)
        summary_field("Standby", "and %zu more, which --json lists", self->count - LINES_MAX);
}

void
slow_links_add_count(size_t count, json_t *line)
{
    if (count > 0)
        json_object_set_new(line, "links_on_standby", json_integer((json_int_t)count));
}

void
slow_links_print_count(size_t count, FILE *out)
{
    if (count > 0)
        fprintf(out, "  %zu link%s on standby", count, count == 1 ? "" : "s");
}
