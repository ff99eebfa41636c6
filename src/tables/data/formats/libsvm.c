/*
 * Reader for the LIBSVM text format, "label index:value index:value ...", with ascending 1-based indices. A line may
 * consist of just a label. A "qid:N" after the label, comments starting with '#' and empty lines are ignored.
 *
 * Source: Chang, Lin, "LIBSVM: a library for support vector machines", ACM TIST 2011; SVMlight's qid.
 */
#include "core/base/grow.h"
#include "core/base/token.h"
#include "tables/data/formats/lines.h"

#include <stdlib.h>
#include <string.h>

enum { INDEX_MAX = 2147483647 };

typedef struct {
    p2pi_visit_row *visit;
    void *user;
    uint32_t *columns;
    double *values;
    size_t column_capacity, value_capacity;
} libsvm_reader;

static const char *const suffixes[] = { ".svm.gz", ".svm", ".libsvm.gz", ".libsvm", NULL };

static bool
is_blank(char c)
{
    return c == ' ' || c == '\t';
}

static char *
skip_blanks(char *at)
{
    while (is_blank(*at))
        at++;
    return at;
}

/* Cut off the next token and step behind it; NULL at the end of the line. */
static char *
take_token(char **rest)
{
    char *token = skip_blanks(*rest), *end = token;

    if (*token == '\0')
        return NULL;
    while (*end != '\0' && !is_blank(*end))
        end++;
    *rest = *end == '\0' ? end : end + 1;
    *end = '\0';
    return token;
}

/* Parses the leading digits. Returns 0 if there are none, and INDEX_MAX + 1 for any number above INDEX_MAX. */
static uint32_t
read_index(const char *token, const char **end)
{
    uint64_t value = 0;

    for (*end = token; **end >= '0' && **end <= '9'; (*end)++)
        if (value <= INDEX_MAX)
            value = 10 * value + (uint64_t)(**end - '0');
    return value > INDEX_MAX ? (uint32_t)INDEX_MAX + 1 : (uint32_t)value;
}

static p2p_status
refuse_entry(const char *token, uint32_t before)
{
    const char *colon;
    const uint32_t index = read_index(token, &colon);

    if (colon == token || *colon != ':')
        return p2p_fail(P2P_EPARSE, "\"%.40s\": expected index:value", token);
    if (index == 0)
        return p2p_fail(P2P_EPARSE, "\"%.40s\": index 0: indices start at 1", token);
    if (index > INDEX_MAX)
        return p2p_fail(P2P_EPARSE, "\"%.40s\": the index is above %d", token, INDEX_MAX);
    if (index <= before)
        return p2p_fail(P2P_EPARSE, "\"%.40s\": index %u after %u: indices must ascend", token, index, before);
    return p2p_fail(P2P_EPARSE, "\"%.40s\": expected a finite number after the colon", token);
}

/* Read the "index:value" at *at, and step over it. The row has `count` entries before it. */
static p2p_status
read_entry(libsvm_reader *self, char **at, size_t count)
{
    const uint32_t before = count > 0 ? self->columns[count - 1] + 1 : 0;
    const char *colon, *end = *at;
    const uint32_t index = read_index(*at, &colon);
    const double value = *colon == ':' ? p2pi_decimal(colon + 1, &end) : NAN;
    const bool ends_well = is_blank(*end) || *end == '\0';
    const bool has_index = index > before && index <= INDEX_MAX;

    if (!has_index || !isfinite(value) || end == colon + 1 || !ends_well)
        return refuse_entry(take_token(at), before);
    *at += end - *at;
    if (p2pi_grow("data row", &self->columns, &self->column_capacity, count + 1, sizeof *self->columns) != P2P_OK ||
        p2pi_grow("data row", &self->values, &self->value_capacity, count + 1, sizeof *self->values) != P2P_OK)
        return P2P_ENOMEM;
    self->columns[count] = index - 1;
    self->values[count] = value;
    return P2P_OK;
}

static char *
skip_query(char *at)
{
    enum { PREFIX_LEN = sizeof "qid:" - 1 };
    char *end = strncmp(at, "qid:", PREFIX_LEN) == 0 ? at + PREFIX_LEN + strspn(at + PREFIX_LEN, "0123456789") : at;

    return end - at > PREFIX_LEN && (is_blank(*end) || *end == '\0') ? end : at;
}

static p2p_status
read_line(void *user, char *line)
{
    libsvm_reader *self = user;
    p2pi_record row = { .count = 0 };
    char *token;

    line[strcspn(line, "#")] = '\0';
    if ((token = take_token(&line)) == NULL)
        return P2P_OK;
    if (!p2pi_token_real(token, &row.label))
        return p2p_fail(P2P_EPARSE, "\"%.40s\": expected a label, a finite number, at the start of the line", token);
    for (line = skip_query(skip_blanks(line)); *(line = skip_blanks(line)) != '\0';)
        P2P_TRY(read_entry(self, &line, row.count++));
    row.columns = self->columns;
    row.values = self->values;
    return self->visit(self->user, &row);
}

static p2p_status
libsvm_read(const p2pi_input *input, p2pi_visit_row *visit, void *user)
{
    libsvm_reader self = { .visit = visit, .user = user };
    const p2p_status st = p2pi_lines_read(input, suffixes, read_line, &self);

    free(self.columns);
    free(self.values);
    return st;
}

const p2pi_format p2pi_format_libsvm = {
    .entry = { .name = "libsvm",
               .help = "lines of the form label index:value ..., with indices from 1",
               .source = "Chang, Lin, ACM TIST 2011",
               .options = NULL,
               .param_size = 1 },
    .suffixes = suffixes,
    .read_rows = libsvm_read,
};
