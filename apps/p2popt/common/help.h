/* Prints the help texts, which begin with examples and are wrapped to the terminal width. */
#ifndef HELP_H
#define HELP_H

#include "common/program.h"

#include <stdio.h>

/** Print the help of a command on standard output, with all options or with the common ones. */
void help_of_command(const command *self, bool has_all);

/** Print the help of the whole program. */
void help_of_program(FILE *out, const program *self);

#endif
