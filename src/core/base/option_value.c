/* Parses and formats option values. Every error message states both the given value and the allowed ones. */
#include "core/base/option_value.h"

#include "core/base/decimal.h"
#include "core/base/text.h"
#include "core/base/units_text.h"

#include <errno.h>
#include <float.h>
#include <inttypes.h>
#include <p2popt/internal/suggestion.h>
#include <p2popt/internal/units.h>
#include <stdckdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

p2pi_span
p2pi_option_key(const p2p_option *option)
{
    p2pi_span names = p2pi_span_of(option->key), key;

    p2pi_span_next(&names, '|', &key);
    return key;
}

const p2p_option *
p2pi_option_find(const p2p_option *options, p2pi_span key)
{
    for (; options != NULL && options->key != NULL; options++) {
        p2pi_span names = p2pi_span_of(options->key), name;

        while (p2pi_span_next(&names, '|', &name))
            if (name.len == key.len && memcmp(name.at, key.at, key.len) == 0)
                return options;
    }
    return NULL;
}

/* ---- reading */

static bool
has_unit(const p2p_option *o)
{
    return o->type == P2P_OPT_TIME || o->type == P2P_OPT_SIZE || o->type == P2P_OPT_RATE;
}

static p2p_quantity
quantity_of(const p2p_option *o)
{
    if (o->type == P2P_OPT_TIME)
        return P2P_TIME;
    return o->type == P2P_OPT_SIZE ? P2P_SIZE : P2P_RATE;
}

/* A finite number: decimal, exponent, a quotient "1/8", or with allow_percent "1%". Nothing may follow it. */
static bool
read_number(const char *text, bool allow_percent, double *value, bool *percent)
{
    const char *start = text + strspn(text, " \t"), *end;
    double v = p2pi_decimal(start, &end);

    if (end == start)
        return false;
    if (*end == '/') {
        const char *below = end + 1;
        double w = p2pi_decimal(below, &end);

        if (end == below || w == 0)
            return false;
        v /= w;
    }
    *percent = allow_percent && *end == '%';
    if (*percent) {
        v /= 100;
        end++;
    }
    *value = v;
    return *end == '\0' && isfinite(v);
}

/* The value of a real number, a time, a size or a rate, before the check of its range. */
static bool
read_scalar(const p2p_option *o, const char *text, double *value)
{
    bool percent;

    return has_unit(o) ? p2pi_quantity_read(quantity_of(o), text, value) : read_number(text, false, value, &percent);
}

/* A bound of an option without the parenthesis that opens its end. NaN if the table has no number there. */
static double
bound_of(const p2p_option *o, const char *bound)
{
    char text[64];
    const char *number = text + (bound[0] == '(');
    double value;
    bool percent;

    snprintf(text, sizeof text, "%.*s", (int)strcspn(bound, ")"), bound);
    return read_scalar(o, number, &value) || read_number(number, true, &value, &percent) ? value : NAN;
}

static bool
in_range(const p2p_option *o, double v)
{
    const bool meets_min = o->min == NULL || (o->min[0] == '(' ? v > bound_of(o, o->min) : v >= bound_of(o, o->min));
    const bool meets_max =
        o->max == NULL || (strchr(o->max, ')') ? v < bound_of(o, o->max) : v <= bound_of(o, o->max));

    return meets_min && meets_max;
}

/* 25000, or 25e3, as the ranges of options are written. */
static bool
read_whole(const char *text, int64_t *value)
{
    char *end;
    long zeros = 0;

    errno = 0;
    *value = strtoll(text, &end, 10);
    if (errno != 0 || end == text)
        return false;
    if (*end == 'e' && strspn(end + 1, "0123456789") > 0)
        zeros = strtol(end + 1, &end, 10);
    for (; zeros > 0 && *value != 0; zeros--)
        if (ckd_mul(value, *value, 10))
            return false;
    return *end == '\0';
}

static bool
read_auto_int(const p2p_option *o, const char *text, int64_t *value)
{
    if (strcmp(text, "auto") != 0 || strcmp(o->value, "auto") != 0)
        return false;
    *value = P2P_AUTO_INT;
    return true;
}

static bool
read_int(const p2p_option *o, const char *text, int64_t *value)
{
    return read_auto_int(o, text, value) || (read_whole(text, value) && in_range(o, (double)*value));
}

static bool
read_real(const p2p_option *o, const char *text, double *value)
{
    if (strcmp(text, "auto") == 0 && strcmp(o->value, "auto") == 0) {
        *value = NAN;
        return true;
    }
    return read_scalar(o, text, value) && in_range(o, *value);
}

static bool
read_size(const p2p_option *o, const char *text, int64_t *value)
{
    double bytes;

    if (!read_real(o, text, &bytes) || bytes >= 0x1p63)
        return false;
    *value = p2p_is_auto(bytes) ? P2P_AUTO_INT : (int64_t)ceil(bytes);
    return true;
}

