/* Splits CSV records into fields (csv_fields.h). This parser is hand-written because no library was suitable: libcsv
 * is under the LGPL, fast-cpp-csv-parser needs the columns at compile time, and zsv is not in Debian 12. Nor do they
 * accept a run of spaces as a delimiter. */
#include "tables/data/formats/csv_fields.h"

#include "core/base/grow.h"
#include "tables/data/formats/lines.h"

enum { QUOTED_LINES_MAX = 1000 };

typedef struct {
    char delimiter;
    p2pi_visit_cells *visit;
    void *user;
    const char **fields;
    char *pending; /* the lines of a record in which a quote is open */
    size_t field_capacity, pending_capacity, pending_len, pending_lines, records;
} splitter;

const char *const p2pi_csv_suffixes[] = { ".csv.gz", ".csv", ".tsv.gz", ".tsv", NULL };

static bool
is_padding(char c, char delimiter)
{
    return c == ' ' || (c == '\t' && delimiter != '\t');
}

static char *
skip_padding(char *at, char delimiter)
{
    while (is_padding(*at, delimiter))
        at++;
    return at;
}

static char *
find_delimiter(char *at, char delimiter)
{
    const char other = delimiter == ' ' ? '\t' : delimiter;

    while (*at != delimiter && *at != other && *at != '\0')
        at++;
    return at;
}

/* `at` is inside quotes. Returns NULL if the text does not close them. */
static char *
find_closing_quote(char *at)
{
    while ((at = strchr(at, '"')) != NULL && at[1] == '"')
        at += 2;
    return at;
}

/* A quote is special only at the start of a field. */
static bool
ends_inside_quotes(char *at, char delimiter, bool inside)
{
    for (;; at++, inside = false) {
        if (!inside && *(at = skip_padding(at, delimiter)) == '"')
            inside = true, at++;
        if (inside && (at = find_closing_quote(at)) == NULL)
            return true;
        if (*(at = find_delimiter(at, delimiter)) == '\0')
            return false;
    }
}

/* Remove the quotes in place. Returns the delimiter after the field, or NULL if other text follows the quotes. */
static char *
cut_quoted(char *field, char delimiter)
{
    char *quote = find_closing_quote(field + 1), *end = find_delimiter(quote, delimiter), *to = field;

    for (const char *at = field + 1; at < quote; at += *at == '"' ? 2 : 1)
        *to++ = *at;
    *to = '\0';
    return skip_padding(quote + 1, delimiter) >= end ? end : NULL;
}

static char *
cut_plain(char *field, char delimiter)
{
    char *end = find_delimiter(field, delimiter);

    for (char *at = end; at > field && is_padding(at[-1], delimiter);)
        *--at = '\0';
    return end;
}

/* Splits a record in place and passes its fields to the visitor. All its quotes must be closed. */
static p2p_status
split(splitter *self, char *at)
{
    const char delimiter = self->delimiter;
    size_t count = 0;

    for (int more = 1; more; *at++ = '\0') {
        P2P_TRY(p2pi_grow("data row", &self->fields, &self->field_capacity, count + 1, sizeof *self->fields));
        self->fields[count++] = at = skip_padding(at, delimiter);
        if ((at = *at == '"' ? cut_quoted(at, delimiter) : cut_plain(at, delimiter)) == NULL)
            return p2p_fail(P2P_EPARSE,
                            "column %zu: text after the closing quote: expected a delimiter; a quote between quotes "
                            "is written \"\"",
                            count);
        more = *(delimiter == ' ' ? skip_padding(at, ' ') : at) != '\0';
    }
    self->records++;
    return self->visit(self->user, &(p2pi_cells){ count, self->fields, NULL });
}

/* Most records have no quotes and no blanks. This loop has no branch that depends on the length of a field. */
static p2p_status
split_plain(splitter *self, char *line, size_t len)
{
    const char delimiter = self->delimiter, **fields;
    size_t count = 1;

    P2P_TRY(p2pi_grow("data row", &self->fields, &self->field_capacity, len + 1, sizeof *self->fields));
    *(fields = self->fields) = line;
    for (char *at = line; at < line + len; at++) {
        fields[count] = at + 1;
        count += *at == delimiter;
    }
    for (size_t k = 1; k < count; k++)
        line[fields[k] - line - 1] = '\0';
    self->records++;
    return self->visit(self->user, &(p2pi_cells){ count, fields, NULL });
}

static p2p_status
split_line(splitter *self, char *line)
{
    const size_t len = strcspn(line, self->delimiter == '\t' ? "\" " : "\" \t");

    return line[len] == '\0' ? split_plain(self, line, len) : split(self, line);
}

static p2p_status
unclosed(const splitter *self)
{
    return p2p_fail(P2P_EPARSE, "a quote in record %zu is still open after %zu line%s: expected a closing quote",
                    self->records + 1, self->pending_lines, p2pi_plural(self->pending_lines));
}

/* Joins the lines of a record whose quoted field spans several of them, with a space for each line break. */
static p2p_status
append_pending_line(splitter *self, const char *line)
{
    const size_t len = strlen(line);

    if (self->pending_lines == QUOTED_LINES_MAX)
        return unclosed(self);
    P2P_TRY(p2pi_grow("data row", &self->pending, &self->pending_capacity, self->pending_len + len + 2, 1));
    if (self->pending_lines++ > 0)
        self->pending[self->pending_len++] = ' ';
    memcpy(self->pending + self->pending_len, line, len + 1);
    self->pending_len += len;
    return P2P_OK;
}

static p2p_status
take_line(void *user, char *line)
{
    splitter *self = user;
    const bool continues = self->pending_lines > 0;

    if (self->records == 0 && strchr(line, '\r') != NULL)
        return p2p_fail(P2P_EPARSE, "a line ends with CR alone: expected LF or CRLF");
    if (self->records == 0 && !continues && strncmp(line, "# ", 2) == 0) /* the header of numpy.savetxt */
        line += 2;
    if ((continues || strchr(line, '"') != NULL) && ends_inside_quotes(line, self->delimiter, continues))
        return append_pending_line(self, line);
    if (!continues)
        return *skip_padding(line, ' ') == '\0' ? P2P_OK : split_line(self, line);
    P2P_TRY(append_pending_line(self, line));
    self->pending_len = self->pending_lines = 0;
    return split(self, self->pending);
}

p2p_status
p2pi_csv_fields(const p2pi_input *input, char delimiter, p2pi_visit_cells *visit, void *user)
{
    splitter self = { .delimiter = delimiter, .visit = visit, .user = user };
    p2p_status st = p2pi_lines_read(input, p2pi_csv_suffixes, take_line, &self);

    if (st == P2P_OK && self.pending_lines > 0)
        st = p2pi_fail_context(unclosed(&self), "%s", input->path);
    free(self.fields);
    free(self.pending);
    return st;
}
