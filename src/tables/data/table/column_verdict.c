/* Decides how a column is used, from a "survey" that counts the kinds of value in it (column_verdict.h). */
#include "tables/data/table/column_verdict.h"

#include "tables/data/table/cells.h"

#include <p2popt/internal/table.h>
#include <string.h>

enum { FEW = 10, MANY = 30, FIRST_YEAR = 1500, LAST_YEAR = 2200 };
/* Rows per level, on average, in a column with more than P2PI_SURVEY_DISTINCT levels. The limit is a choice. */
enum { WELL_FILLED = 5 };
enum { PHRASE_LETTERS = 48 };    /* only this many letters at the end of a name are examined */
enum { LONG_INTEGER = 1000000 }; /* a telephone number has at least seven digits */
enum { SAMPLE = 1000, SAMPLE_WIDTH = 1025 /* wider data sets have no coefficient table */ };

static bool
is_lower(char c)
{
    return c >= 'a' && c <= 'z';
}

static bool
is_upper(char c)
{
    return c >= 'A' && c <= 'Z';
}

static bool
is_letter(char c)
{
    return is_lower(c) || is_upper(c);
}

/* Looks the text up, ignoring case, in a NULL-terminated list of lower-case words. */
static bool
is_among(const char *text, const char *const *words)
{
    for (; *words != NULL; words++) {
        size_t i = 0;

        while (text[i] != '\0' && (is_upper(text[i]) ? text[i] - 'A' + 'a' : text[i]) == (*words)[i])
            i++;
        if (text[i] == '\0' && (*words)[i] == '\0')
            return true;
    }
    return false;
}

bool
p2pi_column_has_markers(const p2pi_column_facts *c)
{
    for (size_t k = 0; k < c->levels.count; k++)
        if (!p2pi_cell_is_marker(c->levels.sorted[k].word))
            return false;
    return c->words > 0;
}

static bool
begins_with_capital(const char *word)
{
    return is_upper(word[0]) && is_lower(word[-1]);
}

/* The last word of patient_id, Patient.ID and patientId is id. */
static const char *
last_word(const char *name)
{
    const char *word = name + strlen(name);

    while (word > name && is_letter(word[-1]) && !begins_with_capital(word))
        word--;
    return word;
}

typedef enum {
    WORD_PERSON = 1 << 0,
    WORD_ROLE = 1 << 1, /* may denote a person, or something else: a use case, or the prothrombin time */
    WORD_ID = 1 << 2,
    WORD_PERSONAL_ID = 1 << 3,
    WORD_CONTACT = 1 << 4,
    WORD_PHONE = 1 << 5, /* may also be a kind of device */
    WORD_NUMBER = 1 << 6,
    WORD_CODE = 1 << 7,
    WORD_SUFFIXES = WORD_NUMBER | WORD_CODE /* these only qualify an earlier word: num_patient is a count */
} word_kind;

static const struct {
    word_kind kind;
    const char *words; /* each is followed by a space */
} vocabulary[] = {
    { WORD_PERSON, "patient subject subj participant respondent person client customer member employee student user "
                   "nhs socialsecurity passport " },
    { WORD_ROLE, "pat pt case record " },
    { WORD_ID, "id uuid guid identifier pseudonym studyid usubjid " },
    { WORD_PERSONAL_ID, "mrn ssn " },
    { WORD_CONTACT, "surname forename firstname lastname familyname givenname fullname maidenname email " },
    { WORD_PHONE, "phone telephone " },
    { WORD_NUMBER, "# no nr nbr num number key ref hash " },
    { WORD_CODE, "code name addr address " },
};

/* Split lower-case letters into known words, and add their kinds to those of the earlier words. 0 if that fails. */
static unsigned
kinds_in_phrase(const char *letters, unsigned earlier)
{
    unsigned kinds = 0;

    if (letters[0] == '\0')
        return earlier;
    for (size_t i = 0; i < sizeof vocabulary / sizeof *vocabulary; i++) {
        if (earlier == 0 && (vocabulary[i].kind & WORD_SUFFIXES))
            continue;
        for (const char *word = vocabulary[i].words; *word != '\0';) {
            const size_t length = strcspn(word, " ");

            if (strncmp(letters, word, length) == 0)
                kinds |= kinds_in_phrase(letters + length, earlier | vocabulary[i].kind);
            word += length + 1;
        }
    }
    return kinds;
}

/* Returns the kinds of the known words that end a name, as in "Patient No.", PATNO, id2, contactEmail and e-mail. */
static unsigned
kinds_in_name(const char *name)
{
    char letters[PHRASE_LETTERS + 1] = "";
    size_t first = PHRASE_LETTERS;
    unsigned kinds = 0;

    for (size_t i = strlen(name); i-- > 0 && first > 0;) {
        if (!is_letter(name[i]) && name[i] != '#')
            continue;
        letters[--first] = (char)(is_upper(name[i]) ? name[i] - 'A' + 'a' : name[i]);
        if (i == 0 || !is_letter(name[i - 1]) || begins_with_capital(name + i))
            kinds |= kinds_in_phrase(letters + first, 0);
    }
    return kinds;
}