/* The factor of "auto*4" is stored in the payload of a NaN. */
static bool
read_step(const p2p_option *o, const char *text, double *value)
{
    uint64_t bits;
    uint32_t low;
    float factor;
    double v;
    bool percent;

    if (strncmp(text, "auto*", 5) != 0 || strcmp(o->value, "auto") != 0)
        return read_real(o, text, value);
    if (!read_number(text + 5, false, &v, &percent) || !(v >= FLT_MIN && v <= FLT_MAX))
        return false;
    *value = NAN;
    factor = (float)v;
    memcpy(&low, &factor, sizeof low);
    memcpy(&bits, value, sizeof bits);
    bits |= low;
    memcpy(value, &bits, sizeof bits);
    return true;
}

/* A value with % or below 1 is a fraction. A count is an integer of at least 1. */
static bool
read_count(const p2p_option *o, const char *text, p2p_count *value)
{
    double v;
    bool percent, none = o->min != NULL && strcmp(o->min, "0") == 0;

    if (!read_number(text, true, &v, &percent) || v < 0 || (v == 0 && !none))
        return false;
    if (v == 0) {
        *value = (p2p_count){ 0, 0 };
        return true;
    }
    if (percent || v < 1) {
        value->count = 0;
        value->share = v;
        return v <= 1;
    }
    value->count = (uint64_t)v;
    value->share = 0;
    return v <= 4294967295.0 && (double)value->count == v;
}

static bool
read_choice(const char *choices, const char *text, int64_t *value)
{
    p2pi_span words = p2pi_span_of(choices), word;
    int64_t i;

    for (i = 0; p2pi_span_next(&words, '|', &word); i++)
        if (p2pi_span_is(word, text)) {
            *value = i;
            return true;
        }
    return false;
}

static bool
read_value(const p2p_option *o, const char *text, void *where)
{
    switch (o->type) {
    case P2P_OPT_INT:
        return read_int(o, text, where);
    case P2P_OPT_REAL:
    case P2P_OPT_TIME:
    case P2P_OPT_RATE:
        return read_real(o, text, where);
    case P2P_OPT_SIZE:
        return read_size(o, text, where);
    case P2P_OPT_STEP:
        return read_step(o, text, where);
    case P2P_OPT_COUNT:
        return read_count(o, text, where);
    case P2P_OPT_BOOL:
        return read_auto_int(o, text, where) || read_choice("0|1", text, where) ||
               read_choice("no|yes", text, where) || read_choice("false|true", text, where);
    case P2P_OPT_CHOICE:
        return read_choice(o->min, text, where);
    case P2P_OPT_TEXT:
        strcpy(where, text);
    }
    return true;
}

static bool
is_number(const p2p_option *o)
{
    return o->type <= P2P_OPT_COUNT || o->type == P2P_OPT_STEP || has_unit(o);
}

/* The allowed values of an option, for messages: "a number from 0 to 1", ... */
static void
allowed(const p2p_option *o, char *text, size_t cap)
{
    static const char *const kind[] = {
        [P2P_OPT_INT] = "an integer",
        [P2P_OPT_REAL] = "a number",
        [P2P_OPT_COUNT] = "a count, or a percentage such as 1%",
        [P2P_OPT_BOOL] = "0 or 1",
        [P2P_OPT_CHOICE] = "one of",
        [P2P_OPT_TEXT] = "a text",
        [P2P_OPT_STEP] = "a number",
        [P2P_OPT_TIME] = "a time",
        [P2P_OPT_SIZE] = "a size",
        [P2P_OPT_RATE] = "a rate",
    };
    const char *low = o->min ? o->min : "", *high = o->max ? o->max : "";
    size_t high_len = strlen(high);
    bool low_open = low[0] == '(', high_open = high_len > 0 && high[high_len - 1] == ')';

    text[0] = '\0';
    p2pi_text_append(text, cap, "%s", kind[o->type]);
    if (o->type == P2P_OPT_CHOICE)
        p2pi_text_append(text, cap, " %s", o->min);
    else if (o->type == P2P_OPT_TEXT)
        p2pi_text_append(text, cap, " of at most %d characters", P2P_TEXT_MAX - 1);
    else if (o->min && o->max)
        p2pi_text_append(text, cap, " from %s to %.*s", low + low_open, (int)(high_len - (size_t)high_open), high);
    else if (o->min)
        p2pi_text_append(text, cap, " of at least %s", low + low_open);
    else if (o->max)
        p2pi_text_append(text, cap, " of at most %.*s", (int)(high_len - (size_t)high_open), high);
    if (is_number(o) && low_open)
        p2pi_text_append(text, cap, " (%s excluded)", low + 1);
    if (is_number(o) && high_open)
        p2pi_text_append(text, cap, " (%.*s excluded)", (int)high_len - 1, high);
}

/* The end of the message about a refused value. It names the units if the value has none of them, else the range. */
static void
expected(const p2p_option *o, const char *refused, char *text, size_t cap)
{
    double value;

    if (has_unit(o) && !read_scalar(o, refused, &value))
        snprintf(text, cap, "%s", p2pi_quantity_expected(quantity_of(o), refused));
    else
        allowed(o, text, cap);
    if ((is_number(o) || o->type == P2P_OPT_BOOL) && strcmp(o->value, "auto") == 0)
        p2pi_text_append(text, cap, o->type == P2P_OPT_STEP ? ", auto, or a multiple such as auto*2" : ", or auto");
}

