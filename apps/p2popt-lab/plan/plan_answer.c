/* Prints the predictions for one bandwidth, as text or JSON. */
#include "plan/plan_answer.h"

#include "common/json_number.h"
#include "common/terminal.h"

#include <stdio.h>
#include <string.h>

static double
sent(const plan_answer *self, const plan_row *r)
{
    step_compressor joined = { .pattern = r->plan.groups->compressor->pattern }; /* all groups as one message */
    double bytes = 0;

    for (const step_group *g = r->plan.groups; g < r->plan.groups + r->plan.count; g++) {
        bytes += step_sent(g->compressor, g->entries, self->net);
        joined.bytes.fixed += g->compressor->bytes.fixed + g->compressor->bytes.each * g->entries;
    }
    return self->profile->job.together ? step_sent(&joined, 0, self->net) : bytes;
}

static const char *
busiest(const step_load *l)
{
    if (l->network >= l->compute && l->network >= l->code)
        return "network";
    return l->compute >= l->code ? "compute" : "code";
}

static const plan_row *
best_of(const plan_answer *self)
{
    const plan_row *best = self->rows;

    for (const plan_row *r = self->rows; r < self->rows + self->count; r++)
        if (r->plan.seconds < best->plan.seconds)
            best = r;
    return best;
}

/* ---- for people */

static void
print_row(const plan_answer *self, const plan_row *r, int width)
{
    printf("%-*s %-8s %5zu %8s %8.3g %5.3g %% %8s  %s\n", width, r->compressor, r->how, r->plan.count,
           p2p_quantity_format(P2P_TIME, r->plan.seconds).s, self->rows->plan.seconds / r->plan.seconds,
           100 * step_alone(&self->profile->job) / r->plan.seconds, p2p_quantity_format(P2P_SIZE, sent(self, r)).s,
           busiest(&r->plan.load));
}

static void
print_layers(const plan_profile *profile, const plan_row *r)
{
    printf("\n%-28s %12s  %s\n", "layer of the best mixture", "entries", "compressor");
    for (size_t i = 0; i < r->plan.count; i++)
        printf("%-28s %12.0f  %s%s\n", profile->names[i], profile->job.layers[i].entries,
               r->plan.groups[i].compressor->name, r->plan.groups[i].second_thread ? ", second thread" : "");
}

/* A round of the run that the model was taken from. */
static void
print_measured(const plan_profile *run)
{
    double seconds = run->encode + run->decode + run->exchange;

    for (size_t i = 0; i < run->job.count; i++)
        seconds += run->job.layers[i].gap;
    if (run->exchange > 0)
        terminal_line(stdout, "measured without a compressor: %s per round, including %s to exchange vectors",
                      p2p_quantity_format(P2P_TIME, seconds).s, p2p_quantity_format(P2P_TIME, run->exchange).s);
}

static void
print_verdict(const plan_answer *self)
{
    const plan_row *best = best_of(self);

    putchar('\n');
    if (best == self->rows)
        printf("fastest per round: no compression\n");
    else
        terminal_line(stdout,
                      "fastest per round: %s, %.3g times as fast as without compression. It may need more rounds",
                      best->compressor, self->rows->plan.seconds / best->plan.seconds);
    if (isinf(self->needed))
        printf("no compression ratio reaches %g %% of the speed without a network\n", 100 * self->target);
    else
        terminal_line(stdout,
                      "if compression takes no time, a ratio of %.3g reaches %g %% of the speed without a network",
                      self->needed, 100 * self->target);
}

static int
longest_name(const plan_answer *self)
{
    size_t longest = strlen("compressor");

    for (const plan_row *r = self->rows; r < self->rows + self->count; r++)
        if (strlen(r->compressor) > longest)
            longest = strlen(r->compressor);
    return (int)longest;
}

void
plan_answer_print(const plan_answer *self)
{
    const int width = longest_name(self);

    printf("%zu nodes, %s per link, latency %s, a node alone %s\n", self->net->nodes, self->speed,
           p2p_quantity_format(P2P_TIME, self->net->latency).s,
           p2p_quantity_format(P2P_TIME, step_alone(&self->profile->job)).s);
    print_measured(self->profile);
    printf("%-*s %-8s %5s %8s %8s %7s %8s  %s\n", width, "compressor", "by", "parts", "a round", "speed-up",
           "scaling", "sent", "busiest");
    for (const plan_row *r = self->rows; r < self->rows + self->count; r++)
        print_row(self, r, width);
    if (self->mixture != NULL)
        print_layers(self->profile, self->mixture);
    print_verdict(self);
}

/* ---- JSON */

static json_t *
row_object(const plan_answer *self, const plan_row *r)
{
    json_t *parts = json_array(),
           *object = json_pack("{s:s, s:s, s:o, s:o, s:o, s:s, s:o}", "compressor", r->compressor, "by", r->how,
                               "seconds", json_number(r->plan.seconds), "scaling",
                               json_number(step_alone(&self->profile->job) / r->plan.seconds), "bytes_sent",
                               json_number(sent(self, r)), "busiest", busiest(&r->plan.load), "parts", parts);

    for (size_t i = 0; i < r->plan.count; i++) {
        const step_group *g = &r->plan.groups[i];

        json_array_append_new(parts, json_pack("{s:s, s:I, s:o, s:s, s:b}", "first", self->profile->names[g->first],
                                               "layers", (json_int_t)g->count, "entries", json_number(g->entries),
                                               "compressor", g->compressor->name, "second_thread", g->second_thread));
    }
    return object;
}

json_t *
plan_answer_json(const plan_answer *self)
{
    json_t *plans = json_array();

    for (const plan_row *r = self->rows; r < self->rows + self->count; r++)
        json_array_append_new(plans, row_object(self, r));
    return json_pack("{s:s, s:o, s:o, s:s, s:o, s:o}", "bandwidth", self->speed, "bytes_per_second",
                     json_number(self->net->bandwidth), "ratio_needed", json_number(self->needed), "quickest",
                     best_of(self)->compressor, "search_seconds", json_number(self->search_seconds), "plans", plans);
}
