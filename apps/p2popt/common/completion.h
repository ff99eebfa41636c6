/*
 * Shell-independent command-line completion. The scripts in completions/ call `PROGRAM --complete WORD...` with the
 * words up to the cursor. The last word is the one being completed, and may be empty.
 *
 * The output contains a line "CANDIDATE<tab>DESCRIPTION" for each candidate that begins with that word. A line
 * ":files" or ":folders" tells the shell to complete paths as well, and ":open" tells it not to append a space.
 */
#ifndef COMPLETION_H
#define COMPLETION_H

#include "common/command_table.h"

#define COMPLETION_REQUEST "--complete"

/** Complete the name of a command. NULL ends the commands. */
void completion_of_program(const command *const *commands, const char *word);

/** Complete the last of the words after the name of a command. count: at least 1. */
void completion_of_command(const command *self, int count, char **words);

/** Offer the first `length` bytes of a name, if they fit the unfinished word. */
void completion_offer(const char *name, size_t length, const char *description);

#endif
