/* Shell quoting for the command lines that the tool prints. */
#ifndef SHELL_WORD_H
#define SHELL_WORD_H

typedef struct {
    char s[4200];
} shell_word;

/** Returns a text as one word of the shell. A text that does not fit is truncated. */
shell_word shell_quoted(const char *text);

#endif
