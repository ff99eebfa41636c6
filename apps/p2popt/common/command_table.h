/* The declaration of a subcommand, from which its option parser, help text and shell completions are derived. */
#ifndef COMMAND_TABLE_H
#define COMMAND_TABLE_H

#include <stddef.h>

/**
 * One option of a command. A table begins with an OPTION_GROUP, and ends with a NULL name.
 *
 * The argument also selects the completions. It has alternatives, separated by '|': FILE and DIR complete paths,
 * METHOD, COMPRESSOR and the other families complete their members, and a word in small letters completes itself.
 */
typedef struct {
    const char *name;     /* long option, without the dashes. option_names.c has its short form */
    int code;             /* result of command_next_option; above 0 */
    const char *argument; /* such as "N" or "auto|none|FILE"; "[NAME]": optional; NULL: none */
    const char *help;     /* ends with the default in brackets. NULL: internal, so not in help and completions */
} command_option;

/* clang-format off */
/** A heading in the help. The rows after it belong to it. Groups with the same title are joined. */
#define OPTION_GROUP(title) { "", 0, NULL, title }
/* clang-format on */

/* The titles that several commands have. --help shows only GROUP_COMMON and GROUP_HELP. */
#define GROUP_COMMON "Common options"
#define GROUP_DATA "Data"
#define GROUP_METHOD "Method"
#define GROUP_MESSAGES "Messages"
#define GROUP_NETWORK "Network"
#define GROUP_FAILURES "Failures and checkpoints"
#define GROUP_BYZANTINE "Byzantine nodes"
#define GROUP_OUTPUT "Output"
#define GROUP_HELP "Help"

/** tests/cli/help.sh runs the line. */
typedef struct {
    const char *purpose, *line;
} command_example;

typedef struct {
    const char *name;
    const char *summary; /* one line for `p2popt --help` */
    const char *usage;   /* what follows the command's name: "[OPTION]... SPEC". A newline begins another form */
    const command_option *options;
    int (*run)(int argc, char **argv); /* argv[0] is the command's name; returns an exit status */
    command_example examples[2];
    const char *operands;        /* as the argument of an option, separated by spaces. The last one repeats */
    void (*list_operands)(void); /* offers further operands by completion_offer; may be NULL */
} command;

/** Name of the running program, for help texts and messages. program_main sets it. */
extern const char *command_program;

/** The options that every command has, with these codes. */
enum { OPTION_HELP = 1000, OPTION_HELP_ALL, OPTION_VERSION };

/** Returns row i of the options of a command, which include --help and --version. Returns NULL after the last. */
const command_option *command_row(const command *self, size_t i);
/** Returns the option with this code, which the command must have. */
const command_option *command_row_of(const command *self, int code);
bool command_row_is_group(const command_option *row);
bool command_row_needs_argument(const command_option *row);

/** Returns the option that a word such as "-n" or "--nodes" names, or NULL. */
const command_option *command_row_named(const command *self, const char *word);

#endif
