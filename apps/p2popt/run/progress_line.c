/* The progress line of a run. */
#include "run/progress_line.h"

#include "common/monotonic.h"
#include "common/progress.h"
#include "common/summary.h"
#include "run/slow_links.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

/* A run can end long before the round limit, through a convergence check or because a robust run has settled. */
static bool
runs_all_rounds(const p2p_swarm *swarm)
{
    const char *tolerance = p2p_swarm_get(swarm, "tolerance");
    const bool may_end_early = p2p_is_exact_method(p2p_swarm_spec(swarm, "method")->traits, false) ||
                               (p2p_swarm_spec(swarm, "aggregator")->traits & P2P_SPEC_ROBUST);

    return strcmp(tolerance, "0") == 0 || (strcmp(tolerance, "auto") == 0 && !may_end_early);
}

void
progress_line_begin(progress_line *self, const p2p_swarm *swarm, p2p_gap_kind gap)
{
    static const char *const names[] = { "f - f*", "duality gap", "distance to solution", "residual" };

    *self = (progress_line){ .starting = true, .gap_name = names[gap] };
    if (runs_all_rounds(swarm))
        self->last_round = (uint32_t)strtoul(p2p_swarm_get(swarm, "rounds"), NULL, 10);
    progress_begin("waiting for the first report");
}

void
progress_line_end(progress_line *self)
{
    if (self->starting)
        progress_end();
    self->starting = false;
    progress_clear();
}

void
progress_print_quality(FILE *out, double accuracy, double validation_loss, double validation_accuracy)
{
    if (!isnan(accuracy))
        fprintf(out, "  accuracy %.1f %%", 100 * accuracy);
    if (!isnan(validation_loss))
        fprintf(out, "  validation loss %.3g", validation_loss);
    if (!isnan(validation_accuracy))
        fprintf(out, " (accuracy %.1f %%)", 100 * validation_accuracy);
}

static void
print_number(FILE *out, const char *name, double value)
{
    if (!isnan(value))
        fprintf(out, "  %s %.2e", name, value);
}

/* A narrow terminal cuts the line, so the important numbers come first. */
static void
describe(FILE *out, const progress_line *self, const p2p_round_metrics *f)
{
    const double rounds = (double)f->round - self->first_round;
    const double round_time = rounds > 0 ? (monotonic_seconds() - self->first_time) / rounds : NAN;
    const double left = f->round < self->last_round ? (self->last_round - f->round) * round_time : NAN;

    fprintf(out, "round %u", (unsigned)f->round);
    print_number(out, isnan(f->gap) ? "objective" : self->gap_name, isnan(f->gap) ? f->value : f->gap);
    if (f->absent > 0)
        fprintf(out, "  %zu links down", f->absent);
    slow_links_print_count(f->standby, out);
    if (!isnan(left))
        fprintf(out, "  ETA %s", p2p_quantity_format(P2P_TIME, ceil(left)).s);
    progress_print_quality(out, f->accuracy, f->validation_loss, f->validation_accuracy);
    if (f->verdict.certificate == P2P_CERTIFICATE_NONE)
        print_number(out, summary_measure_label(f->verdict.measure), f->verdict.optimality);
    print_number(out, "consensus distance", f->consensus_distance);
    fprintf(out, "  %s sent per node", p2p_quantity_format(P2P_SIZE, f->bytes).s);
    if (!isnan(round_time))
        fprintf(out, "  %s per round", p2p_quantity_format(P2P_TIME, round_time).s);
}

void
progress_line_show(progress_line *self, const p2p_round_metrics *f)
{
    char line[256] = "";
    FILE *out;

    if (self->starting) {
        progress_line_end(self);
        self->first_round = f->round;
        self->first_time = monotonic_seconds();
    }
    if (!progress_is_due(true))
        return;
    out = fmemopen(line, sizeof line - 1, "w");
    if (out == NULL)
        return;
    describe(out, self, f);
    fclose(out);
    progress_show(line);
}
