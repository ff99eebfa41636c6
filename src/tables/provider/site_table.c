/* The part of a table that belongs into the description of a swarm, and the file of one site. */
#include "core/base/fail.h"
#include "core/base/host.h"
#include "core/base/text.h"
#include "core/swarm/description.h"
#include "tables/data/scan.h"
#include "tables/data/site_options.h"
#include "tables/problems/built_in.h"

#include <p2popt/data.h>
#include <p2popt/unstable/table.h>
#include <stdlib.h>

p2p_status
p2p_swarm_set_table(p2p_swarm *swarm, const char *file)
{
    p2pi_origin shared = { .options = { "", 0 } };
    p2p_text spec;

    if (swarm == NULL || file == NULL)
        return p2pi_fail_null(__func__);
    if (swarm->values.data.s[0] == '\0')
        return p2p_fail(P2P_EINVAL, "%s: the description has no key data: expected no table", file);
    p2pi_origin_find(&shared, swarm->values.data.s); /* its file need not exist here */
    P2P_TRY(p2pi_options_join(&spec, shared.options, file));
    return p2p_swarm_set(swarm, "data", spec.s);
}

static const char *
kind_of(const p2pi_column_profile *column)
{
    if (column->level_count > 0)
        return "text";
    return column->count > 0 ? "number" : "any";
}

static p2p_status
list_columns(p2p_swarm *swarm, const p2pi_scan *scan)
{
    const p2pi_profile *p = &scan->profile;
    const size_t classes = p->columns[0].level_count > 0 ? p->columns[0].level_count : p->classes.count;
    const p2pi_problem_vt *problem = p2pi_problem_row(&swarm->values.problem);
    const bool has_two_classes = classes == 2 && problem != NULL && strcmp(problem->entry.name, "logistic") == 0;
    const size_t cap = (p->count + 2) * (P2P_TEXT_MAX + sizeof "number \n");
    char *text = calloc(cap, 1);
    p2p_status st;

    if (text == NULL)
        return p2pi_fail_memory("columns", cap);
    for (size_t i = 0; i < p->count; i++) {
        p2pi_text_append(text, cap, "%s %s\n", kind_of(&p->columns[i]), p->columns[i].name);
        for (size_t k = 0; i == 0 && has_two_classes && k < classes; k++)
            p2pi_text_append(text, cap, "class %s\n", p2pi_scan_class(scan, k).s);
    }
    st = p2pi_swarm_set_columns(swarm, text);
    free(text);
    return st;
}

/* Names that look like a row must not leave the site. The node reports the errors of the table. */
p2p_status
p2p_swarm_share_columns(p2p_swarm *swarm, p2p_text *shared)
{
    p2pi_origin origin;
    p2pi_scan *scan;
    p2p_status st = P2P_OK;

    P2P_TRY(p2pi_origin_find(&origin, swarm->values.data.s));
    if (p2pi_scan_of_site(&scan, swarm->values.data.s, &(p2pi_table_owner){ .name = "own" }) == P2P_OK &&
        scan->table.grid.names != NULL && !scan->table.grid.names_are_cells)
        st = list_columns(swarm, scan);
    p2pi_scan_destroy(&scan);
    P2P_TRY(st);
    p2p_text own = p2pi_options_shared(&origin, swarm->columns != NULL ? "skip|use" : "");
    *shared = p2pi_options_shared(&origin,
                                  swarm->columns != NULL ? "skip|use|" P2PI_READING_OPTIONS : P2PI_READING_OPTIONS);
    p2pi_text_append(shared->s, sizeof shared->s, ":%s", origin.input.path);
    p2pi_text_append(own.s, sizeof own.s, ":%s", origin.input.path);
    return p2p_swarm_set(swarm, "data", own.s);
}
