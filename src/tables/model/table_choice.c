/* Derives the data spec and the problem spec from a data file and its label column. */
#include "core/base/fail.h"
#include "core/base/host.h"
#include "core/base/sized.h"
#include "core/base/spec.h"
#include "core/base/text.h"
#include "tables/data/partition.h"
#include "tables/data/table/cells.h"
#include "tables/data/table/column_gaps.h"
#include "tables/data/table/column_names.h"
#include "tables/data/table/column_verdict.h"
#include "tables/data/table/markers.h"
#include "tables/problems/built_in.h"

#include <p2popt/internal/table.h>
#include <p2popt/unstable/spec_traits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { CLASSES_MAX = 10 }; /* More distinct integers are quantities. */
enum { LISTED = 6 };       /* columns in one reason */
enum { GAPS_LISTED = 20 }; /* The user may want these columns back. */
enum { LIST_BYTES = 2 * P2P_TEXT_MAX };

typedef struct {
    p2p_table_choice choice;
    p2pi_shard_rule rule;
    p2pi_origin origin;
    p2pi_survey survey;
    p2pi_gap_role *gap_roles; /* of each column of the survey */
    bool by_number;           /* the names of the columns do not fit into a spec */
    bool needs_header;
    char label[LIST_BYTES], skip[LIST_BYTES], text[LIST_BYTES], na[LIST_BYTES];
} chooser;

#define EXPLAIN(self, ...) p2pi_text_append((self)->choice.reasons, sizeof(self)->choice.reasons, __VA_ARGS__)

/* ---- options of the data */

static bool
is_given(const chooser *self, const char *key)
{
    return p2pi_spec_has_key(self->origin.options, key);
}

/* Returns true if the features are the row and the column of a matrix entry, which must stay as they are. */
static bool
has_index_columns(const chooser *self)
{
    return (p2p_spec_traits("problem", self->choice.problem_spec.s) & P2P_SPEC_INDICES) != 0;
}

/* Scaling moves the origin, which only an intercept can undo. */
static bool
adds_scale(const chooser *self)
{
    return !is_given(self, "scale") && !has_index_columns(self) &&
           !(p2p_spec_traits("problem", self->choice.problem_spec.s) & P2P_SPEC_NO_INTERCEPT);
}

static void
add_word(char list[LIST_BYTES], const char *word)
{
    const bool encloses = strpbrk(word, ",/") != NULL || word[0] == '(';

    p2pi_text_append(list, LIST_BYTES, encloses ? "%s(%s)" : "%s%s", list[0] != '\0' ? "/" : "", word);
}

/* A colon ends the options, and parentheses must be balanced. */
static bool
fits_into_spec(const char *name)
{
    int depth = 0;

    for (const char *c = name; *c != '\0' && depth >= 0; c++)
        depth += (*c == '(') - (*c == ')');
    return depth == 0 && name[0] != '\0' && strchr(name, ':') == NULL;
}

static void
add_column(const chooser *self, char list[LIST_BYTES], size_t i)
{
    const p2pi_table *table = &self->survey.table;
    const size_t k = table->roles.used[i];

    if (table->grid.names != NULL && fits_into_spec(table->grid.names[k]) && (i == 0 || !self->by_number))
        add_word(list, table->grid.names[k]);
    else
        p2pi_text_append(list, LIST_BYTES, "%s%zu", list[0] != '\0' ? "/" : "", k + 1);
}

static void
add_option(char *spec, size_t cap, const char *key, const char *value)
{
    if (value[0] != '\0')
        p2pi_text_append(spec, cap, ",%s=%s", key, value);
}

