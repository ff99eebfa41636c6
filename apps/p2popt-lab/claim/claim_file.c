/* Finds and reads claim files. */
#include "claim/claim_file.h"

#include "claim/claim_formula.h"

#include <ctype.h>
#include <errno.h>
#include <math.h>
#include <p2popt/internal/suggestion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#define KEYWORDS                                                                                                     \
    "paper, claim, command, case, control, measure, best, minimum, tuning-seeds, part, expect, plot, "               \
    "modelled, verdict, note or reason"
#define PARTS "expected an entry \"expect\" in each part, and none before the first part"
#define SUFFIX ".claim"

enum { LABEL_MAX = 64, TUNING_SEEDS_MAX = 100 };

typedef struct {
    claim *claim;
    char *rest; /* of the file */
    unsigned line, next_line;
    const char *command; /* of the following cases */
} claim_reader;

/* ---- entries. Each function gets the words after the keyword, of which there is at least one. */

static p2p_status
too_many(const char *keyword)
{
    return p2p_fail(P2P_EPARSE, "too many entries \"%s\": the limit is %d", keyword, CLAIM_ITEMS);
}

static p2p_status
set_once(const char **field, const char *keyword, const char *words)
{
    if (*field != NULL)
        return p2p_fail(P2P_EPARSE, "duplicate entry \"%s\": expected only one", keyword);
    *field = words;
    return P2P_OK;
}

/* Returns case_count for an unknown label. */
static size_t
find_case(const claim *c, const char *label)
{
    size_t i = 0;

    while (i < c->case_count && strcmp(c->cases[i].label, label) != 0)
        i++;
    return i;
}

/* A comparison is created only to check the grids. */
static p2p_status
add_case(claim *c, const claim_case *added)
{
    p2p_comparison *check;
    p2p_status st;

    if (c->case_count == CLAIM_ITEMS)
        return too_many("case");
    if (find_case(c, added->label) < c->case_count)
        return p2p_fail(P2P_EPARSE, "case %s: an earlier case has this label", added->label);
    c->cases[c->case_count++] = *added;
    st = p2p_comparison_new(&check, &(p2p_contestant){ added->label, added->arguments, 0 }, 1, NULL);
    p2p_comparison_destroy(&check);
    return st;
}

static p2p_status
read_case(const claim_reader *r, char *words)
{
    const char *label = strsep(&words, " ");
    claim_case added = { .label = "",
                         .command = r->command,
                         .arguments = words != NULL ? words : "",
                         .replaces = CLAIM_NONE,
                         .goal = CLAIM_NONE,
                         .maximise = false,
                         .line = r->line,
                         .minimum = { NULL, 0 } };

    if (r->command == NULL)
        return p2p_fail(P2P_EPARSE, "case %s: expected an entry \"command\" before it", label);
    if (strlen(label) > LABEL_MAX)
        return p2p_fail(P2P_EPARSE, "case %s: expected a label of at most %d bytes", label, LABEL_MAX);
    strcpy(added.label, label);
    return add_case(r->claim, &added);
}

static p2p_status
read_control(const claim_reader *r, char *words)
{
    const char *label = strsep(&words, " ");
    const size_t replaced = find_case(r->claim, label);

    if (replaced == r->claim->case_count || words == NULL)
        return p2p_fail(P2P_EPARSE, "control %s: expected the label of an earlier case, and arguments", label);
    claim_case added = r->claim->cases[replaced];

    snprintf(added.label, sizeof added.label, "control of %s", label);
    added.arguments = words;
    added.replaces = replaced;
    added.line = r->line;
    return add_case(r->claim, &added);
}

static p2p_status
read_command(claim_reader *r, const char *words)
{
    if (strchr(words, '{') != NULL)
        return p2p_fail(P2P_EPARSE, "command with a grid: expected grids only in the entries case and control");
    r->command = words;
    return P2P_OK;
}

