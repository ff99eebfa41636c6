#include "claim/claim_file.h"

#include "claim/claim_formula.h"

#include <ctype.h>
#include <errno.h>
#include <math.h>
#include <p2popt/suggestion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define KEYWORDS "paper, claim, command, case, measure, best, expect, plot, note or reason"
#define SUFFIX ".claim"

typedef struct {
    claim *claim;
    char *rest; /* of the file */
    unsigned line, next_line;
    const char *command; /* of the following cases */
} reader;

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
        return p2p_fail(P2P_EPARSE, "a second entry \"%s\": expected one", keyword);
    *field = words;
    return P2P_OK;
}

static p2p_status
count_variants(claim_case *c)
{
    const char *at = strchr(c->arguments, '{');

    if (at == NULL)
        return P2P_OK;
    if (strchr(at, '}') == NULL || strchr(at + 1, '{') != NULL)
        return p2p_fail(P2P_EPARSE, "\"%s\": expected at most one grid, such as {0.1|0.3}", at);
    for (; *at != '}'; at++)
        c->variants += *at == '|';
    return P2P_OK;
}

static p2p_status
read_case(const reader *r, char *words)
{
    claim *c = r->claim;
    const char *label = strsep(&words, " ");

    if (c->case_count == CLAIM_ITEMS)
        return too_many("case");
    if (r->command == NULL)
        return p2p_fail(P2P_EPARSE, "case %s: expected an entry \"command\" before it", label);
    for (size_t i = 0; i < c->case_count; i++)
        if (strcmp(c->cases[i].label, label) == 0)
            return p2p_fail(P2P_EPARSE, "case %s: an earlier case has this label", label);
    c->cases[c->case_count] = (claim_case){ label, r->command, words != NULL ? words : "", 1, r->line };
    return count_variants(&c->cases[c->case_count++]);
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

/* Returns 1 if the text is a number. It may have a unit if the field is a time or a size. */
static int
read_limit(const char *field, const char *text, double *limit)
{
    char *end;

    if (strstr(field, "seconds") != NULL)
        return p2p_quantity_parse(P2P_TIME, field, text, limit) == P2P_OK;
    if (strstr(field, "bits") != NULL)
        return p2p_quantity_parse(P2P_BITS, field, text, limit) == P2P_OK;
    if (strstr(field, "bytes") != NULL)
        return p2p_quantity_parse(P2P_SIZE, field, text, limit) == P2P_OK;
    *limit = strtod(text, &end);
    return *end == '\0' && isfinite(*limit);
}

/* Returns 1 if the words are "when FIELD <= NUMBER", or the same with ">=". */
static int
read_trigger(claim_measure *m, char *words)
{
    const char *when = strsep(&words, " "), *relation;

    m->trigger = strsep(&words, " ");
    relation = strsep(&words, " ");
    if (words == NULL || strcmp(when, "when") != 0)
        return 0;
    m->rising = strcmp(relation, ">=") == 0;
    return (m->rising || strcmp(relation, "<=") == 0) && read_limit(m->trigger, words, &m->limit);
}

static p2p_status
read_measure(claim *c, char *words)
{
    claim_measure m = { .label = strsep(&words, " ") };

    m.field = strsep(&words, " ");
    m.reading = words == NULL ? CLAIM_FINAL : strcmp(words, "tail") == 0 ? CLAIM_TAIL : CLAIM_WHEN;
    if (m.field == NULL || (m.reading == CLAIM_WHEN && !read_trigger(&m, words)))
        return p2p_fail(P2P_EPARSE, "measure %s: expected FIELD, FIELD tail, or FIELD when FIELD <=|>= NUMBER",
                        m.label);
    if (find_measure(c, m.label) < c->measure_count)
        return p2p_fail(P2P_EPARSE, "measure %s: an earlier measure has this label", m.label);
    if (c->measure_count == CLAIM_ITEMS)
        return too_many("measure");
    c->measures[c->measure_count++] = m;
    return P2P_OK;
}

static p2p_status
read_best(claim *c, const char *words)
{
    if (c->best_sign != 0)
        return p2p_fail(P2P_EPARSE, "a second entry \"best\": expected one");
    c->best_sign = (strncmp(words, "min ", 4) == 0) - (strncmp(words, "max ", 4) == 0);
    if (c->best_sign == 0 || (c->best = find_measure(c, words + 4)) == c->measure_count)
        return p2p_fail(P2P_EPARSE, "best %s: expected min or max, and the label of an earlier measure", words);
    return P2P_OK;
}

static p2p_status
read_expect(const reader *r, const char *words)
{
    claim *c = r->claim;

    if (c->formula_count == CLAIM_ITEMS)
        return too_many("expect");
    c->formulas[c->formula_count] = (claim_formula){ .text = words, .line = r->line };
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
read_entry(reader *r, char *words)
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
    if (strcmp(keyword, "case") == 0)
        return read_case(r, words);
    if (strcmp(keyword, "measure") == 0)
        return read_measure(r->claim, words);
    if (strcmp(keyword, "best") == 0)
        return read_best(r->claim, words);
    if (strcmp(keyword, "expect") == 0)
        return read_expect(r, words);
    if (strcmp(keyword, "plot") == 0)
        return read_plot(r->claim, words);
    if (strcmp(keyword, "command") != 0)
        return p2p_fail(P2P_EPARSE, "\"%s\": expected " KEYWORDS "%s", keyword,
                        p2p_suggest(&(p2p_suggestion){ 0 }, keyword, strlen(keyword), KEYWORDS));
    r->command = words;
    return P2P_OK;
}

/* ---- files */

/* Join a line and its indented continuations in place, with single blanks between the words. */
static char *
next_entry(reader *r)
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
    reader r = { .claim = c, .rest = c->text, .next_line = 1 };

    while (*r.rest != '\0') {
        char *entry = next_entry(&r);

        if (*entry != '\0' && *entry != '#' && read_entry(&r, entry) != P2P_OK)
            return p2p_fail(P2P_EPARSE, "%s:%u: %s", c->path, r.line, p2p_last_error());
    }
    if (c->paper == NULL || c->statement == NULL || c->case_count == 0 || c->measure_count == 0 ||
        c->formula_count == 0)
        return p2p_fail(P2P_EPARSE, "%s: expected the entries paper, claim, case, measure and expect", c->path);
    for (size_t i = 0; i < c->case_count; i++)
        if (c->cases[i].variants > 1 && c->best_sign == 0)
            return p2p_fail(P2P_EPARSE, "%s:%u: a grid needs an entry \"best\"", c->path, c->cases[i].line);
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
    const int has_suffix = dot != NULL && strcmp(dot, SUFFIX) == 0;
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
    p2p_status st;

    memset(out, 0, sizeof *out);
    if ((st = locate(out, name)) != P2P_OK || (st = load(out)) != P2P_OK)
        return st;
    return parse(out);
}

p2p_status
claim_list(glob_t *out)
{
    char pattern[CLAIM_PATH_SIZE + sizeof "/*" SUFFIX];
    const p2p_status st = p2p_data_locate(pattern, CLAIM_PATH_SIZE, "claims");

    if (st == P2P_OK && glob(strcat(pattern, "/*" SUFFIX), 0, NULL, out) != 0)
        return p2p_fail(P2P_EIO, "%s: no such files: install p2popt, or set P2POPT_DATADIR", pattern);
    return st;
}