/* Returns false if the spec is too long. */
static bool
write_data_spec(chooser *self)
{
    p2pi_span options = self->origin.options, option, rest, key;
    char spec[2 * P2P_TEXT_MAX] = "";

    p2pi_text_append(spec, sizeof spec, "%s:label=%s", self->origin.format->entry.name, self->label);
    add_option(spec, sizeof spec, "skip", self->skip);
    add_option(spec, sizeof spec, "text", self->text);
    add_option(spec, sizeof spec, "na", self->rule.own && !is_given(self, "na") ? "auto" : self->na);
    add_option(spec, sizeof spec, "header", self->needs_header ? "yes" : "");
    add_option(spec, sizeof spec, "missing", is_given(self, "missing") ? "" : "drop");
    add_option(spec, sizeof spec, "scale", adds_scale(self) ? "standard" : "");
    while (options.len > 0 && p2pi_span_next(&options, ',', &option)) {
        rest = option;
        p2pi_span_next(&rest, '=', &key);
        if (!p2pi_span_is(key, "label") && !p2pi_span_is(key, "skip") && !p2pi_span_is(key, "text"))
            p2pi_text_append(spec, sizeof spec, ",%.*s", (int)option.len, option.at);
    }
    p2pi_text_append(spec, sizeof spec, ":%s", self->origin.input.path);
    return snprintf(self->choice.data_spec.s, P2P_TEXT_MAX, "%s", spec) < P2P_TEXT_MAX;
}

/* ---- reading */

static p2p_status
survey(chooser *self)
{
    p2pi_survey_close(&self->survey);
    return p2pi_survey_open(&self->survey, &self->origin, self->rule.column.s);
}

/* The reader may take a header for a row. A name as the label shows that there is a header. */
static p2p_status
survey_with_header(chooser *self)
{
    const p2pi_grid *grid = &self->survey.table.grid;
    const p2p_status st = survey(self);

    if (st != P2P_EINVAL || grid->names != NULL || grid->sheet == NULL || is_given(self, "header"))
        return st;
    self->origin.input.param.header = P2PI_YES;
    if ((self->needs_header = survey(self) == P2P_OK))
        return P2P_OK;
    self->origin.input.param.header = P2PI_GUESSED;
    return survey(self);
}

/* The option na replaces the usual words, so the list repeats them. */
static p2p_status
survey_with_markers(chooser *self)
{
    p2p_text found = { "" };

    if (!is_given(self, "na"))
        p2pi_markers_list(&self->survey, &found);
    if (found.s[0] == '\0')
        return P2P_OK;
    EXPLAIN(self, P2PI_MARKER_NOTICE "\n", found.s);
    strcpy(self->na, found.s);
    for (const char *const *word = p2pi_usual_missing; *word != NULL; word++)
        add_word(self->na, *word);
    snprintf(self->origin.input.param.na.s, P2P_TEXT_MAX, "%.255s", self->na);
    return survey(self);
}

static p2p_status
refuse_spoiled(const chooser *self, size_t i)
{
    const p2pi_column_facts *c = &self->survey.columns[i];
    const p2pi_quantities q = p2pi_levels_quantities(&c->levels);
    const char *word = q.odd != NULL && c->numbers < c->words ? q.odd : p2pi_levels_at(&c->levels, 0)->word;

    return p2p_fail(P2P_EINVAL,
                    "column %s has numbers, but also \"%.40s\": correct it, or write csv:na=WORD:FILE for a missing "
                    "value, csv:text=COLUMN:FILE for categories%s",
                    p2pi_survey_title(&self->survey, i).s, word,
                    i > 0 ? ", or csv:skip=COLUMN:FILE to leave the column out" : "");
}

/* ---- the label */

static bool
is_text(const chooser *self, size_t i)
{
    const p2pi_roles *roles = &self->survey.table.roles;

    return self->survey.columns[i].words > 0 || roles->types[roles->used[i]] == P2PI_CATEGORIES;
}