/* Returns measure_count for an unknown label. */
static size_t
find_measure(const claim *c, const char *label)
{
    size_t i = 0;

    while (i < c->measure_count && strcmp(c->measures[i].label, label) != 0)
        i++;
    return i;
}

static p2p_status
read_measure(claim *c, char *words)
{
    claim_measure m = { .label = strsep(&words, " ") };

    if (trial_measure_parse(&m.of_trial, words) != P2P_OK)
        return p2p_fail(P2P_EPARSE, "measure %s: %s", m.label, p2p_last_error());
    if (find_measure(c, m.label) < c->measure_count)
        return p2p_fail(P2P_EPARSE, "measure %s: an earlier measure has this label", m.label);
    if (c->measure_count == CLAIM_ITEMS)
        return too_many("measure");
    c->measures[c->measure_count++] = m;
    return P2P_OK;
}

/* The goal belongs to all earlier cases that have none. */
static p2p_status
read_best(claim *c, const char *words)
{
    const bool maximise = strncmp(words, "max ", 4) == 0;
    const size_t goal = maximise || strncmp(words, "min ", 4) == 0 ? find_measure(c, words + 4) : c->measure_count;
    size_t tuned = 0;

    if (goal == c->measure_count)
        return p2p_fail(P2P_EPARSE, "best %s: expected min or max, and the label of an earlier measure", words);
    for (claim_case *of_case = c->cases; of_case < c->cases + c->case_count; of_case++)
        if (of_case->goal == CLAIM_NONE) {
            of_case->goal = goal;
            of_case->maximise = maximise;
            tuned++;
        }
    return tuned > 0 ? P2P_OK : p2p_fail(P2P_EPARSE, "best %s: expected a case without a goal before it", words);
}

/* The minimum belongs to all earlier cases that have none. */
static p2p_status
read_minimum(claim *c, char *words)
{
    const char *field = strsep(&words, " ");
    char *end = NULL;
    const double value = words != NULL ? strtod(words, &end) : NAN;

    if (!isfinite(value) || *end != '\0' || c->case_count == 0 || c->cases[c->case_count - 1].minimum.field != NULL)
        return p2p_fail(P2P_EPARSE, "minimum %s: expected a field and a number, after a case without a minimum",
                        field);
    for (claim_case *of_case = c->cases; of_case < c->cases + c->case_count; of_case++)
        if (of_case->minimum.field == NULL)
            of_case->minimum = (contest_minimum){ field, value };
    return P2P_OK;
}

static p2p_status
read_tuning_seeds(claim *c, const char *words)
{
    char *end;

    c->tuning_seeds = strtoul(words, &end, 10);
    if (*end != '\0' || c->tuning_seeds < 1 || c->tuning_seeds > TUNING_SEEDS_MAX)
        return p2p_fail(P2P_EPARSE, "tuning-seeds %s: expected an integer from 1 to %d", words, TUNING_SEEDS_MAX);
    return P2P_OK;
}

static size_t
last_part(const claim *c)
{
    return c->part_count > 0 ? c->part_count - 1 : CLAIM_NONE;
}

static bool
has_empty_part(const claim *c)
{
    return c->part_count > 0 && (c->formula_count == 0 || c->formulas[c->formula_count - 1].part != last_part(c));
}

static p2p_status
read_part(claim *c, const char *words)
{
    if (has_empty_part(c) || (c->part_count == 0 && c->formula_count > 0))
        return p2p_fail(P2P_EPARSE, "part %s: " PARTS, words);
    if (c->part_count == CLAIM_ITEMS)
        return too_many("part");
    c->parts[c->part_count++] = words;
    return P2P_OK;
}

static p2p_status
read_verdict(claim *c, const char *words)
{
    static const char *const names[] = { "reproduced", "not reproduced", "undecided", "only modelled" };

    if (c->recorded != CLAIM_NO_VERDICT)
        return p2p_fail(P2P_EPARSE, "duplicate entry \"verdict\": expected only one");
    for (c->recorded = 0; c->recorded < CLAIM_NO_VERDICT; c->recorded++)
        if (strcasecmp(words, names[c->recorded]) == 0)
            return P2P_OK;
    return p2p_fail(P2P_EPARSE, "verdict %s: expected reproduced, not reproduced, undecided or only modelled", words);
}