/*
 * Two values are a flag, such as whether someone has an email address. Vaguer names also suit ordinary categories, so
 * they need more values. Short integers are not contact details, but counts such as calls_by_phone.
 */
static bool
is_identifier_by_name(const char *name, size_t distinct, size_t rows, bool has_short_integers)
{
    static const char *const personal_names[] = { "patient", "person", "participant", NULL };
    static const char *const vague_names[] = { "index", "row", "obs", "case", "subject", "name", "pid", NULL };
    const unsigned ignored = has_short_integers ? WORD_CONTACT | WORD_PHONE : 0;
    const unsigned kinds = kinds_in_name(name) & ~ignored;
    const bool is_numbered = (kinds & (WORD_PERSON | WORD_ROLE | WORD_PHONE)) && (kinds & (WORD_ID | WORD_NUMBER));
    const bool is_coded = (kinds & (WORD_PERSON | WORD_ROLE)) && (kinds & WORD_CODE);
    const bool is_detail = (kinds & (WORD_PERSONAL_ID | WORD_CONTACT)) || (is_coded && (kinds & WORD_PERSON));
    const bool is_vague = is_coded || (kinds & (WORD_ID | WORD_PHONE)) || is_among(name, vague_names);

    if (is_numbered || is_detail || is_among(name, personal_names))
        return distinct > 2 || distinct == rows;
    return is_vague && (distinct >= FEW || distinct == rows);
}

static size_t
count_short(const double *integers, size_t count)
{
    size_t found = 0;

    for (size_t k = 0; k < count; k++)
        found += integers[k] < LONG_INTEGER;
    return found;
}

bool
p2pi_categories_are_identifiers(const char *name, size_t count, size_t rows, const double *numbers)
{
    const bool are_mostly_unique = (count >= FEW && count == rows) || (count >= MANY && 2 * count > rows);
    const bool are_short = numbers != NULL && 2 * count_short(numbers, count) > count;

    return are_mostly_unique || (name != NULL && count > 0 && is_identifier_by_name(name, count, rows, are_short));
}

/* Such a name can also belong to a count, as node_number does. */
static bool
ends_like_identifier(const char *name)
{
    static const char *const endings[] = { "no", "nr", "num", "number", "key", "code", NULL };

    return is_among(last_word(name), endings);
}

/* A column that counts up by 1 is a row index, unless its values look like years. Otherwise the name decides. */
static bool
is_identifier(const char *name, const p2pi_column_facts *c, size_t rows)
{
    const size_t distinct = p2pi_facts_distinct(c);

    if (c->has_fraction)
        return false;
    if (c->counted == rows && distinct >= FEW && (c->values[0] < FIRST_YEAR || c->values[0] > LAST_YEAR))
        return true;
    if (is_identifier_by_name(name, distinct, rows, 2 * count_short(c->values, c->distinct_numbers) > distinct))
        return true;
    return ends_like_identifier(name) && !c->repeats && c->distinct_numbers >= MANY;
}

int
p2p_column_is_identifier(const char *name, const double *values, size_t count)
{
    p2pi_column_facts facts = { 0 };

    for (size_t row = 0; row < count; row++)
        p2pi_facts_add(&facts, values[row], row);
    return is_identifier(name, &facts, count);
}

/* Returns true for 2025-01-31 or 31.1.25, also with a time. New rows have new dates, for which a level is no use. */
static bool
is_date(const char *word)
{
    for (int part = 0; part < 2; part++) {
        const size_t digits = strspn(word, "0123456789");

        if (digits == 0 || digits > 4 || word[digits] == '\0' || strchr("-/.", word[digits]) == NULL)
            return false;
        word += digits + 1;
    }
    return *word >= '0' && *word <= '9';
}

/* A level needs more than two rows on average, or the model only memorises the rows. */
static bool
is_free_text(const p2pi_column_facts *c)
{
    const size_t distinct = p2pi_facts_distinct(c), cells = c->numbers + c->words;

    if (c->has_long_text || distinct > P2PI_LEVELS_MAX || c->distinct_numbers > P2PI_SURVEY_DISTINCT)
        return true;
    if (distinct > P2PI_SURVEY_DISTINCT)
        return WELL_FILLED * distinct > cells || is_date(c->levels.sorted[c->levels.count / 2].word);
    return distinct > 3 && 2 * distinct >= cells;
}

/* A column that is mostly numbers must neither become categories nor be left out, unless it has few values, as codes do. */
static bool
is_spoiled(const p2pi_column_facts *c)
{
    const p2pi_quantities q = p2pi_levels_quantities(&c->levels);
    const double quantities = (double)c->words * (double)q.quantities / (double)q.cells; /* q may cover a sample */
    const bool is_mostly_numbers = 2 * ((double)c->numbers + quantities) > (double)(c->numbers + c->words);

    if (c->distinct_numbers > FEW && c->levels.count <= FEW && c->words < c->numbers)
        return true;
    return is_mostly_numbers && (q.are_varied || is_free_text(c));
}

