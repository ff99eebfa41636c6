#include "gof/gof_table.h"

#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

typedef struct {
    const char *path, *column;
    size_t number; /* of the column, from 1; 0: the last one, or not known yet */
    size_t line;
    gof_column *out;
} reading;

void
gof_column_clear(gof_column *self)
{
    free(self->value);
    free(self->line);
    *self = (gof_column){ NULL, NULL, 0 };
}

/* ---- fields */

/* Returns the first of these separators that occurs in the line. */
static const char *
separator_of(const char *line)
{
    return strchr(line, '\t') != NULL  ? "\t"
           : strchr(line, ';') != NULL ? ";"
           : strchr(line, ',') != NULL ? ","
                                       : " ";
}

/* The next field, without blanks around it; NULL past the last. */
static char *
next_field(char **rest, const char *separator)
{
    char *field;

    if (*rest != NULL && *separator == ' ')
        *rest += strspn(*rest, " ");
    if ((field = strsep(rest, separator)) == NULL || (*separator == ' ' && *field == '\0'))
        return NULL;
    field += strspn(field, " ");
    for (size_t end = strlen(field); end > 0 && field[end - 1] == ' '; end--)
        field[end - 1] = '\0';
    return field;
}

/* Field `number` of the line, the last one for 0; NULL: it has not so many. The line is cut up. */
static char *
pick(char *line, size_t number)
{
    const char *separator = separator_of(line);
    char *last = NULL, *field;

    for (size_t i = 1; (field = next_field(&line, separator)) != NULL; i++) {
        if (i == number)
            return field;
        last = field;
    }
    return number == 0 ? last : NULL;
}

/* ---- lines */

static p2p_status
add(reading *r, double value)
{
    gof_column *out = r->out;
    const size_t count = out->count;

    if ((count & (count - 1)) == 0) { /* full: 0, 1, 2, 4, ... */
        const size_t capacity = count > 0 ? 2 * count : 1;
        double *values = realloc(out->value, capacity * sizeof *values);
        size_t *lines;

        out->value = values != NULL ? values : out->value;
        lines = realloc(out->line, capacity * sizeof *lines);
        out->line = lines != NULL ? lines : out->line;
        if (values == NULL || lines == NULL)
            return p2p_fail(P2P_ENOMEM, "%s: no memory for %zu rows", r->path, capacity);
    }
    out->value[count] = value;
    out->line[count] = r->line;
    out->count++;
    return P2P_OK;
}

/* The column by its name in the first line. */
static p2p_status
find(reading *r, char *heading)
{
    const char *separator = separator_of(heading);
    p2p_suggestion best = { 0 };
    char *field;

    for (size_t i = 1; (field = next_field(&heading, separator)) != NULL; i++) {
        if (strcmp(field, r->column) == 0) {
            r->number = i;
            return P2P_OK;
        }
        p2p_suggest(&best, r->column, strlen(r->column), field);
    }
    return p2p_fail(P2P_EPARSE, "%s:%zu: no column \"%s\"%s", r->path, r->line, r->column, best.text);
}

static p2p_status
read_line(reading *r, char *line, int first)
{
    char *field, *end;
    double value;

    if (first && r->column != NULL && r->number == 0)
        return find(r, line);
    if ((field = pick(line, r->number)) == NULL)
        return p2p_fail(P2P_EPARSE, "%s:%zu: the line has no column %zu", r->path, r->line, r->number);
    value = strtod(field, &end);
    if (end != field && *end == '\0' && isfinite(value))
        return add(r, value);
    return first ? P2P_OK : p2p_fail(P2P_EPARSE, "%s:%zu: \"%.40s\": expected a number", r->path, r->line, field);
}

static p2p_status
read_lines(reading *r, FILE *file)
{
    char *line = NULL;
    size_t capacity = 0;
    int first = 1;
    p2p_status st = P2P_OK;

    while (st == P2P_OK && getline(&line, &capacity, file) >= 0) {
        r->line++;
        line[strcspn(line, "\r\n")] = '\0';
        if (line[0] == '#' || line[strspn(line, " \t")] == '\0')
            continue;
        st = read_line(r, line, first);
        first = 0;
    }
    free(line);
    return st == P2P_OK && ferror(file) ? p2p_fail(P2P_EIO, "%s: %s", r->path, strerror(errno)) : st;
}

/* Digits are a number, whatever the first line has: 0 for a name. */
static p2p_status
number_of(const char *column, size_t *number)
{
    *number = 0;
    if (column == NULL || column[strspn(column, "0123456789")] != '\0')
        return P2P_OK;
    *number = strtoul(column, NULL, 10);
    return *number > 0 ? P2P_OK : p2p_fail(P2P_EINVAL, "column \"%s\": expected a name, or a number from 1", column);
}

p2p_status
gof_column_read(gof_column *out, const char *path, const char *column)
{
    reading r = { .path = path, .column = column, .out = out };
    FILE *file = fopen(path, "r");
    p2p_status st;

    *out = (gof_column){ NULL, NULL, 0 };
    if (file == NULL)
        return p2p_fail(P2P_EIO, "%s: %s", path, strerror(errno));
    st = number_of(column, &r.number);
    if (st == P2P_OK)
        st = read_lines(&r, file);
    fclose(file);
    if (st == P2P_OK && out->count == 0)
        st = p2p_fail(P2P_EPARSE, "%s: no numbers", path);
    if (st != P2P_OK)
        gof_column_clear(out);
    return st;
}
