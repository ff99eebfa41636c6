/* The tokeniser that the readers of GML and DOT files share (graph_tokens.h). */
#include "core/topology/files/graph_tokens.h"

#include <string.h>

static bool
next_text_is(const p2pi_tokens *self, const char *text)
{
    return (size_t)(self->end - self->at) >= strlen(text) && memcmp(self->at, text, strlen(text)) == 0;
}

static void
advance(p2pi_tokens *self, size_t count)
{
    for (; count > 0 && self->at < self->end; count--)
        self->line += *self->at++ == '\n';
}

static void
skip_comment(p2pi_tokens *self, size_t opening, const char *closing)
{
    advance(self, opening);
    while (self->at < self->end && !next_text_is(self, closing))
        advance(self, 1);
    advance(self, strlen(closing));
}

static void
skip_space(p2pi_tokens *self)
{
    while (self->at < self->end)
        if (next_text_is(self, "/*"))
            skip_comment(self, 2, "*/");
        else if (next_text_is(self, "//") || next_text_is(self, "#"))
            skip_comment(self, 1, "\n");
        else if ((unsigned char)*self->at <= ' ')
            advance(self, 1);
        else
            return;
}

/* "text", or the <HTML> of DOT, whose brackets nest. */
static int
scan_string(p2pi_tokens *self)
{
    const char opening = *self->at++, closing = opening == '<' ? '>' : '"';
    size_t depth = 1;

    while (self->at < self->end) {
        const char c = *self->at;

        advance(self, c == '\\' && opening == '"' && self->escapes ? 2 : 1);
        if (c == closing && --depth == 0)
            return P2PI_TOKEN_STRING;
        depth += c == opening;
    }
    return opening;
}

static bool
in_word(const p2pi_tokens *self)
{
    if (self->at >= self->end || (unsigned char)*self->at <= ' ')
        return false;
    return strchr("[]{};,=:\"</#", *self->at) == NULL && !next_text_is(self, "--") && !next_text_is(self, "->");
}

static int
scan_token(p2pi_tokens *self)
{
    if (self->at == self->end)
        return P2PI_TOKEN_END;
    if (next_text_is(self, "\"") || next_text_is(self, "<"))
        return scan_string(self);
    if (next_text_is(self, "--") || next_text_is(self, "->")) {
        advance(self, 2);
        return P2PI_TOKEN_EDGE;
    }
    if (!in_word(self))
        return *self->at++;
    while (in_word(self))
        self->at++;
    return P2PI_TOKEN_WORD;
}

p2pi_span
p2pi_tokens_next(p2pi_tokens *self)
{
    const p2pi_span previous = self->text;

    skip_space(self);
    self->text.at = self->at;
    self->kind = scan_token(self);
    self->text.len = (size_t)(self->at - self->text.at);
    if (self->kind == P2PI_TOKEN_STRING)
        self->text = (p2pi_span){ self->text.at + 1, self->text.len - 2 };
    return previous;
}

p2pi_tokens
p2pi_tokens_of(p2pi_span text, bool escapes)
{
    p2pi_tokens self = { .at = text.at, .end = text.at + text.len, .escapes = escapes, .line = 1 };

    p2pi_tokens_next(&self);
    return self;
}

bool
p2pi_tokens_accept(p2pi_tokens *self, int kind)
{
    if (self->kind != kind)
        return false;
    p2pi_tokens_next(self);
    return true;
}

bool
p2pi_tokens_keyword(p2pi_tokens *self, const char *word)
{
    return p2pi_graph_word_is(self->text, word) && p2pi_tokens_accept(self, P2PI_TOKEN_WORD);
}

void
p2pi_tokens_refuse(const p2pi_tokens *self, p2pi_graph_reader *graph, const char *expected)
{
    graph->line = self->line;
    if (self->kind == P2PI_TOKEN_END)
        p2pi_graph_fail(graph, "the file ends; expected %s", expected);
    else
        p2pi_graph_fail(graph, "\"%.*s\": expected %s", P2PI_SHOWN(self->text), expected);
}

p2pi_span
p2pi_tokens_value(p2pi_tokens *self, p2pi_graph_reader *graph, const char *expected)
{
    graph->line = self->line;
    if (self->kind != P2PI_TOKEN_WORD && self->kind != P2PI_TOKEN_STRING)
        p2pi_tokens_refuse(self, graph, expected);
    return p2pi_tokens_next(self);
}
