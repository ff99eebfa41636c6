/* Reports the results of a comparison as text, JSON and table files. */
#include "compare/compare_report.h"

#include "common/json_number.h"
#include "common/output_file.h"
#include "common/plugin_arguments.h"
#include "common/shell_word.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

static const p2p_standing *
standing_of(const compare_study *study, size_t i)
{
    return p2p_comparison_standing(study->contest.comparison, i);
}

/* The command repeats the first measuring seed. */
static void
print_command(FILE *out, const p2p_standing *s)
{
    char *words = trial_words_with_seed(s->text, s->first_seed), *rest = words;

    for (const char *word; (word = strsep(&rest, TRIAL_SEPARATOR)) != NULL;)
        fprintf(out, "%s ", shell_quoted(word).s);
    fprintf(out, "--seed %" PRIu64, s->first_seed);
    plugin_print_options(out);
    free(words);
}

static void
print_caption(FILE *out, const compare_study *study)
{
    const p2p_standing *s = standing_of(study, 0);

    fprintf(out, "Medians over seeds %" PRIu64 " to %" PRIu64 ", which were not used for tuning. %s is better.",
            s->first_seed, s->first_seed + s->seeds - 1, study->contest.contestants[0].maximise ? "Higher" : "Lower");
    fprintf(out, "%s\n", plugin_record());
}

p2p_status
compare_print(FILE *out, const compare_study *study)
{
    const char *table;

    P2P_TRY(p2p_comparison_table(study->contest.comparison, P2P_COMPARISON_TEXT, study->measure_text, &table));
    for (size_t i = 0; i < study->contest.count; i++) {
        fprintf(out, "%s: ", standing_of(study, i)->label);
        print_command(out, standing_of(study, i));
        fputc('\n', out);
        contest_print_candidates(out, standing_of(study, i));
    }
    fprintf(out, "\n%s\n", table);
    print_caption(out, study);
    return P2P_OK;
}

#define NOTICE "p2popt-lab compare: notice: "

void
compare_print_notices(FILE *out, const compare_study *study)
{
    const size_t methods = study->request->method_count;
    bool finite = false, spread = false;

    for (size_t i = 0; i < methods; i++) {
        const p2p_standing *s = standing_of(study, i);

        finite |= isfinite(s->score.median);
        spread |= s->score.high - s->score.low > 0;
        if (s->at_edge)
            fprintf(out, NOTICE "%s: the best value is at the edge of its grid: increase --candidates\n", s->label);
        if (s->too_short)
            fprintf(out, NOTICE "%s: its runs end too early for a verdict: increase --rounds\n", s->label);
    }
    if (!finite)
        fputs(NOTICE "no method has a finite median: increase --rounds or choose another --measure\n", out);
    else if (!spread)
        fputs(NOTICE "the results do not depend on the seed, so the verdicts hold only for this instance: try "
                     "--shard shuffled\n",
              out);
    if (isfinite(standing_of(study, 0)->score.median) && methods < study->contest.count &&
        standing_of(study, methods)->verdict != P2P_WORSE)
        fputs(NOTICE "the first method does not beat nodes without communication: try more heterogeneous data, such "
                     "as --shard dirichlet:alpha=0.3\n",
              out);
}

/* ---- JSON */

static json_t *
command_json(const p2p_standing *s)
{
    char *text = NULL;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    json_t *line;

    if (out == NULL)
        return NULL;
    print_command(out, s);
    line = fclose(out) == 0 ? json_text(text) : NULL;
    free(text);
    return line;
}

static json_t *
row_json(const p2p_standing *s, bool is_first)
{
    static const char *const verdicts[] = { "loses", "undecided", "wins" };
    json_t *candidates = json_array(), *scores = json_array();

    for (const p2p_candidate *c = s->candidates; c != NULL && c < s->candidates + s->candidate_count; c++)
        json_array_append_new(candidates, json_pack("{ss so sb}", "values", c->values, "score", json_number(c->score),
                                                    "refused", isnan(c->score) != 0));
    for (size_t k = 0; k < s->seeds; k++)
        json_array_append_new(scores, json_number(s->scores[k]));
    return json_pack("{ss so ss sb so so so so so so ss?}", "label", s->label, "command", command_json(s), "tuned",
                     s->values, "at_edge", s->at_edge, "resolution", json_number(s->resolution), "candidates",
                     candidates, "scores", scores, "median", json_number(s->score.median), "low",
                     json_number(s->score.low), "high", json_number(s->score.high), "verdict",
                     is_first ? NULL : verdicts[s->verdict - P2P_WORSE]);
}

json_t *
compare_json(const compare_study *study)
{
    const char *plugins = plugin_record();
    json_t *rows = json_array();

    for (size_t i = 0; i < study->contest.count; i++)
        if (json_array_append_new(rows, row_json(standing_of(study, i), i == 0)) != 0) {
            json_decref(rows);
            return NULL;
        }
    return json_pack("{ss sb sI ss so}", "measure", study->measure_text, "maximise",
                     study->contest.contestants[0].maximise, "first_seed",
                     (json_int_t)standing_of(study, 0)->first_seed, "plugins", plugins + strspn(plugins, " "), "rows",
                     rows);
}

/* ---- files */

static p2p_status
add_table(const compare_study *study, p2p_save *save, const char *folder, const char *name,
          p2p_comparison_format format)
{
    FILE *stream = NULL;
    const char *table;

    P2P_TRY(p2p_comparison_table(study->contest.comparison, format, study->measure_text, &table));
    P2P_TRY(output_open(save, folder, name, &stream));
    fprintf(stream, "%s%s", table, format == P2P_COMPARISON_LATEX ? "% " : "\n");
    print_caption(stream, study);
    return P2P_OK;
}

static p2p_status
add_json(const compare_study *study, p2p_save *save, const char *folder)
{
    FILE *stream = NULL;
    json_t *result = compare_json(study);
    p2p_status st;

    if (result == NULL)
        return p2p_fail(P2P_EIO, "the result cannot be written as JSON");
    st = output_open(save, folder, "result.json", &stream);
    if (st == P2P_OK) {
        json_dumpf(result, stream, JSON_INDENT(2));
        fputc('\n', stream);
    }
    json_decref(result);
    return st;
}

p2p_status
compare_save_tables(const compare_study *study, p2p_save *save, const char *folder)
{
    P2P_TRY(add_table(study, save, folder, "table.tex", P2P_COMPARISON_LATEX));
    P2P_TRY(add_table(study, save, folder, "table.md", P2P_COMPARISON_MARKDOWN));
    return add_json(study, save, folder);
}
