/* Short forms and aliases of options. They are kept in a single table so that they mean the same in every command. */
#ifndef OPTION_NAMES_H
#define OPTION_NAMES_H

#include <stddef.h>

enum { OTHER_NAMES_MAX = 4 };

typedef struct {
    const char *name;                       /* the long option */
    char letter;                            /* its short form; 0: none */
    const char *other[OTHER_NAMES_MAX + 1]; /* its names in other tools. NULL ends the list */
} option_names;

/** Returns the names of a long option. For most options, they are empty. */
option_names option_names_of(const char *name);

typedef struct {
    char s[8192];
} option_text;

/** Copy a message of the library, and replace each setting, such as `allow_missing`, by its option. */
option_text with_options(const char *message);

/** From now on, with_options also names data options as p2popt node takes them, as in --na=WORD. */
void with_options_of_node(void);

#endif
