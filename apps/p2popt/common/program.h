/* The part of main() that p2popt and p2popt-lab share: it prepares the process and runs a command. */
#ifndef PROGRAM_H
#define PROGRAM_H

#include "common/command.h"

/** A heading in --help. Its commands reach from `first` to the next group. */
typedef struct {
    const char *title;
    const command *first;
} command_group;

enum { PROGRAM_EXAMPLES = 3 };

typedef struct {
    const char *name;
    const char *summary; /* one sentence for --help */
    command_example examples[PROGRAM_EXAMPLES];
    const command *const *commands;    /* in the order of --help; the last is NULL */
    const command_group *groups;       /* in the same order; the last has no title */
    const char *other;                 /* the name of the other program */
    const char *const *other_commands; /* commands for which a message names the other program; the last is NULL */
} program;

/** Run the command argv[1]. Returns the exit status. */
int program_main(const program *self, int argc, char **argv);

#endif
