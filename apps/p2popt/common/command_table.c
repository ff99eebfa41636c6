/* The declaration of a subcommand, from which its option parser, help text and shell completions are derived. */
#include "common/command_table.h"

#include "common/option_names.h"

#include <string.h>

const char *command_program = "p2popt";

static const command_option everywhere[] = {
    OPTION_GROUP(GROUP_HELP),
    { "help", OPTION_HELP, NULL, "print the common options" },
    { "help-all", OPTION_HELP_ALL, NULL, "print all options" },
    { "version", OPTION_VERSION, NULL, "print the version" },
};

const command_option *
command_row(const command *self, size_t i)
{
    size_t own = 0;

    while (self->options != NULL && self->options[own].name != NULL)
        own++;
    if (i < own)
        return &self->options[i];
    return i - own < sizeof everywhere / sizeof *everywhere ? &everywhere[i - own] : NULL;
}

const command_option *
command_row_of(const command *self, int code)
{
    const command_option *row = self->options;

    while (row->code != code)
        row++;
    return row;
}

bool
command_row_is_group(const command_option *row)
{
    return row->name[0] == '\0';
}

bool
command_row_needs_argument(const command_option *row)
{
    const char *argument = row->argument;

    return argument != NULL && (argument[0] != '[' || argument[strlen(argument) - 1] != ']');
}

static bool
is_named(const command_option *row, const char *word)
{
    const option_names names = option_names_of(row->name);

    if (word[1] != '-')
        return word[1] == names.letter && word[2] == '\0';
    for (const char *const *other = names.other; *other != NULL; other++)
        if (strcmp(word + 2, *other) == 0)
            return true;
    return strcmp(word + 2, row->name) == 0;
}

const command_option *
command_row_named(const command *self, const char *word)
{
    const command_option *row;

    if (word[0] != '-' || word[1] == '\0')
        return NULL;
    for (size_t i = 0; (row = command_row(self, i)) != NULL; i++)
        if (!command_row_is_group(row) && is_named(row, word))
            return row;
    return NULL;
}
