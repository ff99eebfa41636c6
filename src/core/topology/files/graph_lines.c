/* Splits line-based graph files into lines and fields, and skips their comments (graph_lines.h). */
#include "config.h"

#include "core/topology/files/graph_lines.h"

#include "core/base/delimited/fields.h"

#include <string.h>

static p2pi_span
after(p2pi_span text, size_t count)
{
    count = count < text.len ? count : text.len;
    return (p2pi_span){ text.at + count, text.len - count };
}

static p2pi_span
skip(p2pi_span text, const char *set)
{
    while (text.len > 0 && strchr(set, text.at[0]) != NULL)
        text = after(text, 1);
    return text;
}

static p2pi_span
trim(p2pi_span text)
{
    while (text.len > 0 && strchr(" \t", text.at[text.len - 1]) != NULL)
        text.len--;
    return skip(text, " \t");
}

/* The text before the first character of the set that is outside quotes and parentheses, as in the node (0, 1). */
static p2pi_span
before(p2pi_span text, const char *set)
{
    size_t i = 0;

    for (int quoted = 0, depth = 0; i < text.len && (quoted || depth > 0 || strchr(set, text.at[i]) == NULL); i++) {
        quoted ^= text.at[i] == '"';
        depth += quoted ? 0 : (text.at[i] == '(') - (text.at[i] == ')');
    }
    return (p2pi_span){ text.at, i };
}

/* Returns true if a '#' after this text belongs to a name, as in r#1. After "0 1", it starts a comment. */
static bool
ends_in_name(p2pi_span text)
{
    if (text.len == 0 || strchr(" \t\"", text.at[text.len - 1]) != NULL)
        return false;
    return skip(text, "0123456789").len == 0 || skip(text, "0123456789.,; \t").len > 0;
}

static p2pi_span
fields_of(p2pi_span line)
{
    p2pi_span fields = before(line, line.len > 0 && line.at[0] == '%' ? "%" : "#{");

    while (fields.len < line.len && line.at[fields.len] == '#' && ends_in_name(fields))
        fields.len += 1 + before(after(line, fields.len + 1), "#{").len;
    return fields;
}

/*
 * Guesses a line's separator. Blanks between two leading numbers are decisive. Otherwise they are the last choice,
 * because names may contain them. ':' stands for the form "node: neighbours".
 */
static char
separator_of(p2pi_span fields)
{
    static const char *const separators[] = { "\t", ";", "," };
    const p2pi_span second = skip(skip(fields, "0123456789"), " \t");

    if (second.len > 0 && second.at[0] >= '0' && second.at[0] <= '9')
        return ' ';
    if (p2pi_graph_has_colon(before(fields, " \t,;")) && before(fields, ";").len == fields.len)
        return ':';
    for (size_t i = 0; i < sizeof separators / sizeof *separators; i++)
        if (before(fields, separators[i]).len < fields.len)
            return separators[i][0];
    return ' ';
}

bool
p2pi_graph_next_line(p2pi_graph_line *self)
{
    p2pi_span line = { self->rest.at, 0 }, tail;

    if (self->rest.len == 0)
        return false;
    while (line.len < self->rest.len && line.at[line.len] != '\n' && line.at[line.len] != '\r')
        line.len++;
    tail = after(self->rest, line.len);
    self->rest = after(tail, tail.len > 1 && memcmp(tail.at, "\r\n", 2) == 0 ? 2 : 1);
    self->number++;
    line = trim(line);
    self->fields = fields_of(line);
    tail = after(line, self->fields.len);
    self->attributes = tail.len > 0 && tail.at[0] == '{' ? tail : after(tail, tail.len);
    self->comment = trim(after(tail, self->attributes.len + 1));
    self->fields = trim(self->fields);
    self->separator = separator_of(self->fields);
    return true;
}

bool
p2pi_graph_next_row(p2pi_graph_line *self)
{
    while (p2pi_graph_next_line(self))
        if (skip(self->fields, ",;").len > 0)
            return true;
    return false;
}

static int
open_parentheses(p2pi_span text)
{
    int depth = 0;

    for (size_t i = 0; i < text.len; i++)
        depth += (text.at[i] == '(') - (text.at[i] == ')');
    return depth;
}

static bool
follows_with_comma(p2pi_span fields)
{
    const size_t len = before(fields, ", \t").len;

    return len < fields.len && fields.at[len] == ',';
}

/* A separator between parentheses belongs to the name, because networkx writes the node (0, 1) without quotes. */
p2pi_span
p2pi_graph_field(p2pi_graph_line *self)
{
    char separator = self->separator;
    p2pi_text_field field;

    if (self->fields.len == 0)
        return p2pi_span_of("");
    if (separator == ':')
        separator = follows_with_comma(self->fields) ? ',' : ' ';
    field = p2pi_text_field_take(&self->fields, separator != '\0' ? separator : ' ');
    for (int depth = field.text.len == field.raw.len ? open_parentheses(field.raw) : 0;
         depth > 0 && !field.is_last;) {
        const p2pi_text_field next = p2pi_text_field_take(&self->fields, separator);

        depth += open_parentheses(next.raw);
        field.text.len = (size_t)(next.raw.at + next.raw.len - field.text.at);
        field.is_last = next.is_last;
    }
    self->fields = skip(self->fields, separator == '\t' ? " " : " \t");
    return field.text;
}

p2pi_span
p2pi_graph_field_at(p2pi_graph_line line, size_t index)
{
    for (; index > 0 && line.fields.len > 0; index--)
        p2pi_graph_field(&line);
    return p2pi_graph_field(&line);
}

size_t
p2pi_graph_width(p2pi_graph_line line)
{
    size_t count = 0;

    for (; line.fields.len > 0; count++)
        p2pi_graph_field(&line);
    return count;
}

bool
p2pi_graph_has_colon(p2pi_span field)
{
    return field.len > 1 && field.at[field.len - 1] == ':' && field.at[field.len - 2] != ':';
}

p2pi_span
p2pi_graph_weight_attribute(const p2pi_graph_line *self)
{
    static const char key[] = "'weight':";
    const char *found = memmem(self->attributes.at, self->attributes.len, key, strlen(key));

    if (found == NULL)
        return p2pi_span_of("");
    return trim(before(after(self->attributes, (size_t)(found - self->attributes.at) + strlen(key)), ",}"));
}
