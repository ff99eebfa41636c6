/* The labelled fields that `run` and `node` print when they finish. */
#include "common/summary.h"

#include "common/digits.h"
#include "common/swarm_arguments.h"
#include "common/terminal.h"

#include <p2popt/internal/node_details.h>
#include <p2popt/internal/swarm_details.h>
#include <p2popt/internal/units.h>
#include <stdlib.h>
#include <string.h>

void
summary_shorten_numbers(const char *spec, char *text, size_t size)
{
    size_t used = 0;

    while (*spec != '\0' && used + 32 < size) {
        char *end;

        if ((text[used++] = *spec++) != '=')
            continue;
        const double value = strtod(spec, &end);
        if (memchr(spec, '.', (size_t)(end - spec)) != NULL) {
            used += (size_t)snprintf(text + used, size - used, "%.3g", value);
            spec = end;
        }
    }
    text[used] = '\0';
}

void
summary_print_settings(FILE *out, const char *prefix, const p2p_swarm *swarm)
{
    char method[1024];

    summary_shorten_numbers(p2p_swarm_get(swarm, "method"), method, sizeof method);
    terminal_line(out, "%s%s of %zu %s", prefix, p2p_swarm_get(swarm, "topology"), p2p_swarm_size(swarm),
                  swarm_has_seats(swarm) ? "seats" : "nodes");
    terminal_line(out, "%s%s with %s", prefix, method, p2p_swarm_get(swarm, "compressor"));
}

static const char *
plural(size_t count)
{
    return count == 1 ? "" : "s";
}

/*
 * The status begins with the outcome, unless the run was interrupted or its outcome is neither success nor failure.
 */
static const char *
status_word(const summary_run *run)
{
    if (run->end == P2P_END_FAILED)
        return "failed";
    if (run->end == P2P_END_STOPPED)
        return "stopped";
    if (run->end == P2P_END_LEFT)
        return "left the swarm";
    if (run->outcome != P2P_CONVERGED && run->outcome != P2P_PARTIAL && run->outcome != P2P_NOT_CONVERGED)
        return "finished";
    return p2p_outcome_name(run->outcome);
}

static terminal_style
status_style(const summary_run *run)
{
    if (run->end == P2P_END_FAILED || run->outcome == P2P_NOT_CONVERGED || run->outcome == P2P_PARTIAL)
        return STYLE_ERROR;
    return run->outcome == P2P_CONVERGED ? STYLE_GOOD : STYLE_PLAIN;
}

void
summary_print_status(const summary_run *run)
{
    const char *word = status_word(run), *outcome = p2p_outcome_name(run->outcome);
    const bool adds_outcome = run->end != P2P_END_FAILED && strcmp(word, outcome) != 0;
    char rest[160];

    snprintf(rest, sizeof rest, " after %u round%s (%s%s)%s%s", (unsigned)run->rounds, plural(run->rounds),
             p2p_quantity_format(P2P_TIME, run->seconds).s, run->is_simulated ? " simulated" : "",
             adds_outcome ? "; " : "", adds_outcome ? outcome : "");
    summary_status_field(word, status_style(run), rest);
}

void
summary_print_run(const summary_run *run)
{
    const p2p_swarm *swarm = run->swarm;
    const bool has_parameters = run->parameters != NULL && run->parameters[0] != '\0';
    const size_t size = p2p_swarm_size(swarm);
    const char *directions = p2p_swarm_two_way_topology(swarm) != NULL ? " (used in both directions)" : "";
    char method[1024];

    summary_print_status(run);
    if (run->dim > 0)
        summary_field("Problem", "%s, %zu parameter%s", p2p_swarm_get(swarm, "problem"), run->dim, plural(run->dim));
    else
        summary_field("Problem", "%s", p2p_swarm_get(swarm, "problem"));
    summary_field("Network", "%zu %s%s, %s%s%s%s", size, swarm_has_seats(swarm) ? "seat" : "node", plural(size),
                  p2p_swarm_get(swarm, "topology"), directions, run->transport != NULL ? ", " : "",
                  run->transport != NULL ? run->transport : "");
    summary_shorten_numbers(has_parameters ? run->parameters : p2p_swarm_get(swarm, "method"), method, sizeof method);
    summary_field("Method", "%s, compressor %s", method, p2p_swarm_get(swarm, "compressor"));
}