static p2p_status
read_expect(const claim_reader *r, const char *words)
{
    claim *c = r->claim;

    if (c->formula_count == CLAIM_ITEMS)
        return too_many("expect");
    c->formulas[c->formula_count] = (claim_formula){ .text = words, .part = last_part(c), .line = r->line };
    return claim_formula_parse(&c->formulas[c->formula_count++], c);
}

static p2p_status
read_plot(claim *c, char *words)
{
    if (strchr(words, ' ') == NULL || strchr(words, ' ') != strrchr(words, ' '))
        return p2p_fail(P2P_EPARSE, "plot %s: expected two fields of run.jsonl", words);
    c->plot_x = strsep(&words, " ");
    return set_once(&c->plot_y, "plot", words);
}

static p2p_status
read_entry(claim_reader *r, char *words)
{
    const char *keyword = strsep(&words, " ");

    if (words == NULL)
        return p2p_fail(P2P_EPARSE, "\"%s\": expected a keyword and its value", keyword);
    if (strcmp(keyword, "paper") == 0)
        return set_once(&r->claim->paper, keyword, words);
    if (strcmp(keyword, "claim") == 0)
        return set_once(&r->claim->statement, keyword, words);
    if (strcmp(keyword, "note") == 0)
        return set_once(&r->claim->note, keyword, words);
    if (strcmp(keyword, "reason") == 0)
        return set_once(&r->claim->reason, keyword, words);
    if (strcmp(keyword, "modelled") == 0)
        return set_once(&r->claim->modelled, keyword, words);
    if (strcmp(keyword, "verdict") == 0)
        return read_verdict(r->claim, words);
    if (strcmp(keyword, "command") == 0)
        return read_command(r, words);
    if (strcmp(keyword, "control") == 0)
        return read_control(r, words);
    if (strcmp(keyword, "case") == 0)
        return read_case(r, words);
    if (strcmp(keyword, "measure") == 0)
        return read_measure(r->claim, words);
    if (strcmp(keyword, "best") == 0)
        return read_best(r->claim, words);
    if (strcmp(keyword, "minimum") == 0)
        return read_minimum(r->claim, words);
    if (strcmp(keyword, "tuning-seeds") == 0)
        return read_tuning_seeds(r->claim, words);
    if (strcmp(keyword, "part") == 0)
        return read_part(r->claim, words);
    if (strcmp(keyword, "expect") == 0)
        return read_expect(r, words);
    if (strcmp(keyword, "plot") == 0)
        return read_plot(r->claim, words);
    return p2p_fail(P2P_EPARSE, "\"%s\": expected " KEYWORDS "%s", keyword,
                    p2p_suggest(&(p2p_suggestion){ 0 }, keyword, strlen(keyword), KEYWORDS));
}

/* ---- files */

/* Join a line and its indented continuations in place, with single blanks between the words. */
static char *
next_entry(claim_reader *r)
{
    char *const entry = r->rest, *to = entry, *at = entry;

    r->line = r->next_line++;
    for (; *at != '\0' && (*at != '\n' || (*entry != '#' && isblank((unsigned char)at[1]))); at++) {
        r->next_line += *at == '\n';
        if (!isspace((unsigned char)*at))
            *to++ = *at;
        else if (to > entry && to[-1] != ' ')
            *to++ = ' ';
    }
    r->rest = at + (*at != '\0');
    to -= to > entry && to[-1] == ' ';
    *to = '\0';
    return entry;
}