static const char *
words_of(const p2p_option *o)
{
    if (o->type == P2P_OPT_CHOICE)
        return o->min;
    if (o->type == P2P_OPT_BOOL)
        return "yes|no|true|false";
    return strcmp(o->value, "auto") == 0 ? "auto" : "";
}

p2p_status
p2pi_option_set(const char *family, const char *member, const p2p_option *o, p2pi_span value, void *param)
{
    enum { QUOTED_MAX = 80 };
    char text[P2P_TEXT_MAX] = "", what[256];
    void *where = (char *)param + o->offset;
    p2pi_span key = p2pi_option_key(o);

    if (value.len < sizeof text && (value.len > 0 || o->type == P2P_OPT_TEXT)) {
        memcpy(text, value.at, value.len);
        text[value.len] = '\0';
        if (strlen(text) == value.len && read_value(o, text, where))
            return P2P_OK;
    }
    expected(o, text, what, sizeof what);
    return p2p_fail(P2P_EINVAL, "%s %.*s=%.*s: expected %s%s", p2pi_option_place(family, member).s, (int)key.len,
                    key.at, (int)(value.len > QUOTED_MAX ? QUOTED_MAX : value.len), value.at, what,
                    p2p_suggest(&(p2p_suggestion){ 0 }, value.at, value.len, words_of(o)));
}

/* ---- writing */

/* The factor is a float. It gets the fewest digits that read back as the same float. */
static void
format_auto(double factor, char *text, size_t cap)
{
    char times[32] = "1";
    const char *end;

    for (int digits = 6; (float)p2pi_decimal(times, &end) != (float)factor; digits++)
        p2pi_print(times, sizeof times, "%.*g", digits, factor);
    p2pi_text_append(text, cap, factor != 1 ? "auto*%s" : "auto", times);
}

void
p2pi_option_format(const p2p_option *o, const void *param, char *text, size_t cap)
{
    const void *where = (const char *)param + o->offset;
    int64_t i;
    double v;

    text[0] = '\0';
    switch (o->type) {
    case P2P_OPT_INT:
    case P2P_OPT_BOOL:
    case P2P_OPT_SIZE:
        memcpy(&i, where, sizeof i);
        if (i == P2P_AUTO_INT)
            p2pi_text_append(text, cap, "auto");
        else
            p2pi_text_append(text, cap, "%" PRId64, i);
        break;
    case P2P_OPT_REAL:
    case P2P_OPT_STEP:
    case P2P_OPT_TIME:
    case P2P_OPT_RATE:
        memcpy(&v, where, sizeof v);
        if (!p2p_is_auto(v)) {
            p2pi_text_real(text, cap, v);
            break;
        }
        format_auto(p2p_auto_factor(v), text, cap);
        break;
    case P2P_OPT_COUNT:
        if (((const p2p_count *)where)->share > 0) {
            p2pi_text_real(text, cap, ((const p2p_count *)where)->share * 100);
            p2pi_text_append(text, cap, "%%");
        } else
            p2pi_text_append(text, cap, "%" PRIu64, ((const p2p_count *)where)->count);
        break;
    case P2P_OPT_CHOICE: {
        p2pi_span words = p2pi_span_of(o->min), word = { "", 0 };

        memcpy(&i, where, sizeof i);
        for (; i >= 0 && p2pi_span_next(&words, '|', &word); i--)
            continue;
        p2pi_text_append(text, cap, "%.*s", (int)word.len, word.at);
        break;
    }
    case P2P_OPT_TEXT:
        p2pi_text_append(text, cap, "%s", ((const p2p_text *)where)->s);
        break;
    }
}

bool
p2pi_option_is_usual(const p2p_option *o, const void *param)
{
    char given[P2P_TEXT_MAX], usual[P2P_TEXT_MAX];
    p2p_option only = *o;
    union {
        p2p_text text;
        p2p_count count;
        double real;
    } value;

    only.offset = 0;
    memset(&value, 0, sizeof value);
    p2pi_option_set("", "", &only, p2pi_span_of(o->value), &value);
    p2pi_option_format(o, param, given, sizeof given);
    p2pi_option_format(&only, &value, usual, sizeof usual);
    return strcmp(given, usual) == 0;
}

size_t
p2p_count_of(p2p_count count, size_t dim)
{
    /* 7 % of 100 is 7, though the product is not. */
    double k = count.share > 0 ? ceil(count.share * (double)dim - 1e-9) : (double)count.count;

    if (k < 1)
        return 1;
    return k < (double)dim ? (size_t)k : dim;
}

p2p_text
p2pi_option_place(const char *family, const char *member)
{
    p2p_text place = { "setting" };

    if (family != NULL)
        snprintf(place.s, sizeof place.s, "%s \"%s\":", family, member);
    return place;
}