void
summary_print_verdict(const p2p_verdict_record *verdict)
{
    const p2p_verdict_line text = p2p_verdict_describe(verdict);

    if (strcmp(text.s, p2p_outcome_name(verdict->outcome)) != 0)
        summary_field("Verdict", "%s", text.s);
}

void
summary_print_restart(const p2p_verdict_record *verdict)
{
    if (verdict->newton_restart)
        summary_field("Restart", "from a Newton point, which one node computed from the summed Jacobian or Hessian");
    if (verdict->lbfgs_restart)
        summary_field("Restart", "from an L-BFGS point, which one node computed from the summed gradients");
}

const char *
summary_measure_label(p2p_measure measure)
{
    if (measure == P2P_MEASURE_SUBOPTIMALITY_ESTIMATE)
        return "estimated f - f*";
    return measure == P2P_MEASURE_SUBOPTIMALITY_BOUND ? "error bound" : "relative residual";
}

void
summary_print_bound(const p2p_verdict_record *verdict, p2p_end end)
{
    char tolerance[48] = "";

    if (verdict->measure != P2P_MEASURE_SUBOPTIMALITY_BOUND)
        return;
    if (verdict->tolerance > 0)
        snprintf(tolerance, sizeof tolerance, " (tolerance %.3g)", verdict->tolerance);
    summary_field("Error bound", "f - f* <= %.3g%s%s", verdict->optimality,
                  end == P2P_END_TOLERANCE ? "" : " at the last convergence check", tolerance);
}

void
summary_print_scores(double accuracy, double validation_loss, double validation_accuracy)
{
    if (!isnan(accuracy))
        summary_field("Accuracy", "%.*g %% on the training data", PER_CENT(accuracy));
    if (!isnan(validation_accuracy))
        summary_field("Validation", "accuracy %.*g %%, loss %.3g", PER_CENT(validation_accuracy), validation_loss);
    else if (!isnan(validation_loss))
        summary_field("Validation", "loss %.3g", validation_loss);
}

void
summary_note_validation(summary_validation *self, uint32_t round, double loss)
{
    if (isnan(loss) || round == 0)
        return;
    self->last = loss;
    if (self->round == 0 || loss < self->least)
        *self = (summary_validation){ loss, loss, round };
}

void
summary_print_overfitting(const summary_validation *self)
{
    /* The noise of the iterates makes their least loss a few per cent too low. Chosen empirically. */
    static const double WELL_ABOVE = 1.2;

    if (self->least > 0 && self->last > WELL_ABOVE * self->least)
        summary_field("Overfitting",
                      "the validation loss rose to %.3g from its minimum of %.3g in round %u; try --rounds %u, or a "
                      "larger penalty lambda",
                      self->last, self->least, (unsigned)self->round, (unsigned)self->round);
}

void
summary_print_minibatches(uint64_t skipped, uint64_t clipped)
{
    if (skipped + clipped > 0)
        summary_field("Minibatches", "%llu gradient%s skipped as not finite, %llu clipped as too large",
                      (unsigned long long)skipped, plural(skipped), (unsigned long long)clipped);
}

double
summary_vector_bits(const p2p_swarm *swarm, size_t dim)
{
    return (double)dim * (strcmp(p2p_swarm_get(swarm, "dtype"), "f64") == 0 ? 64 : 32);
}

void
summary_print_traffic(const p2p_swarm *swarm, size_t dim, summary_traffic sent)
{
    const double full = summary_vector_bits(swarm, dim);

    summary_field("Traffic", "%s sent %s", p2p_quantity_format(P2P_SIZE, sent.bytes).s, sent.whose);
    if (sent.vectors > 0 && full > 0)
        summary_field(
            "Compression", "vectors at %.3g %% of full size (%s of %s each)", 100 * sent.bits / sent.vectors / full,
            p2p_quantity_format(P2P_SIZE, sent.bits / sent.vectors / 8).s, p2p_quantity_format(P2P_SIZE, full / 8).s);
}
