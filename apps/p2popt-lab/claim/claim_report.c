/* Prints the results of experiments as text or Markdown. */
#include "claim/claim_report.h"

#include <math.h>
#include <stdlib.h>

enum { DIGITS = 3, DIGITS_MAX = 12 };

static const char *const verdicts[] = { "reproduced", "NOT reproduced", "undecided", "only modelled" };

static void
print_parts(FILE *out, const claim_experiment *e)
{
    for (size_t part = 0; part < e->claim->part_count; part++)
        fprintf(out, "    %-15s %s\n", verdicts[e->parts[part]], e->claim->parts[part]);
}

/* Returns true if the formula is the first one of a part. */
static bool
begins_part(const claim *c, size_t f)
{
    return c->part_count > 0 && (f == 0 || c->formulas[f].part != c->formulas[f - 1].part);
}

/* The reason of the file belongs to its recorded verdict. */
static const char *
reason_of(const claim_experiment *e)
{
    const claim *c = e->claim;

    if (e->verdict == CLAIM_MODELLED)
        return c->modelled;
    if (e->verdict == CLAIM_REPRODUCED || c->reason == NULL)
        return "";
    return c->recorded == e->verdict || c->recorded == CLAIM_NO_VERDICT ? c->reason : "";
}

static void
print_median(FILE *out, int digits, p2p_median value)
{
    fprintf(out, "%.*g", digits, value.median);
    if (value.low < value.high)
        fprintf(out, " (%.*g to %.*g)", digits, value.low, digits, value.high);
}

/* The sides of an inequality get more digits if they would otherwise look equal. */
static int
digits_of(double left, double right)
{
    const double difference = fabs(left - right) / fmax(fabs(left), fabs(right));

    return difference > 0 ? (int)fmin(fmax(DIGITS, 1 - floor(log10(difference))), DIGITS_MAX) : DIGITS;
}

static void
print_check(FILE *out, const claim_experiment *e, size_t f, const claim_check *check)
{
    static const char *const doubts[] = { "", ", but better tuning could change this",
                                          ", but more rounds could change this" };
    static const char *const results[] = { "FAILS", "is undecided", "holds" };
    const int digits = digits_of(check->left.median, check->right.median);

    print_median(out, digits, check->left);
    fprintf(out, " %s ", e->claim->formulas[f].relation);
    print_median(out, digits, check->right);
    fprintf(out, " %s (true for %zu of %zu seeds%s)", results[check->result - P2P_WORSE], check->holding,
            e->contest.seeds, doubts[check->doubt]);
}

static void
print_controls(FILE *out, const claim_experiment *e, const char *before, const char *after)
{
    const claim *c = e->claim;

    for (size_t i = 0; i < c->case_count; i++) {
        const size_t f = e->controls[i].formula;

        if (c->cases[i].replaces == CLAIM_NONE)
            continue;
        fprintf(out, "%sWith a no-communication control in place of %s: ", before,
                c->cases[c->cases[i].replaces].label);
        if (f != CLAIM_NONE)
            print_check(out, e, f, &e->controls[i].check);
        if (f == CLAIM_NONE || e->controls[i].check.result != P2P_WORSE)
            fprintf(out, "%sno inequality fails, so the setting shows nothing", f != CLAIM_NONE ? "; " : "");
        fputs(after, out);
    }
    if (e->lacks_control)
        fprintf(out, "%sThe file compares accuracies without a control, so the setting shows nothing%s", before,
                after);
}

static void
print_case(FILE *out, const claim_experiment *e, size_t i)
{
    const p2p_standing *standing = p2p_comparison_standing(e->contest.comparison, i);
    char *words = trial_words_with_seed(standing->text, standing->first_seed);
    int diverged = 0;

    fprintf(out, "\n%s: ", standing->label);
    for (const char *at = words; at != NULL && *at != '\0'; at++)
        fputc(*at == *TRIAL_SEPARATOR ? ' ' : *at, out);
    fputc('\n', out);
    free(words);
    contest_print_candidates(out, standing);
    for (size_t s = 0; s < standing->seeds; s++)
        diverged += contest_outcome(&e->contest, i, s)->diverged;
    if (diverged > 0)
        fprintf(out, "    diverged with %d of %zu seeds\n", diverged, standing->seeds);
    for (size_t m = 0; m < e->claim->measure_count; m++) {
        const p2p_median value = claim_experiment_median(e, i, m);

        if (isnan(value.median))
            continue;
        fprintf(out, "    %-12s ", e->claim->measures[m].label);
        print_median(out, DIGITS, value);
        fputc('\n', out);
    }
}

