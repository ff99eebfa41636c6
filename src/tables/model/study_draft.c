/*
 * Generates the study definition that corresponds to the short form (p2popt-data(7)). Ranges are declared only for
 * binary codes, because any other range would reveal values from the inviter's rows.
 */
#include "core/base/fail.h"
#include "core/base/host.h"
#include "core/base/spec.h"
#include "core/base/text.h"
#include "tables/data/classes.h"
#include "tables/data/partition.h"
#include "tables/data/table/auxiliary_columns.h"
#include "tables/data/table/column_survey.h"
#include "tables/data/table/markers.h"
#include "tables/study/study_plan.h"

#include <math.h>
#include <p2popt/unstable/study.h>
#include <stdlib.h>

typedef struct {
    p2pi_origin origin;
    p2pi_survey survey;
    const char *family;
    p2p_text event; /* the option positive of the problem, or the option event of the data */
    char *text;
} drafter;

/* One more byte shows that the text is too long. */
#define ADD(self, ...) p2pi_text_append((self)->text, P2PI_STUDY_BYTES + 2, __VA_ARGS__)

static p2p_status
lacks(const char *what, p2pi_span value)
{
    return p2p_fail(P2P_ENOTSUP, "a study has no %s %.*s", what, (int)value.len, value.at);
}

/* ---- the specs */

static p2p_status
take_problem(drafter *self, const char *spec)
{
    static const char *const families[][2] = {
        { "least-squares", "linear" }, { "logistic", "logistic" }, { "poisson", "poisson" }, { "", "cox" }
    };
    p2pi_span name, options, option, key;

    p2pi_spec_split(p2pi_span_of(spec), &name, &options);
    for (size_t i = 0; i < sizeof families / sizeof *families; i++)
        if (p2pi_span_is(name, families[i][0]))
            self->family = families[i][1];
    while (options.len > 0 && p2pi_span_next(&options, ',', &option) && p2pi_span_next(&option, '=', &key)) {
        if (!p2pi_span_is(key, "positive"))
            return lacks("option", key);
        option = p2pi_span_unwrap(option);
        p2pi_text_append(self->event.s, sizeof self->event.s, "%.*s", (int)option.len, option.at);
    }
    return self->family != NULL ? P2P_OK : lacks("problem", name);
}

/* The study replaces the options that choose columns. */
static p2p_status
take_data(const drafter *self, p2p_text *data)
{
    p2pi_span options = self->origin.options, option, value, key;
    char kept[P2P_TEXT_MAX] = "";

    while (options.len > 0 && p2pi_span_next(&options, ',', &option)) {
        value = option;
        p2pi_span_next(&value, '=', &key);
        if (p2pi_is_among(key, P2PI_STUDY_DATA_OPTIONS))
            p2pi_text_append(kept, sizeof kept, "%s%.*s", kept[0] != '\0' ? "," : "", (int)option.len, option.at);
        else if (!p2pi_is_among(key, "label|use|skip|text|index|scale|time|event|offset|exposure") &&
                 !p2pi_span_is(option, "missing=drop"))
            return lacks("option", option);
    }
    data->s[0] = '\0';
    p2pi_text_append(data->s, sizeof data->s, "%s:%s%s%s", self->origin.format->entry.name, kept,
                     kept[0] != '\0' ? ":" : "", self->origin.input.path);
    return P2P_OK;
}

/* ---- the columns */