static p2p_status
check_label(const chooser *self)
{
    const p2pi_title title = p2pi_survey_title(&self->survey, 0);

    switch (p2pi_column_verdict(&self->survey, 0)) {
    case P2PI_COLUMN_EMPTY:
        return p2p_fail(P2P_EINVAL, "the label %s has no values: choose another column", title.s);
    case P2PI_COLUMN_CONSTANT:
        if (self->rule.own && self->choice.problem != NULL)
            return P2P_OK;
        return p2p_fail(P2P_EINVAL, "the label %s has the same value in all rows: choose another column%s", title.s,
                        self->rule.own ? ", or name the problem of the sites, such as logistic" : "");
    case P2PI_COLUMN_SPOILED:
        return refuse_spoiled(self, 0);
    case P2PI_COLUMN_FREE_TEXT:
        return p2p_fail(P2P_EINVAL,
                        "the label %s has too many different texts for classes, such as \"%.40s\": choose another "
                        "column, write plain numbers, or confirm the classes with csv:text=COLUMN:FILE",
                        title.s, self->survey.columns[0].levels.sorted[0].word);
    default:
        return P2P_OK;
    }
}

/* Chooses the problem if a data option implies it, and returns false otherwise. */
static bool
choose_by_option(chooser *self)
{
    static const struct {
        const char *option, *problem, *model;
    } rows[] = { { "trials", "logistic", "logistic regression" }, { "exposure", "poisson", "Poisson regression" } };

    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        if (is_given(self, rows[i].option)) {
            snprintf(self->choice.problem_spec.s, P2P_TEXT_MAX, "%s", rows[i].problem);
            EXPLAIN(self, "the data set has the option %s, so the model is %s\n", rows[i].option, rows[i].model);
            return true;
        }
    return false;
}

/*
 * Softmax regression has no table of coefficients. Its penalty makes the optimum unique, also for separable classes.
 */
static void
choose_problem(chooser *self)
{
    const p2pi_column_facts *c = &self->survey.columns[0];
    const size_t distinct = p2pi_facts_distinct(c);
    const bool is_code = !c->has_fraction && distinct <= CLASSES_MAX && 2 * distinct < self->survey.rows;
    const bool is_binary = distinct == 2, has_classes = is_binary || is_text(self, 0) || is_code;
    const char *classifier = is_binary ? "logistic" : "softmax:lambda=0.001";

    snprintf(self->choice.problem_spec.s, P2P_TEXT_MAX, "%s", has_classes ? classifier : "least-squares");
    EXPLAIN(self, "label %s has ", p2pi_survey_title(&self->survey, 0).s);
    if (!has_classes)
        EXPLAIN(self, "numbers, so the model is linear regression");
    else if (c->distinct_numbers > P2PI_SURVEY_DISTINCT || distinct > P2PI_LEVELS_MAX)
        EXPLAIN(self, "many classes, so the model is softmax regression");
    else
        EXPLAIN(self, "%zu classes, so the model is %s regression", distinct, is_binary ? "logistic" : "softmax");
    EXPLAIN(self, "\n");
    if (is_code && !is_binary && !is_text(self, 0))
        EXPLAIN(self, "if these integers are quantities, the problem least-squares fits a linear regression instead, "
                      "and poisson fits counts\n");
}

/* Classifiers take the numbers 0 to K-1, 1 to K, and -1 and +1 as they are. */
static bool
label_needs_text(const chooser *self)
{
    const p2pi_column_facts *c = &self->survey.columns[0];
    const p2pi_classes classes = p2pi_classes_of(c->values, c->distinct_numbers);
    size_t count = 0;
    double scale, shift;

    if (is_text(self, 0))
        return p2pi_column_verdict(&self->survey, 0) == P2PI_COLUMN_CODES;
    if (!p2pi_problem_has_classes(self->choice.problem_spec.s) || is_given(self, "trials"))
        return false;
    return c->distinct_numbers <= P2PI_SURVEY_DISTINCT &&
           p2pi_classes_numbers(&classes, &count, &scale, &shift) != P2P_OK;
}

/* Rejects two text labels whose positive class is not evident. The problem would do so too, but at a site that
 * happens only after the others have joined. */
