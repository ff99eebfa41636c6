/* Parses and evaluates inequalities such as "dgc.accuracy >= sgd.accuracy - 0.01". */
#include "claim/claim_formula.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool
names(const char *word, const claim_case *of_case, const claim_measure *measure)
{
    const size_t length = strlen(of_case->label);

    return strncmp(word, of_case->label, length) == 0 && word[length] == '.' &&
           strcmp(word + length + 1, measure->label) == 0;
}

static p2p_status
refuse_operand(const char *word, const claim *c)
{
    p2p_suggestion best = { 0 };
    char name[sizeof best.text];

    for (size_t i = 0; i < c->case_count; i++)
        for (size_t j = 0; j < c->measure_count; j++)
            if (snprintf(name, sizeof name, "%s.%s", c->cases[i].label, c->measures[j].label) < (int)sizeof name)
                p2p_suggest(&best, word, strlen(word), name);
    return p2p_fail(P2P_EPARSE, "\"%s\": expected a number, or CASE.MEASURE with labels of earlier lines%s", word,
                    best.text);
}

static p2p_status
parse_operand(claim_term *term, const char *word, const claim *c)
{
    char *end;

    if (word == NULL)
        return p2p_fail(P2P_EPARSE, "the last operator has no operand");
    term->number = strtod(word, &end);
    if (*end == '\0' && isfinite(term->number))
        return P2P_OK;
    term->number = NAN;
    for (term->of_case = 0; term->of_case < c->case_count; term->of_case++)
        for (term->measure = 0; term->measure < c->measure_count; term->measure++)
            if (names(word, &c->cases[term->of_case], &c->measures[term->measure]))
                return P2P_OK;
    return refuse_operand(word, c);
}

/* The relation begins the sum on the right side. */
static p2p_status
parse_operator(claim_formula *self, claim_term *term, const char *word)
{
    static const char *const relations[] = { "<", "<=", ">", ">=" };

    for (size_t i = 0; i < sizeof relations / sizeof *relations && self->relation == NULL; i++)
        if (strcmp(word, relations[i]) == 0) {
            self->relation = relations[i];
            word = "+";
        }
    if (word[1] != '\0' || strchr("+-*/", word[0]) == NULL)
        return p2p_fail(P2P_EPARSE, "\"%s\": expected one of + - * /, or once one of < <= > >=", word);
    term->op = word[0];
    term->side = self->relation != NULL;
    return P2P_OK;
}

p2p_status
claim_formula_parse(claim_formula *out, const claim *c)
{
    char copy[CLAIM_FILE_SIZE], *rest = copy;

    snprintf(copy, sizeof copy, "%s", out->text);
    for (const char *op = "+"; op != NULL; op = strsep(&rest, " "), out->count++) {
        if (out->count == CLAIM_TERMS)
            return p2p_fail(P2P_EPARSE, "too many operands: the limit is %d", CLAIM_TERMS);
        P2P_TRY(parse_operator(out, &out->terms[out->count], op));
        P2P_TRY(parse_operand(&out->terms[out->count], strsep(&rest, " "), c));
    }
    if (out->relation == NULL)
        return p2p_fail(P2P_EPARSE, "\"%s\": expected an inequality with one of < <= > >=", out->text);
    return P2P_OK;
}

double
claim_formula_side(const claim_formula *self, int side, const claim_values *values)
{
    double sum = 0, product = 0;

    for (const claim_term *t = self->terms; t < self->terms + self->count; t++) {
        const double v = isnan(t->number) ? values->of[t->of_case][t->measure] : t->number;

        if (t->side != side)
            continue;
        if (t->op == '+' || t->op == '-') {
            sum += product;
            product = t->op == '+' ? v : -v;
        } else
            product = t->op == '*' ? product * v : product / v;
    }
    return sum + product;
}