static bool
is_plain(const char *word)
{
    return word[0] != '\0' &&
           word[strspn(word, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.")] == '\0';
}

/* The text is for the inside of single quotes. */
static void
add_escaped(drafter *self, const char *text)
{
    for (; *text != '\0'; text++)
        ADD(self, *text == '\'' ? "%c'" : "%c", *text);
}

static void
add_word(drafter *self, const char *before, const char *word, const char *after)
{
    const char *quote = is_plain(word) ? "" : "'";

    ADD(self, "%s%s", before, quote);
    add_escaped(self, word);
    ADD(self, "%s%s", quote, after);
}

static const char *
name_of(const drafter *self, size_t column)
{
    return self->survey.table.grid.names[column];
}

static bool
is_event(const drafter *self, const p2p_text codes[2], size_t k)
{
    if (self->event.s[0] != '\0')
        return strcmp(codes[k].s, self->event.s) == 0;
    return p2pi_event_is_evident(codes[!k].s, codes[k].s);
}

static p2p_status
refuse_event(const drafter *self, const p2p_text codes[2])
{
    const char *option = strcmp(self->family, "cox") == 0 ? "data option event" : "problem option positive";

    return p2p_fail(P2P_EINVAL, "the event is not known: expected the %s=TEXT with one of \"%.64s\" and \"%.64s\"",
                    option, codes[0].s, codes[1].s);
}

/* Codes are compared as text, so they need the decimal separator of the file. */
static p2p_text
code_of(const p2pi_column_facts *column, double value)
{
    p2p_text code = { "" };

    p2pi_text_real(code.s, sizeof code.s, value);
    char *point = strchr(code.s, '.');

    if (point != NULL && column->has_comma)
        *point = ',';
    return code;
}

static p2p_status
add_event(drafter *self)
{
    const p2pi_column_facts *c = &self->survey.columns[0];
    p2p_text codes[2] = { { "" }, { "" } };

    if (p2pi_facts_distinct(c) != 2 || (c->words > 0 && c->numbers > 0))
        return p2p_fail(P2P_ENOTSUP, "the label of this data set does not have the two codes of an event");
    for (size_t k = 0; k < 2; k++)
        if (c->words > 0)
            p2pi_text_append(codes[k].s, sizeof codes[k].s, "%s", c->levels.sorted[k].word);
        else
            codes[k] = code_of(c, (k == 0 ? fmin : fmax)(c->values[0], c->values[1]));
    if (!is_event(self, codes, 0) && !is_event(self, codes, 1))
        return refuse_event(self, codes);
    add_word(self, "{codes: [", codes[0].s, ", ");
    add_word(self, "", codes[1].s, "], ");
    add_word(self, "event: ", codes[is_event(self, codes, 1)].s, "}\n");
    return P2P_OK;
}

/* A site that writes 1 and 2 for the 0 and 1 of the others would spoil the estimate. */
static void
add_feature(drafter *self, size_t i)
{
    const p2pi_column_facts *c = &self->survey.columns[i];
    const p2pi_roles *roles = &self->survey.table.roles;
    const double low = fmin(c->values[0], c->values[1]);

    if (c->words > 0 || roles->types[roles->used[i]] == P2PI_CATEGORIES)
        ADD(self, "{codes: any}\n");
    else if (c->distinct_numbers == 2 && fabs(c->values[0] - c->values[1]) == 1 && (low == 0 || low == 1))
        ADD(self, "{range: [%d, %d]}\n", (int)low, (int)low + 1);
    else
        ADD(self, "{}\n");
}

static p2p_status
add_columns(drafter *self)
{
    const p2pi_roles *roles = &self->survey.table.roles;
    const bool has_event = strcmp(self->family, "logistic") == 0 || strcmp(self->family, "cox") == 0;

    add_word(self, "columns:\n  ", name_of(self, roles->used[0]), has_event ? ": " : ": {}\n");
    if (has_event)
        P2P_TRY(add_event(self));
    for (size_t k = 0; k < P2PI_AUXILIARY_OPTIONS; k++)
        if (roles->auxiliary[k] != P2PI_NO_COLUMN)
            add_word(self, "  ", name_of(self, roles->auxiliary[k]), ": {}\n");
    for (size_t i = 1; i < roles->count; i++) {
        add_word(self, "  ", name_of(self, roles->used[i]), ": ");
        add_feature(self, i);
    }
    return P2P_OK;
}

/* ---- the model */

static void
add_variable(drafter *self, const char *before, size_t column, const char *after)
{
    const char *quote;

    if (column == P2PI_NO_COLUMN)
        return;
    quote = strpbrk(name_of(self, column), P2PI_FORMULA_SIGNS) != NULL ? "`" : "";
    ADD(self, "%s%s", before, quote);
    add_escaped(self, name_of(self, column));
    ADD(self, "%s%s", quote, after);
}

static void
add_model(drafter *self)
{
    const p2pi_roles *roles = &self->survey.table.roles;

    ADD(self, "models:\n  main: '%s(", self->family);
    add_variable(self, "", roles->auxiliary[P2PI_TIMES], ", ");
    add_variable(self, "", roles->used[0], ")");
    for (size_t i = 1; i < roles->count; i++)
        add_variable(self, i == 1 ? " ~ " : " + ", roles->used[i], "");
    add_variable(self, " + offset(", roles->auxiliary[P2PI_OFFSETS], ")");
    add_variable(self, " + offset(log(", roles->auxiliary[P2PI_EXPOSURES], "))");
    ADD(self, "'\n");
}

/*
 * The parser enforces the limits of a study, such as those on its columns and their names. A wider data set can still
 * be fitted without a study if it has enough rows.
 */
static p2p_status
check_text(const drafter *self, bool is_alone)
{
    char *copy;
    const p2p_status st = p2pi_study_source(&copy, "the study", self->text);

    free(copy);
    if (st == P2P_EPARSE && is_alone && self->survey.rows <= self->survey.table.roles.count)
        return p2p_fail(P2P_EDIVERGED, "the data set has %zu rows: expected more than its %zu columns",
                        self->survey.rows, self->survey.table.roles.count);
    return st == P2P_EPARSE ? p2pi_fail_context(P2P_ENOTSUP, "the data set is unsuitable") : st;
}

static p2p_status
draft(drafter *self, const p2p_table_choice *choice, p2p_text *data)
{
    p2pi_shard_rule rule;

    P2P_TRY(take_problem(self, choice->problem_spec.s));
    P2P_TRY(p2pi_origin_find(&self->origin, choice->data_spec.s));
    P2P_TRY(take_data(self, data));
    P2P_TRY(p2pi_origin_open(&self->origin));
    p2pi_markers_resolve(&self->origin, "", NULL, &self->survey.guesses);
    P2P_TRY(p2pi_survey_open(&self->survey, &self->origin, ""));
    if (strcmp(self->family, "cox") == 0)
        self->event = self->origin.input.param.event;
    else if (self->survey.table.roles.auxiliary[P2PI_TIMES] != P2PI_NO_COLUMN)
        return p2p_fail(P2P_ENOTSUP, "only a Cox model takes the time option");
    if (self->survey.table.grid.names == NULL)
        return p2p_fail(P2P_ENOTSUP, "a study needs named columns");
    P2P_TRY(add_columns(self));
    add_model(self);
    P2P_TRY(p2pi_partition_check(choice->shard, &rule));
    return check_text(self, !rule.own);
}

p2p_status
p2p_study_draft(const p2p_table_choice *choice, char **text, p2p_text *data)
{
    drafter self = { .origin.copy = -1 };
    p2p_status st;

    if (text != NULL)
        *text = NULL;
    if (choice == NULL || text == NULL || data == NULL)
        return p2pi_fail_null(__func__);
    if ((self.text = calloc(P2PI_STUDY_BYTES + 2, 1)) == NULL)
        return p2pi_fail_memory("study", P2PI_STUDY_BYTES + 2);
    st = draft(&self, choice, data);
    p2pi_survey_close(&self.survey);
    p2pi_origin_close(&self.origin);
    if (st == P2P_OK)
        *text = self.text;
    else
        free(self.text);
    return st;
}
