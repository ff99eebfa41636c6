/* Reports each node's number of local steps and the fraction of time spent on them, when `round-duration` is set. */
#include "run/site_work.h"

#include "common/json_output.h"
#include "common/summary_field.h"

#include <inttypes.h>

enum { LINES_MAX = 16 };

site_work
site_work_of(const p2p_report *report)
{
    return (site_work){ report->statistics->local_steps, report->statistics->busy };
}

void
site_work_add_json(site_work self, json_t *object)
{
    if (self.local_steps == 0)
        return;
    json_object_set_new(object, "local_steps", json_integer((json_int_t)self.local_steps));
    json_object_set_new(object, "busy", json_number(self.busy));
}

void
site_work_add_list(const site_work *of, size_t nodes, json_t *object)
{
    json_t *list = json_array();

    for (size_t rank = 0; of != NULL && rank < nodes; rank++)
        if (of[rank].local_steps > 0) {
            json_t *site = json_pack("{s:I}", "rank", (json_int_t)rank);

            site_work_add_json(of[rank], site);
            json_array_append_new(list, site);
        }
    if (json_array_size(list) > 0)
        json_object_set(object, "work", list);
    json_decref(list);
}

void
site_work_print(site_work self, const p2p_swarm *swarm, size_t rank)
{
    if (self.local_steps > 0)
        summary_field("Local work", "%s took %" PRIu64 " local step%s and was busy %.0f %% of the time",
                      p2p_swarm_label(swarm, rank).s, self.local_steps, self.local_steps > 1 ? "s" : "",
                      100 * self.busy);
}

void
site_work_print_all(const site_work *of, const p2p_swarm *swarm)
{
    const size_t nodes = of != NULL ? p2p_swarm_size(swarm) : 0;
    size_t slowest = 0, fastest = 0;

    for (size_t rank = 0; rank < nodes; rank++) {
        slowest = of[rank].local_steps < of[slowest].local_steps ? rank : slowest;
        fastest = of[rank].local_steps > of[fastest].local_steps ? rank : fastest;
    }
    for (size_t rank = 0; rank < nodes; rank++)
        if (nodes <= LINES_MAX || rank == slowest || rank == fastest)
            site_work_print(of[rank], swarm, rank);
}