static p2p_status
check_event(const chooser *self)
{
    const p2pi_levels *texts = &self->survey.columns[0].levels;
    const char *problem = self->choice.problem_spec.s;

    if (texts->count != 2 || strcmp(problem, "logistic") != 0)
        return P2P_OK;
    return p2pi_event_require_evident(texts->sorted[0].word, texts->sorted[1].word, problem);
}

/* ---- the features */

/* Adjusts the verdict on column i. The option `use` keeps a column that looks like an identifier or free text. A
 * column that is empty or constant in a site's local file is kept, because it may vary at other sites. */
static p2pi_column_quality
verdict_of(const chooser *self, size_t i)
{
    const p2pi_column_quality verdict = p2pi_column_verdict(&self->survey, i);

    if (self->gap_roles[i] == P2PI_GAPS_TOO_MANY)
        return P2PI_COLUMN_GAPS;
    /* Both indices are needed beside the label, even if they are constant or have names such as user_id. */
    if (self->survey.table.roles.count == 3 && verdict != P2PI_COLUMN_SPOILED && has_index_columns(self))
        return P2PI_COLUMN_PLAIN;
    if (verdict == P2PI_COLUMN_IDENTIFIER || verdict == P2PI_COLUMN_FREE_TEXT)
        return is_given(self, "use") ? P2PI_COLUMN_PLAIN : verdict;
    return self->rule.own && (verdict == P2PI_COLUMN_EMPTY || verdict == P2PI_COLUMN_CONSTANT) ? P2PI_COLUMN_PLAIN
                                                                                               : verdict;
}

/* Returns true if the option use, text or reference names the column. */
static bool
is_named(const chooser *self, size_t i)
{
    const p2pi_table *table = &self->survey.table;
    const size_t k = table->roles.used[i];
    p2pi_span references = p2pi_span_of(self->origin.input.param.reference.s), word, name;

    while (table->grid.names != NULL && p2pi_next_word(&references, &word))
        if (p2pi_span_next(&word, '=', &name) && p2pi_names_find(&table->grid, name) == k)
            return true;
    return is_given(self, "use") || table->roles.types[k] == P2PI_CATEGORIES;
}

/* Marks the columns whose missing values ("gaps") would cause most rows to be dropped. */
static p2p_status
weigh_gaps(chooser *self)
{
    const p2pi_table *table = &self->survey.table;

    self->gap_roles = p2pi_arena_array(table->grid.arena, table->roles.count, sizeof *self->gap_roles);
    if (self->gap_roles == NULL)
        return P2P_ENOMEM;
    if (is_given(self, "missing"))
        return P2P_OK;
    self->gap_roles[0] = P2PI_GAPS_REQUIRED;
    for (size_t i = 1; i < table->roles.count; i++)
        if (verdict_of(self, i) <= P2PI_COLUMN_CODES)
            self->gap_roles[i] = is_named(self, i) ? P2PI_GAPS_REQUIRED : P2PI_GAPS_OPTIONAL;
    return p2pi_gaps_choose(&self->survey, self->gap_roles);
}

static void
explain_columns(chooser *self, p2pi_column_quality verdict, const char *finding)
{
    const size_t listed = verdict == P2PI_COLUMN_GAPS ? GAPS_LISTED : LISTED;
    size_t count = 0;

    for (size_t i = 1; i < self->survey.table.roles.count; i++)
        if (verdict_of(self, i) == verdict && count++ < listed)
            EXPLAIN(self, "%s%s%.42s", count == 1 ? finding : "", count == 1 ? ": " : ", ",
                    p2pi_survey_title(&self->survey, i).s);
    if (count > listed)
        EXPLAIN(self, " and %zu more", count - listed);
    if (count > 0)
        EXPLAIN(self, "\n");
}

