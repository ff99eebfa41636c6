/* A parser for "[sign] [currency] digits [unit]", with the group and decimal marks of any locale (spelled_number.h). */
#include "core/base/delimited/spelled_number.h"

#include "core/base/token.h"
#include "core/base/utf8.h"
#include "core/base/words.h"

#include <string.h>
#include <utf8proc.h>

enum { PLAIN_MAX = 96, GROUP = 3, COUNTRY_LETTERS_MAX = 2 };

#define DIGITS "0123456789"
#define MINUS "\u2212"
#define EN_DASH "\u2013"
#define APOSTROPHE "\u2019"
#define PER_MILLE "\u2030"

/* Other letters before a number make a code, such as "LOT 12". */
static const char currencies[] =
    "USD|EUR|GBP|CHF|JPY|CNY|INR|CAD|AUD|NZD|SEK|NOK|DKK|PLN|CZK|HUF|BRL|MXN|ZAR|RUB|TRY|"
    "KRW|SGD|HKD|kr|kr.|Fr.|Rs|Rs.|Rp";

typedef struct {
    const char *at;
    p2pi_spelled_number *out;
    int minus_signs, plus_signs, open;
    char plain[PLAIN_MAX]; /* the digits without group marks, and with a decimal point */
    size_t len;
} parser;

static bool
is_digit(char c)
{
    return c >= '0' && c <= '9';
}

static bool
take(parser *p, const char *word)
{
    if (*p->at != *word || strncmp(p->at, word, strlen(word)) != 0)
        return false;
    p->at = p2pi_skip_spaces(p->at + strlen(word));
    return true;
}

static bool
take_minus(parser *p)
{
    const bool found = take(p, "-") || take(p, MINUS) || take(p, EN_DASH);

    p->minus_signs += found;
    return found;
}

/* Accountants put a negative number in parentheses. */
static void
take_sign(parser *p)
{
    if (take(p, "(")) {
        p->open++;
        p->minus_signs++;
    } else if (!take_minus(p))
        p->plus_signs += take(p, "+");
}

static utf8proc_category_t
category_at(const char *text, size_t *len)
{
    uint32_t code;

    *len = p2pi_utf8_read(text, &code);
    return *len > 0 ? utf8proc_category((utf8proc_int32_t)code) : UTF8PROC_CATEGORY_CN;
}

/* Returns the length of a currency such as $, US$ or CHF at the start of the text, or 0. */
static size_t
currency_length(const char *text)
{
    size_t letters = 0, symbol;

    while (letters <= GROUP && (text[letters] | 0x20) >= 'a' && (text[letters] | 0x20) <= 'z')
        letters++;
    if (letters <= COUNTRY_LETTERS_MAX && category_at(text + letters, &symbol) == UTF8PROC_CATEGORY_SC)
        return letters + symbol;
    if (letters < 2 || letters > GROUP)
        return 0;
    letters += text[letters] == '.';
    return p2pi_is_among((p2pi_span){ text, letters }, currencies) ? letters : 0;
}

/* Turkish puts the percent sign first. */
static void
take_prefix(parser *p)
{
    const size_t len = *p->at == '%' ? 1 : currency_length(p->at);

    memcpy(p->out->unit, p->at, len);
    p->at = p2pi_skip_spaces(p->at + len);
}

static size_t
take_digits(parser *p)
{
    size_t count = 0;

    for (; is_digit(*p->at) && p->len + 2 < PLAIN_MAX; count++)
        p->plain[p->len++] = *p->at++;
    return count;
}

/* Returns the length of a mark that is followed by a digit, or 0. All spaces count as ' '. */
static size_t
read_mark(const char *at, char *mark)
{
    size_t len = p2pi_space_length(at);

    *mark = len > 0 ? ' ' : *at;
    if (*at == '.' || *at == ',' || *at == '\'')
        len = 1;
    else if (strncmp(at, APOSTROPHE, strlen(APOSTROPHE)) == 0)
        len = strlen(APOSTROPHE);
    return len > 0 && *at != '\t' && is_digit(at[len]) ? len : 0;
}

/*
 * Takes the groups after the first digits, and returns their number. The last group has three digits, and in India
 * the others have two.
 */
static size_t
take_groups(parser *p, char *group_mark)
{
    size_t groups = 0, kept = 0;
    parser next = *p;
    char mark;

    for (size_t len; (len = read_mark(next.at, &mark)) > 0 && (groups == 0 || mark == *group_mark);) {
        next.at += len;
        const size_t digits = take_digits(&next);

        if (digits != GROUP && !(digits == 2 && mark == ',' && kept == 0))
            break;
        *group_mark = mark;
        groups++;
        if (digits == GROUP) {
            *p = next;
            kept = groups;
        }
    }
    return kept;
}