/* is_mark: a text column with empty cells is informative even if it has only one word, like a tick box. SPOILED means
 * a numeric column with stray words or several formats, and CODES any other mixture of words and numbers that is not free text. */
p2pi_column_quality
p2pi_column_verdict(const p2pi_survey *survey, size_t i)
{
    const p2pi_column_facts *c = &survey->columns[i];
    const p2pi_grid *grid = &survey->table.grid;
    const size_t k = survey->table.roles.used[i];
    const bool is_mark =
        i > 0 && c->words > 0 && c->words < survey->rows && survey->table.missing == P2P_MISSING_MEAN;

    if (c->numbers + c->words == 0)
        return P2PI_COLUMN_EMPTY;
    if (p2pi_facts_distinct(c) == 1 && !is_mark)
        return P2PI_COLUMN_CONSTANT;
    if (survey->table.roles.types[k] == P2PI_CATEGORIES)
        return P2PI_COLUMN_PLAIN;
    if (i > 0 && grid->input->param.index != P2PI_NO &&
        is_identifier(grid->names != NULL ? grid->names[k] : "", c, survey->rows))
        return P2PI_COLUMN_IDENTIFIER;
    if (c->words == 0)
        return P2PI_COLUMN_PLAIN;
    if (is_spoiled(c))
        return P2PI_COLUMN_SPOILED;
    if (is_free_text(c))
        return P2PI_COLUMN_FREE_TEXT;
    return c->numbers > 0 ? P2PI_COLUMN_CODES : P2PI_COLUMN_PLAIN;
}

/* A classification such as diagnosis_code can have hundreds of levels, but they recur. */
static bool
is_classification(const p2pi_survey *survey, size_t i)
{
    static const char *const endings[] = { "code", NULL };
    const p2pi_grid *grid = &survey->table.grid;
    const p2pi_levels *levels = &survey->columns[i].levels;
    size_t rows = 0;

    for (size_t k = 0; k < levels->count; k++)
        rows += levels->sorted[k].added;
    return rows > 2 * levels->count && grid->names != NULL &&
           is_among(last_word(grid->names[survey->table.roles.used[i]]), endings);
}

/* Free text counts as an identifier only if it has many distinct values, because at a small site an ordinary
 * categorical column also has few rows per level. */
static bool
identifies_rows(const p2pi_survey *survey, size_t i)
{
    const p2pi_column_quality verdict = p2pi_column_verdict(survey, i);
    const size_t distinct = p2pi_facts_distinct(&survey->columns[i]);

    if (verdict != P2PI_COLUMN_FREE_TEXT)
        return verdict == P2PI_COLUMN_IDENTIFIER;
    return (distinct >= MANY && !is_classification(survey, i)) || (distinct >= FEW && distinct == survey->rows);
}

/* The levels of such a column may be people with several rows each. */
static bool
may_name_people(const p2pi_survey *survey, size_t i)
{
    return survey->columns[i].levels.count > P2PI_SURVEY_DISTINCT && !is_classification(survey, i) &&
           survey->table.roles.types[survey->table.roles.used[i]] != P2PI_CATEGORIES;
}

/* Errors in the file are left for the scan to report. *needs_more: further rows could fill the levels. */
static p2p_status
find_in_sample(const p2pi_table *table, size_t rows, p2pi_identifiers *out, bool *needs_more)
{
    p2pi_survey survey;
    const p2p_status st = p2pi_survey_sample(&survey, table, rows);

    *out = (p2pi_identifiers){ .of_rows = { "" } };
    for (size_t i = table->roles.count; st == P2P_OK && i-- > 1;) {
        if (identifies_rows(&survey, i)) {
            out->of_rows = p2pi_survey_title(&survey, i);
            *needs_more = survey.rows == rows && p2pi_column_verdict(&survey, i) == P2PI_COLUMN_FREE_TEXT;
        }
        if (may_name_people(&survey, i))
            out->of_people = p2pi_survey_title(&survey, i);
    }
    p2pi_survey_close(&survey);
    return st == P2P_ENOMEM ? st : P2P_OK;
}

p2p_status
p2pi_table_find_identifiers(const p2pi_table *table, p2pi_identifiers *out)
{
    const bool is_confirmed = table->grid.input->param.use.s[0] != '\0' || table->grid.input->columns != NULL;
    bool needs_more = false;

    *out = (p2pi_identifiers){ .of_rows = { "" } };
    if (table->for_schema || is_confirmed || table->roles.count > SAMPLE_WIDTH)
        return P2P_OK;
    P2P_TRY(find_in_sample(table, SAMPLE, out, &needs_more));
    return needs_more ? find_in_sample(table, SIZE_MAX, out, &needs_more) : P2P_OK;
}