static p2p_status
list_columns(chooser *self)
{
    size_t features = 0;

    strcpy(self->skip, self->origin.input.param.skip.s);
    strcpy(self->text, self->origin.input.param.text.s);
    if (label_needs_text(self))
        add_column(self, self->text, 0);
    for (size_t i = 1; i < self->survey.table.roles.count; i++) {
        const p2pi_column_quality verdict = verdict_of(self, i);

        if (verdict == P2PI_COLUMN_SPOILED)
            return refuse_spoiled(self, i);
        if (verdict != P2PI_COLUMN_PLAIN)
            add_column(self, verdict == P2PI_COLUMN_CODES ? self->text : self->skip, i);
        features += verdict == P2PI_COLUMN_PLAIN || verdict == P2PI_COLUMN_CODES;
    }
    if (features > 0)
        return P2P_OK;
    return p2p_fail(P2P_EINVAL,
                    "no feature remains, because the other columns, such as %s, are identifiers, free text or "
                    "constant: add a column of numbers, or write csv:text=COLUMN:FILE for categories",
                    p2pi_survey_title(&self->survey, 1).s);
}

static void
explain_gaps(chooser *self)
{
    size_t worst = 0, most = 0;

    for (size_t i = 1; i < self->survey.table.roles.count; i++) {
        const size_t gaps = p2pi_survey_gaps(&self->survey, i);

        if (gaps > most && verdict_of(self, i) <= P2PI_COLUMN_CODES)
            worst = i, most = gaps;
    }
    if (most > 0 && !is_given(self, "missing"))
        EXPLAIN(self, "rows with a missing value are left out; column %s has the most, %zu of %zu\n",
                p2pi_survey_title(&self->survey, worst).s, most, self->survey.rows);
}

static p2p_status
choose_columns(chooser *self)
{
    P2P_TRY(weigh_gaps(self));
    P2P_TRY(list_columns(self));
    self->label[0] = '\0';
    add_column(self, self->label, 0);
    self->by_number = !write_data_spec(self);
    if (self->by_number)
        P2P_TRY(list_columns(self));
    explain_columns(self, P2PI_COLUMN_IDENTIFIER, "left out as identifiers");
    explain_columns(self, P2PI_COLUMN_FREE_TEXT, "left out for having too many distinct values");
    explain_columns(self, P2PI_COLUMN_CONSTANT, "left out as constant");
    explain_columns(self, P2PI_COLUMN_EMPTY, "left out as empty");
    explain_columns(self, P2PI_COLUMN_GAPS, "left out because their missing values would cost most of the rows");
    explain_columns(self, P2PI_COLUMN_CODES, "columns that mix numbers and words are read as categories");
    explain_gaps(self);
    return P2P_OK;
}

/* ---- all choices */

/* The option `text`, which is added for some columns, would confirm a letter case that the user has not confirmed. */
static p2p_status
check_spellings(const chooser *self)
{
    const p2pi_table *table = &self->survey.table;

    for (size_t i = 0; i < table->roles.count; i++) {
        const p2pi_column_quality verdict = i > 0 ? verdict_of(self, i) : P2PI_COLUMN_PLAIN;

        if (verdict <= P2PI_COLUMN_CODES && !is_text(self, i))
            P2P_TRY(p2pi_table_check_numbers(table, table->roles.used[i]));
        if (verdict <= P2PI_COLUMN_CODES && p2pi_levels_check_case(&self->survey.columns[i].levels) != P2P_OK)
            return p2pi_fail_context(P2P_EPARSE, "%s: column %s", self->origin.input.path,
                                     p2pi_survey_title(&self->survey, i).s);
    }
    return P2P_OK;
}

static p2p_status
choose_from_rows(chooser *self)
{
    p2p_status st;

    P2P_TRY(p2pi_origin_open(&self->origin));
    p2pi_markers_resolve(&self->origin, self->rule.column.s, NULL, &self->survey.guesses);
    P2P_TRY(survey_with_header(self));
    P2P_TRY(survey_with_markers(self));
    self->choice.rows = self->survey.rows;
    st = check_label(self);
    if (st == P2P_OK && self->choice.problem == NULL && !choose_by_option(self))
        choose_problem(self);
    if (st == P2P_OK)
        st = check_event(self);
    if (st == P2P_OK)
        st = choose_columns(self);
    if (st == P2P_OK)
        return check_spellings(self);
    return p2pi_fail_context(st, "%s", self->origin.input.path);
}