static p2p_status
parse(claim *c)
{
    claim_reader r = { .claim = c, .rest = c->text, .next_line = 1 };

    while (*r.rest != '\0') {
        char *entry = next_entry(&r);

        if (*entry != '\0' && *entry != '#' && read_entry(&r, entry) != P2P_OK)
            return p2p_fail(P2P_EPARSE, "%s:%u: %s", c->path, r.line, p2p_last_error());
    }
    const bool has_experiment = c->case_count != 0 && c->measure_count != 0 && c->formula_count != 0;
    if (c->paper == NULL || c->statement == NULL || !has_experiment)
        return p2p_fail(P2P_EPARSE, "%s: expected the entries paper, claim, case, measure and expect", c->path);
    if (has_empty_part(c))
        return p2p_fail(P2P_EPARSE, "%s: part %s: " PARTS, c->path, c->parts[last_part(c)]);
    for (size_t i = 0; i < c->case_count; i++)
        if (strchr(c->cases[i].arguments, '{') != NULL && c->cases[i].goal == CLAIM_NONE)
            return p2p_fail(P2P_EPARSE, "%s:%u: a grid needs an entry \"best\" after it", c->path, c->cases[i].line);
    return P2P_OK;
}

static p2p_status
load(claim *c)
{
    FILE *file = fopen(c->path, "re");
    p2p_status st = P2P_OK;
    size_t size;

    if (file == NULL)
        return p2p_fail(P2P_EIO, "%s: %s", c->path, strerror(errno));
    size = fread(c->text, 1, sizeof c->text, file);
    if (ferror(file))
        st = p2p_fail(P2P_EIO, "%s: %s", c->path, strerror(errno));
    else if (size == sizeof c->text || strlen(c->text) != size)
        st = p2p_fail(P2P_EPARSE, "%s: expected text of less than %d bytes", c->path, CLAIM_FILE_SIZE);
    fclose(file);
    return st;
}

static p2p_status
unknown_claim(const char *name)
{
    p2p_suggestion best = { 0 };
    glob_t files;

    if (claim_list(&files) == P2P_OK) {
        for (size_t i = 0; i < files.gl_pathc; i++) {
            *strrchr(files.gl_pathv[i], '.') = '\0';
            p2p_suggest(&best, name, strlen(name), strrchr(files.gl_pathv[i], '/') + 1);
        }
        globfree(&files);
    }
    return p2p_fail(P2P_EINVAL, "claim \"%s\" is unknown: \"p2popt-lab claim\" lists the names%s", name, best.text);
}

static p2p_status
locate(claim *c, const char *name)
{
    const char *slash = strrchr(name, '/'), *base = slash != NULL ? slash + 1 : name, *dot = strrchr(base, '.');
    const bool has_suffix = dot != NULL && strcmp(dot, SUFFIX) == 0;
    char relative[CLAIM_PATH_SIZE];

    snprintf(c->name, sizeof c->name, "%.*s", has_suffix ? (int)(dot - base) : (int)strlen(base), base);
    if (slash != NULL || has_suffix) {
        snprintf(c->path, sizeof c->path, "%s", name);
        return P2P_OK;
    }
    snprintf(relative, sizeof relative, "claims/%s" SUFFIX, name);
    if (p2p_data_locate(c->path, sizeof c->path, relative) != P2P_OK || access(c->path, F_OK) != 0)
        return unknown_claim(name);
    return P2P_OK;
}

p2p_status
claim_read(claim *out, const char *name)
{
    memset(out, 0, sizeof *out);
    out->recorded = CLAIM_NO_VERDICT;
    P2P_TRY(locate(out, name));
    P2P_TRY(load(out));
    return parse(out);
}

p2p_status
claim_list(glob_t *out)
{
    char pattern[CLAIM_PATH_SIZE + sizeof "/*" SUFFIX];

    P2P_TRY(p2p_data_locate(pattern, CLAIM_PATH_SIZE, "claims"));
    if (glob(strcat(pattern, "/*" SUFFIX), 0, NULL, out) != 0)
        return p2p_fail(P2P_EIO, "%s: no such files: install p2popt, or set P2POPT_DATADIR", pattern);
    return P2P_OK;
}
