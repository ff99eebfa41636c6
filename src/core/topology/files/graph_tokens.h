/* Tokens of GML and DOT. Comments of C, C++ and the shell are skipped. */
#ifndef P2PI_GRAPH_TOKENS_H
#define P2PI_GRAPH_TOKENS_H

#include "core/topology/files/graph_reader.h"

/** Kinds of tokens. A punctuation mark is its own kind, and so is the first character of a string without an end. */
enum { P2PI_TOKEN_END = 0, P2PI_TOKEN_WORD = 256, P2PI_TOKEN_STRING, P2PI_TOKEN_EDGE };

typedef struct {
    const char *at, *end;
    bool escapes; /* a backslash protects the next character of a string */
    int kind;     /* of the current token */
    p2pi_span text;
    size_t line;
} p2pi_tokens;

/** Begin at the first token. */
p2pi_tokens p2pi_tokens_of(p2pi_span text, bool escapes);
/** Move to the next token, and return the text of the previous one. */
p2pi_span p2pi_tokens_next(p2pi_tokens *self);
/** Move on and return true if the current token has this kind, or is this word in any case. */
bool p2pi_tokens_accept(p2pi_tokens *self, int kind);
bool p2pi_tokens_keyword(p2pi_tokens *self, const char *word);
/** Take a word or a string. Any other token is a failure. */
p2pi_span p2pi_tokens_value(p2pi_tokens *self, p2pi_graph_reader *graph, const char *expected);
/** Fail at the current token. */
void p2pi_tokens_refuse(const p2pi_tokens *self, p2pi_graph_reader *graph, const char *expected);

#endif