static p2p_status
choose_without_rows(chooser *self)
{
    if (self->choice.problem == NULL && !choose_by_option(self))
        return p2p_fail(P2P_EINVAL,
                        "%s is not on this machine, so the model cannot be chosen from its label: name the problem, "
                        "such as logistic, softmax or least-squares",
                        self->origin.input.path);
    strcpy(self->skip, self->origin.input.param.skip.s);
    strcpy(self->text, self->origin.input.param.text.s);
    EXPLAIN(self,
            "%.200s is not on this machine, so identifier columns cannot be detected; csv:skip=COLUMN:FILE leaves "
            "one out\n",
            self->origin.input.path);
    return P2P_OK;
}

static p2p_status
take_label(chooser *self)
{
    const char *label = self->choice.label, *path = self->origin.input.path;
    p2p_text *option = &self->origin.input.param.label;

    if (self->origin.format->open == NULL)
        return p2p_fail(P2P_EINVAL, "%s: LIBSVM text has no columns: expected a CSV file", path);
    if ((label != NULL) == is_given(self, "label"))
        return p2p_fail(P2P_EINVAL, "%s: %s: expected one column as the label", path,
                        label != NULL ? "the label is given twice" : "the label is not given");
    if (label == NULL)
        strcpy(self->label, option->s);
    else {
        add_word(self->label, label);
        snprintf(option->s, sizeof option->s, "%s", label);
    }
    return P2P_OK;
}

static p2p_status
choose_specs(chooser *self)
{
    p2p_table_choice *c = &self->choice;

    c->reasons[0] = '\0';
    c->rows = 0;
    P2P_TRY(p2pi_origin_find(&self->origin, c->path));
    P2P_TRY(take_label(self));
    P2P_TRY(p2pi_partition_check(c->shard, &self->rule));
    if (snprintf(c->problem_spec.s, P2P_TEXT_MAX, "%s", c->problem != NULL ? c->problem : "") >= P2P_TEXT_MAX)
        return p2p_fail(P2P_ENOSPC, "problem %.60s...: expected fewer than %d bytes", c->problem, P2P_TEXT_MAX);
    if (self->rule.own)
        p2pi_origin_name_site(&self->origin, "own");
    if (self->rule.own && access(self->origin.input.path, F_OK) != 0)
        P2P_TRY(choose_without_rows(self));
    else
        P2P_TRY(choose_from_rows(self));
    if (!write_data_spec(self))
        return p2p_fail(P2P_ENOSPC,
                        "%s: the path and the columns to leave out need more than %d bytes: shorten the path, or "
                        "remove such columns from the file",
                        self->origin.input.path, P2P_TEXT_MAX - 1);
    return P2P_OK;
}

p2p_status
p2p_table_choose(p2p_table_choice *choice)
{
    chooser *self;
    p2p_status st;

    if (choice == NULL || choice->path == NULL)
        return p2pi_fail_null(__func__);
    if ((self = calloc(1, sizeof *self)) == NULL)
        return p2pi_fail_memory("table", sizeof *self);
    self->origin.copy = -1;
    st = p2pi_sized_read("choice", choice, sizeof(p2p_table_choice), &self->choice, sizeof self->choice);
    if (st == P2P_OK)
        st = choose_specs(self);
    if (st == P2P_OK)
        st = p2pi_sized_write("choice", choice, sizeof *choice, &self->choice, sizeof self->choice);
    p2pi_survey_close(&self->survey);
    p2pi_origin_close(&self->origin);
    free(self);
    return st;
}
