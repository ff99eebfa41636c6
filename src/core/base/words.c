/* Canonical caseless matching (Unicode Standard, section 3.13) through utf8proc (words.h). */
#include "core/base/words.h"

#include "core/base/text.h"
#include "core/base/utf8.h"

#include <string.h>
#include <utf8proc.h>

enum { ZERO_WIDTH_SPACE = 0x200b, REPLACEMENT = 0xfffd };
/* Shorter words are often symbols. The limit is a choice. */
enum { WORD_LETTERS_MIN = 3 };

static size_t
read_code(const char *text, uint32_t *code)
{
    const size_t len = p2pi_utf8_read(text, code);

    if (len == 0)
        *code = REPLACEMENT;
    return len > 0 ? len : 1;
}

static bool
is_space(uint32_t code)
{
    if (code < 0x7f)
        return code <= ' ';
    return code == ZERO_WIDTH_SPACE || p2pi_code_is_control(code) ||
           utf8proc_category((utf8proc_int32_t)code) == UTF8PROC_CATEGORY_ZS;
}

size_t
p2pi_space_length(const char *text)
{
    uint32_t code;
    size_t len;

    if ((uint8_t)*text < 0x7f)
        return *text != '\0' && *text <= ' ';
    len = read_code(text, &code);
    return is_space(code) ? len : 0;
}

const char *
p2pi_skip_spaces(const char *text)
{
    for (size_t len; (len = p2pi_space_length(text)) > 0;)
        text += len;
    return text;
}

static bool
copy_with_blanks(char word[P2PI_WORD], const char *text, bool (*becomes_blank)(uint32_t))
{
    size_t len = 0;

    for (uint32_t code; *text != '\0' && len + 4 < P2PI_WORD;) {
        text += read_code(text, &code);
        if (code != ' ' && !becomes_blank(code))
            len += p2pi_utf8_write(word + len, code);
        else if (len > 0)
            word[len++] = ' ';
    }
    while (len > 0 && word[len - 1] == ' ')
        len--;
    word[len] = '\0';
    return *text == '\0';
}

bool
p2pi_word_copy(char word[P2PI_WORD], const char *text)
{
    return copy_with_blanks(word, text, p2pi_code_is_control);
}

static bool
is_ascii(const char *text)
{
    while (*text != '\0' && (uint8_t)*text < 0x80)
        text++;
    return *text == '\0';
}

/* Converts a word to NFC in place, without allocating. Returns false and leaves it if the result does not fit. */
static bool
normalise(char *word, size_t cap, unsigned more)
{
    const utf8proc_option_t options = (utf8proc_option_t)(UTF8PROC_STABLE | UTF8PROC_COMPOSE | more);
    utf8proc_int32_t codes[P2PI_WORD_KEY + 1];
    utf8proc_ssize_t len = utf8proc_decompose((const utf8proc_uint8_t *)word, (utf8proc_ssize_t)strlen(word), codes,
                                              P2PI_WORD_KEY, options);

    if (len < 0 || len > P2PI_WORD_KEY)
        return false;
    len = utf8proc_reencode(codes, len, options);
    if (len < 0 || (size_t)len >= cap)
        return false;
    memcpy(word, codes, (size_t)len + 1);
    return true;
}

bool
p2pi_starts_formula(const char *text)
{
    return *text != '\0' && strchr("=+-@", *text) != NULL;
}

bool
p2pi_word_clean(char word[P2PI_WORD], const char *text)
{
    const char *start = p2pi_skip_spaces(text), *unguarded = start + strspn(start, "'");
    const bool fits = copy_with_blanks(word, p2pi_starts_formula(unguarded) ? unguarded : start, is_space);

    return (is_ascii(word) || normalise(word, P2PI_WORD - 3, 0)) && fits;
}

void
p2pi_word_key(char key[P2PI_WORD_KEY], const char *text)
{
    p2pi_word_clean(key, text);
    if (!is_ascii(key)) {
        normalise(key, P2PI_WORD_KEY, UTF8PROC_CASEFOLD);
        return;
    }
    for (; *key != '\0'; key++)
        *key = *key >= 'A' && *key <= 'Z' ? (char)(*key - 'A' + 'a') : *key;
}

bool
p2pi_words_match(const char *a, const char *b)
{
    char first[P2PI_WORD_KEY], second[P2PI_WORD_KEY];

    if (strcmp(a, b) == 0)
        return true;
    p2pi_word_key(first, a);
    p2pi_word_key(second, b);
    return strcmp(first, second) == 0;
}

/* Returns true if the text is long enough for a word, and written as north, North or NORTH, unlike mWh or MPa. */
static bool
has_ordinary_case(const char *text)
{
    size_t letters = 0;
    bool has_lower = false, has_inner_upper = false, follows_letter = false;

    for (uint32_t code; *text != '\0';) {
        text += read_code(text, &code);
        const utf8proc_category_t category = utf8proc_category((utf8proc_int32_t)code);

        has_lower |= category == UTF8PROC_CATEGORY_LL && code != 0xdf; /* capitals keep the sharp s */
        has_inner_upper |= category == UTF8PROC_CATEGORY_LU && follows_letter;
        follows_letter = category == UTF8PROC_CATEGORY_LL || category == UTF8PROC_CATEGORY_LU;
        letters += follows_letter;
    }
    return letters >= WORD_LETTERS_MIN && !(has_lower && has_inner_upper);
}

bool
p2pi_words_are_one(const char *a, const char *b)
{
    char first[P2PI_WORD], second[P2PI_WORD];

    p2pi_word_clean(first, a);
    p2pi_word_clean(second, b);
    if (strcmp(first, second) == 0 || p2pi_words_match(first, "no"))
        return true;
    return has_ordinary_case(first) && has_ordinary_case(second);
}
