/* Prints the help texts, which begin with examples and are wrapped to the terminal width. */
#include "common/help.h"

#include "common/option_names.h"
#include "common/terminal.h"

#include <string.h>

/* The columns at which texts begin. Below WIDE columns, the text of an option begins in its own line. */
enum { COMMAND_COLUMN = 13, OPTION_COLUMN = 30, NARROW_OPTION_COLUMN = 10, WIDE = 70, LINE_SIZE = 512 };

static void
print_heading(FILE *out, const char *title)
{
    fprintf(out, "\n%s%s:%s\n", terminal_colour(out, STYLE_HEADING), title, terminal_colour(out, STYLE_PLAIN));
}

static void
print_opening(FILE *out, const char *summary, const command_example *examples, size_t count)
{
    char line[LINE_SIZE];

    snprintf(line, sizeof line, "%s.", summary);
    terminal_wrap(out, 0, 0, line);
    print_heading(out, "Examples");
    for (size_t i = 0; i < count && examples[i].line != NULL; i++) {
        snprintf(line, sizeof line, "%s:", examples[i].purpose);
        terminal_wrap(out, 0, 2, line);
        terminal_command(out, 4, examples[i].line);
    }
    fputc('\n', out);
}

/* Print a name, and its text from a column on. The text begins a new line if the name is too long. */
static void
print_entry(FILE *out, const char *name, const char *argument, int column, const char *text)
{
    int used = 2 + (int)strlen(name);

    fprintf(out, "  %s%s%s", terminal_colour(out, STYLE_COMMAND), name, terminal_colour(out, STYLE_PLAIN));
    if (argument != NULL)
        used += fprintf(out, " %s", argument);
    if (used + 2 > column) {
        fputc('\n', out);
        used = 0;
    }
    terminal_wrap(out, used, column, text);
}

static void
print_usage(const command *self)
{
    const char *label = "Usage:";
    char line[LINE_SIZE];

    for (const char *form = self->usage; *form != '\0'; label = "   or:") {
        const int length = (int)strcspn(form, "\n");

        printf("%s%s%s", terminal_colour(stdout, STYLE_HEADING), label, terminal_colour(stdout, STYLE_PLAIN));
        snprintf(line, sizeof line, "%s %s %.*s", command_program, self->name, length, form);
        terminal_wrap(stdout, (int)strlen(label), (int)strlen(label) + 1, line);
        form += length + (form[length] == '\n');
    }
}

static void
print_option(const command_option *row)
{
    const char letter = option_names_of(row->name).letter;
    char name[LINE_SIZE];

    if (letter != 0)
        snprintf(name, sizeof name, "-%c, --%s", letter, row->name);
    else
        snprintf(name, sizeof name, "    --%s", row->name);
    print_entry(stdout, name, row->argument, terminal_width(stdout) >= WIDE ? OPTION_COLUMN : NARROW_OPTION_COLUMN,
                row->help);
}

/* A group without options has no heading. */
static void
print_group(const command *self, const char *title)
{
    const command_option *row;
    int printed = 0;
    bool inside = false;

    for (size_t i = 0; (row = command_row(self, i)) != NULL; i++) {
        if (command_row_is_group(row))
            inside = strcmp(row->help, title) == 0;
        if (command_row_is_group(row) || !inside || row->help == NULL)
            continue;
        if (printed++ == 0)
            print_heading(stdout, title);
        print_option(row);
    }
}

static bool
begins_group(const command *self, size_t i)
{
    const command_option *row = command_row(self, i);

    if (!command_row_is_group(row))
        return false;
    for (size_t earlier = 0; earlier < i; earlier++)
        if (command_row_is_group(command_row(self, earlier)) &&
            strcmp(command_row(self, earlier)->help, row->help) == 0)
            return false;
    return true;
}

static bool
is_shown(const command_option *group, bool has_all)
{
    return has_all || strcmp(group->help, GROUP_COMMON) == 0 || strcmp(group->help, GROUP_HELP) == 0;
}

static bool
has_argument(const command *self, const char *name, bool has_all)
{
    const command_option *row;
    bool inside = false;

    for (size_t i = 0; (row = command_row(self, i)) != NULL; i++) {
        if (command_row_is_group(row))
            inside = is_shown(row, has_all);
        if (inside && row->argument != NULL && strstr(row->argument, name) != NULL)
            return true;
    }
    return strstr(self->usage, name) != NULL;
}

static void
print_notes(const command *self, bool has_all)
{
    static const char *const notes[][2] = {
        { "PROBLEM", "PROBLEM is a name with options, such as ridge:lambda=0.1; see p2popt list problems." },
        { "METHOD", "METHOD is a name with options, such as cold:step=0.1; see p2popt list methods." },
        { "COMPRESSOR", "COMPRESSOR is a name with options, such as topk:k=1%; see p2popt list compressors." },
        { "TOPOLOGY", "TOPOLOGY is a name such as ring, or a graph file; see p2popt list topologies." },
        { "DATA_FILE", "DATA_FILE is this node's data; by default, the file named in the configuration." },
        { "TIME", "TIME is in seconds unless it has a unit, as in 30ms, 5min or 2h." },
        { "SIZE", "SIZE is in bytes unless it has a unit, as in 64kB or 4MiB." },
        { "RATE", "RATE is in bytes per second unless it has a unit, as in 10Mbps, 64kbit or 1MB/s." },
    };

    for (size_t i = 0; i < sizeof notes / sizeof *notes; i++)
        if (has_argument(self, notes[i][0], has_all))
            terminal_wrap(stdout, 0, 0, notes[i][1]);
}

void
help_of_command(const command *self, bool has_all)
{
    print_opening(stdout, self->summary, self->examples, sizeof self->examples / sizeof *self->examples);
    print_usage(self);
    for (size_t i = 0; command_row(self, i) != NULL; i++)
        if (begins_group(self, i) && is_shown(command_row(self, i), has_all))
            print_group(self, command_row(self, i)->help);
    putchar('\n');
    print_notes(self, has_all);
    printf("Manual: man %s-%s\n", command_program, self->name);
}

void
help_of_program(FILE *out, const program *self)
{
    const command_group *group = self->groups;
    char line[LINE_SIZE];

    print_opening(out, self->summary, self->examples, PROGRAM_EXAMPLES);
    fprintf(out, "%sUsage:%s %s COMMAND [OPTION]...\n", terminal_colour(out, STYLE_HEADING),
            terminal_colour(out, STYLE_PLAIN), command_program);
    for (const command *const *c = self->commands; *c != NULL; c++) {
        if (*c == group->first) {
            print_heading(out, group->title);
            group++;
        }
        print_entry(out, (*c)->name, NULL, COMMAND_COLUMN, (*c)->summary);
    }
    snprintf(
        line, sizeof line,
        "Use %s help COMMAND for examples and common options, or add --help-all to a command for all its options.",
        command_program);
    fputc('\n', out);
    terminal_wrap(out, 0, 0, line);
    fprintf(out, "Manual: man %s\n", command_program);
}
