/* Shell quoting for the command lines that the tool prints. */
#include "common/shell_word.h"

#include <string.h>

shell_word
shell_quoted(const char *text)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+=.,:/@%";
    const char *quote = text[strspn(text, plain)] != '\0' ? "'" : "";
    shell_word word = { "" };
    char *end = stpcpy(word.s, quote);

    for (; *text != '\0' && end < word.s + sizeof word.s - 8; text++)
        end = stpcpy(end, *text == '\'' ? "'\\''" : (char[]){ *text, '\0' });
    strcpy(end, quote);
    return word;
}