static bool
take_exponent(parser *p)
{
    parser next = *p;

    if ((*p->at | 0x20) != 'e' || p->len + 4 >= PLAIN_MAX)
        return false;
    next.at++;
    next.plain[next.len++] = 'e';
    if (take(&next, "-") || take(&next, MINUS))
        next.plain[next.len++] = '-';
    else
        take(&next, "+");
    if (take_digits(&next) == 0)
        return false;
    *p = next;
    return true;
}

/* Rewrites the digits as a plain number, and finds out what their marks imply. */
static bool
take_magnitude(parser *p)
{
    p2pi_spelled_number *out = p->out;
    const size_t first = take_digits(p);
    char group_mark = 0;
    const size_t groups = first > 0 && first <= GROUP && p->plain[0] != '0' ? take_groups(p, &group_mark) : 0;
    const bool is_punctuated = groups > 0 && (group_mark == '.' || group_mark == ',');
    const bool has_fraction = *p->at == '.' || (*p->at == ',' && is_digit(p->at[1]));

    if (has_fraction) {
        if (groups > 0 && *p->at == group_mark)
            return false;
        out->decimal = *p->at++;
        p->plain[p->len++] = '.';
        take_digits(p);
    } else if (is_punctuated && groups > 1)
        out->decimal = group_mark == '.' ? ',' : '.';
    else if (is_punctuated)
        out->doubtful = group_mark;
    const bool has_exponent = take_exponent(p);

    if (!p2pi_token_real(p->plain, &out->grouped))
        return false;
    out->value = out->grouped;
    if (out->doubtful == 0)
        return true;
    memmove(p->plain + first + 1, p->plain + first, p->len - first);
    p->plain[first] = '.';
    if (!p2pi_token_real(p->plain, &out->value))
        return false;
    if (has_exponent) {
        out->grouped = out->value;
        out->decimal = out->doubtful;
        out->doubtful = 0;
    }
    return true;
}

static bool
starts_unit(const char *text)
{
    size_t len;
    const utf8proc_category_t category = category_at(text, &len);
    const bool is_letter = category >= UTF8PROC_CATEGORY_LU && category <= UTF8PROC_CATEGORY_LO;
    const bool is_symbol = category == UTF8PROC_CATEGORY_SC || category == UTF8PROC_CATEGORY_SO;

    return is_letter || is_symbol || *text == '%' || strncmp(text, PER_MILLE, strlen(PER_MILLE)) == 0;
}

/* A unit has no digits, except for a power at its end, as in kg/m2. Dates and codes such as 5 May 2020 or 3b7 do. */
static bool
take_suffix(parser *p)
{
    char raw[P2PI_UNIT] = "", word[P2PI_WORD];
    size_t len = strcspn(p->at, DIGITS "()");

    if (!starts_unit(p->at))
        return true;
    len += (p->at[len] == '2' || p->at[len] == '3') && p->at[len - 1] == 'm';
    len -= p->at[len - 1] == '-';
    if (len >= P2PI_UNIT || p->out->unit[0] != '\0')
        return false;
    p2pi_word_clean(word, memcpy(raw, p->at, len));
    if (strlen(word) >= P2PI_UNIT)
        return false;
    strcpy(p->out->unit, word);
    p->at = p2pi_skip_spaces(p->at + len);
    return true;
}

static bool
take_ending(parser *p)
{
    p->at = p2pi_skip_spaces(p->at);
    p->open -= take(p, ")");
    /* The hyphen of 5-Jan and 4-door is no sign. */
    if ((take_minus(p) && starts_unit(p->at) && currency_length(p->at) == 0) || !take_suffix(p))
        return false;
    p->open -= take(p, ")");
    take_minus(p);
    return *p->at == '\0' && p->open == 0 && p->minus_signs + p->plus_signs <= 1;
}

bool
p2pi_spelled_number_read(const char *text, p2pi_spelled_number *out)
{
    const bool has_digits = strpbrk(text, DIGITS) != NULL;

    if (!has_digits && strchr(text, '-') == NULL)
        return false;
    parser p = { .at = p2pi_skip_spaces(text), .out = out };

    *out = (p2pi_spelled_number){ .value = 0 };
    take_sign(&p);
    take_prefix(&p);
    take_sign(&p);
    if ((has_digits && !take_magnitude(&p)) || !take_ending(&p))
        return false;
    out->is_money = out->unit[0] != '\0' && currency_length(out->unit) == strlen(out->unit);
    if (!has_digits) /* the accounting format shows 0 as "$ -" */
        return out->is_money;
    out->value *= p.minus_signs > 0 ? -1 : 1;
    out->grouped *= p.minus_signs > 0 ? -1 : 1;
    return true;
}

static bool
is_ratio(const char *unit)
{
    return strcmp(unit, "%") == 0 || strcmp(unit, PER_MILLE) == 0;
}

bool
p2pi_units_agree(const char *a, const char *b)
{
    if (a[0] == '\0' || b[0] == '\0')
        return !is_ratio(a) && !is_ratio(b);
    return strcmp(a, b) == 0;
}