void
claim_print_report(FILE *out, const claim_experiment *e)
{
    const claim *c = e->claim;
    const unsigned long long seed = p2p_comparison_standing(e->contest.comparison, 0)->first_seed;

    fprintf(out, "Claim: %s\nPaper: %s\nFile:  %s\n", c->statement, c->paper, c->path);
    fprintf(out, "Numbers are medians of the seeds %llu to %llu, with their %s if they differ.\n", seed,
            seed + e->contest.seeds - 1, e->contest.seeds == CLAIM_SEEDS ? "95% interval" : "range");
    for (size_t i = 0; i < c->case_count; i++)
        print_case(out, e, i);
    for (size_t f = 0; f < c->formula_count; f++) {
        if (begins_part(c, f))
            fprintf(out, "%s\nPart: %s", f > 0 ? "\n" : "", c->parts[c->formulas[f].part]);
        fprintf(out, "\nExpected: %s\n    ", c->formulas[f].text);
        print_check(out, e, f, &e->checks[f]);
    }
    print_controls(out, e, "\n", "");
    fprintf(out, "\n\nCPU: %.1f s in %zu runs\n%s: %s\n", e->cpu_seconds, e->runs, c->name, verdicts[e->verdict]);
    print_parts(out, e);
    if (*reason_of(e) != '\0')
        fprintf(out, "Reason: %s\n", reason_of(e));
    if (c->note != NULL)
        fprintf(out, "Note: %s\n", c->note);
}

void
claim_print_line(FILE *out, const claim_experiment *e)
{
    size_t worst = 0;

    for (size_t f = 1; f < e->claim->formula_count; f++)
        if (e->checks[f].result < e->checks[worst].result)
            worst = f;
    fprintf(out, "%-20s %-15s %5.1f s  %s: ", e->claim->name, verdicts[e->verdict], e->cpu_seconds,
            e->claim->formulas[worst].text);
    print_check(out, e, worst, &e->checks[worst]);
    if (e->verdict == CLAIM_UNDECIDED && e->checks[worst].result == P2P_BETTER)
        fputs(", but no control fails", out);
    fputc('\n', out);
    print_parts(out, e);
}

/* ---- the table */

static void
print_text(FILE *out, const char *text)
{
    fputc(' ', out);
    for (; *text != '\0'; text++)
        fprintf(out, "%s%c", *text == '|' ? "\\" : "", *text);
    fputc(' ', out);
}

static void
print_cell(FILE *out, const char *text)
{
    fputc('|', out);
    print_text(out, text);
}

static void
begin_row(FILE *out, const claim *c, const char *verdict)
{
    print_cell(out, c->name);
    print_cell(out, c->paper);
    print_cell(out, c->statement);
    print_cell(out, verdict);
}

void
claim_print_head(FILE *out)
{
    fputs("| name | paper | claim | verdict | measured: median (95% interval) | reason | note |\n"
          "| --- | --- | --- | --- | --- | --- | --- |\n",
          out);
}

void
claim_print_row(FILE *out, const claim_experiment *e)
{
    begin_row(out, e->claim, verdicts[e->verdict]);
    for (size_t f = 0; f < e->claim->formula_count; f++) {
        const size_t part = e->claim->formulas[f].part;

        fputs(f == 0 ? "|" : "<br>", out);
        if (begins_part(e->claim, f)) {
            print_text(out, e->claim->parts[part]);
            fprintf(out, "**%s** <br>", verdicts[e->parts[part]]);
        }
        fprintf(out, " `%s`: ", e->claim->formulas[f].text);
        print_check(out, e, f, &e->checks[f]);
        fputc(' ', out);
    }
    print_controls(out, e, "<br> ", " ");
    print_cell(out, reason_of(e));
    print_cell(out, e->claim->note != NULL ? e->claim->note : "");
    fputs("|\n", out);
}

void
claim_print_failed_row(FILE *out, const claim *c, const char *error)
{
    begin_row(out, c, "FAILED to run");
    print_cell(out, "");
    print_cell(out, error);
    print_cell(out, "");
    fputs("|\n", out);
}
