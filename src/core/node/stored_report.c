/* Copies a report together with what it points to, because the original is valid only during its callback. */
#include "core/base/fail.h"

#include <p2popt/internal/node_details.h>
#include <stdlib.h>
#include <string.h>

/* Copy an array to *next, and advance that pointer. An empty array becomes NULL. */
static const void *
append(char **next, const void *array, size_t bytes)
{
    if (bytes == 0)
        return NULL;
    *next += bytes;
    return memcpy(*next - bytes, array, bytes);
}

p2p_status
p2p_stored_report_set(p2p_stored_report *self, const p2p_report *report)
{
    const char *parameters = report->parameters != NULL ? report->parameters : "";
    const size_t absences = report->absence_count * sizeof *report->absences;
    const size_t unconfirmed = report->unconfirmed_count * sizeof *report->unconfirmed;
    const size_t missing = report->missing_count * sizeof *report->missing;
    const size_t text = strlen(parameters) + 1, bytes = absences + unconfirmed + missing + text;
    p2p_report *copy = &self->report;
    char *next = realloc(self->arrays, bytes);

    if (next == NULL)
        return p2pi_fail_memory("report", bytes);
    self->arrays = next;
    self->statistics = *report->statistics;
    *copy = *report;
    copy->statistics = &self->statistics;
    copy->x.data = copy->personal.data = copy->prices.data = copy->warm_start.data = NULL;
    /* The text comes last, so that the arrays are aligned. */
    copy->absences = append(&next, report->absences, absences);
    copy->unconfirmed = append(&next, report->unconfirmed, unconfirmed);
    copy->missing = append(&next, report->missing, missing);
    copy->parameters = append(&next, parameters, text);
    p2p_report_set_verdict(copy, &self->verdict, p2p_report_record(report));
    return P2P_OK;
}

void
p2p_stored_report_clear(p2p_stored_report *self)
{
    free(self->arrays);
    *self = (p2p_stored_report){ .arrays = NULL };
}
