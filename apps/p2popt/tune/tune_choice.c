/* A choice holds the swarm settings that vary between trials. */
#include "tune/tune_choice.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

p2p_text
text_from(const char *text)
{
    p2p_text copy = { 0 };

    memcpy(copy.s, text, strnlen(text, sizeof copy.s - 1));
    return copy;
}

bool
same_name(const p2p_text *a, const p2p_text *b)
{
    const size_t length = strcspn(a->s, ":");

    return length == strcspn(b->s, ":") && strncmp(a->s, b->s, length) == 0;
}

p2p_status
tune_choice_swarm(const tune_choice *self, const p2p_swarm *base, p2p_swarm **out)
{
    const char *const own[][2] = { { "method", self->method.s },     { "compressor", self->compressor.s },
                                   { "topology", self->topology.s }, { "batch", self->batch.s },
                                   { "rounds", self->rounds.s },     { "round-timeout", self->timeout.s } };

    P2P_TRY(p2p_swarm_new(out));
    /* set first, because it changes the defaults of other settings */
    P2P_TRY(p2p_swarm_set(*out, "max-byzantine", p2p_swarm_get(base, "max-byzantine")));
    for (const p2p_option *o = p2p_swarm_options(); o->key != NULL; o++)
        if (strcmp(p2p_swarm_get(base, o->key), p2p_swarm_get(*out, o->key)) != 0)
            P2P_TRY(p2p_swarm_set(*out, o->key, p2p_swarm_get(base, o->key)));
    for (size_t i = 0; i < sizeof own / sizeof *own; i++)
        if (own[i][1][0] != '\0')
            P2P_TRY(p2p_swarm_set(*out, own[i][0], own[i][1]));
    return P2P_OK;
}

/* ---- options in a spec */

static bool
begins_with_word(const char *text, const char *word, const char *separators)
{
    return strcspn(text, separators) == strlen(word) && strncmp(text, word, strlen(word)) == 0;
}

/* Returns the value of the first option with this key, also in a nested spec, or NULL. */
static const char *
value_in(const p2p_text *spec, const char *key)
{
    const char *at = spec->s;

    while ((at = strpbrk(at, ":,")) != NULL)
        if (begins_with_word(++at, key, "=") && at[strlen(key)] == '=')
            return at + strlen(key) + 1;
    return NULL;
}

/* Returns "" if the method has no such option. */
static const char *
default_of(const p2p_text *method, const char *key)
{
    const p2p_component_info *entry;

    for (size_t i = 0; (entry = p2p_family_entry(P2P_FAMILY_METHOD, i)) != NULL; i++)
        if (begins_with_word(method->s, entry->name, ":"))
            for (const p2p_option *o = entry->options; o != NULL && o->key != NULL; o++)
                if (begins_with_word(o->key, key, "|"))
                    return o->value;
    return "";
}

static void
add_option(p2p_text *method, const char *key, const char *value)
{
    char text[2 * P2P_TEXT_MAX];

    if (value_in(method, key) == NULL && snprintf(text, sizeof text, "%s%c%s=%s", method->s,
                                                  strchr(method->s, ':') ? ',' : ':', key, value) < P2P_TEXT_MAX)
        *method = text_from(text);
}

void
tune_choice_guess_step(tune_choice *self)
{
    if (strcmp(default_of(&self->method, "step"), "auto") == 0)
        add_option(&self->method, "step", "0.1");
}

/* ---- numbers */

typedef enum { REAL, WHOLE, MOMENTUM } number_kind;

static const struct {
    const char *key;
    number_kind kind;
    bool implicit; /* the default of the method counts if the spec lacks the option */
} numbers[TUNE_NUMBERS] = {
    { "step", REAL, true },   { "tau", WHOLE, true },    { "local", WHOLE, false }, { "beta", MOMENTUM, false },
    { "bits", WHOLE, false }, { "k", WHOLE, false },     { "hops", WHOLE, false },  { "p", REAL, true },
    { "part", WHOLE, false }, { "gossip", REAL, false }, { "dual", REAL, false },   { "batch", WHOLE, false },
};

static double
scaled(double value, number_kind kind, double factor)
{
    if (kind == MOMENTUM)
        return fmax(0, 1 - (1 - value) * factor);
    return kind == WHOLE ? fmax(1, round(value * factor)) : value * factor;
}

/* at: the number in the spec, or NULL. */
static bool
scale_at(p2p_text *spec, const char *at, number_kind kind, double factor)
{
    char text[2 * P2P_TEXT_MAX], *end = NULL;
    const double value = at != NULL ? strtod(at, &end) : 0;

    if (!(value > 0))
        return false;
    kind = *end == '%' ? REAL : kind;
    if (snprintf(text, sizeof text, "%.*s%.*g%s", (int)(at - spec->s), spec->s, kind == WHOLE ? 9 : 4,
                 scaled(value, kind, factor), end) >= P2P_TEXT_MAX)
        return false;
    *spec = text_from(text);
    return true;
}

bool
tune_choice_scale(tune_choice *self, size_t number, double factor, unsigned keep)
{
    const char *key = numbers[number].key, *usual = default_of(&self->method, key);
    const number_kind kind = numbers[number].kind;

    if (strcmp(key, "batch") == 0)
        return !(keep & KEEP_BATCH) && scale_at(&self->batch, self->batch.s, kind, factor);
    if ((keep & KEEP_COMPRESSOR) && strcmp(key, "bits") == 0) /* also in option up */
        return false;
    if (numbers[number].implicit && strtod(usual, NULL) > 0)
        add_option(&self->method, key, usual);
    return scale_at(&self->method, value_in(&self->method, key), kind, factor) ||
           (!(keep & KEEP_COMPRESSOR) && scale_at(&self->compressor, value_in(&self->compressor, key), kind, factor));
}
