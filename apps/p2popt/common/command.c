/* Option parsing, help and error reporting for all subcommands. */
#include "common/command.h"

#include "common/completion.h"
#include "common/help.h"
#include "common/json_output.h"
#include "common/mistake.h"
#include "common/option_names.h"
#include "common/plugin_arguments.h"
#include "common/progress.h"
#include "common/terminal.h"
#include "common/topology_word.h"
#include "config.h"

#include <assert.h>
#include <errno.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

/* getopt_long returns FIRST_ROW + i for a long name of row i, and the letter for its short form. */
enum { FIRST_ROW = 256, MAX_NAMES = 160, OPTION_CODES = 4096 };

typedef struct {
    struct option longs[MAX_NAMES + 1];
    char shorts[2 * MAX_NAMES + 2];
} getopt_tables;

static unsigned char given[OPTION_CODES];

/* An error may come before the loop over the options reaches --json. */
void
command_begin(const command *self, int argc, char **argv)
{
    for (const command_option *o = self->options; o != NULL && o->name != NULL; o++)
        for (int i = 1; i < argc && strcmp(o->name, "json") == 0 && strcmp(argv[i], "--") != 0; i++)
            if (strcmp(argv[i], "--json") == 0)
                json_promise(true);
    if (progress_check_environment() != P2P_OK)
        exit(command_usage_error(self, "%s, or never", p2p_last_error()));
}

static int
argument_kind(const command_option *row)
{
    if (row->argument == NULL)
        return no_argument;
    return command_row_needs_argument(row) ? required_argument : optional_argument;
}

static void
fill_tables(const command *self, getopt_tables *tables)
{
    const command_option *row;
    size_t n = 0, s = 0;

    tables->shorts[s++] = ':'; /* a missing argument is ':', and getopt_long prints nothing */
    for (int i = 0; (row = command_row(self, (size_t)i)) != NULL; i++) {
        const option_names names = option_names_of(row->name);

        if (command_row_is_group(row))
            continue;
        assert(n + OTHER_NAMES_MAX < MAX_NAMES);
        tables->longs[n++] =
            (struct option){ .name = row->name, .has_arg = argument_kind(row), .flag = NULL, .val = FIRST_ROW + i };
        for (const char *const *other = names.other; *other != NULL; other++)
            tables->longs[n++] =
                (struct option){ .name = *other, .has_arg = argument_kind(row), .flag = NULL, .val = FIRST_ROW + i };
        if (names.letter != 0)
            tables->shorts[s++] = names.letter;
        if (names.letter != 0 && row->argument != NULL)
            tables->shorts[s++] = ':';
    }
}

/* The name may be followed by an argument. */
static bool
has_long_option(const struct option *longs, const char *name)
{
    const size_t length = strcspn(name, " =");

    for (const struct option *o = longs; o->name != NULL; o++)
        if (strncmp(name, o->name, length) == 0 && o->name[length] == '\0')
            return true;
    return false;
}

/* Exit unless the word is the full name of an option. With abbreviations, any new option could break a script. */
static void
check_long_option(const command *self, const struct option *longs, const char *word)
{
    p2p_suggestion best = { 0 };
    char name[64];

    snprintf(name, sizeof name, "%.*s", (int)strcspn(word + 2, "="), word + 2);
    if (has_long_option(longs, name))
        return;
    for (const struct option *o = longs; o->name != NULL; o++)
        p2p_suggest(&best, name, strlen(name), o->name);
    if (strcmp(name, "study") == 0)
        exit(command_usage_error(self, "--study: 0.9.0 was the last release with federated regression; other runs "
                                       "do not hide a site's data, see p2popt-security(7)"));
    if (strstr(name, "epoch") != NULL && command_row_named(self, "--rounds") != NULL)
        exit(command_usage_error(self, "%s: no such option; --rounds sets the length of a run", word));
    exit(command_usage_error(self, "%s: no such option%s", word, best.text));
}

/* The help wins over every mistake in the other options. Returns the code of its option, or 0. */
static int
find_help(const command *self, int argc, char **argv)
{
    for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++) {
        const command_option *row = command_row_named(self, argv[i]);

        if (row != NULL && (row->code == OPTION_HELP || row->code == OPTION_HELP_ALL))
            return row->code;
        i += row != NULL && command_row_needs_argument(row) && i + 2 < argc;
    }
    return 0;
}

[[noreturn]] static void
answer(const command *self, int opt)
{
    json_promise(false);
    if (opt != OPTION_VERSION)
        help_of_command(self, opt == OPTION_HELP_ALL);
    else
        printf("%s " PACKAGE_VERSION "\n", command_program);
    exit(command_flush(self));
}

/* The other options may name members of the plug-ins, in any order. */
static void
load_plugins(const command *self, int argc, char **argv)
{
    const p2p_status st = plugin_load_all(self, argc, argv);

    if (st != P2P_OK)
        exit(command_failure(self, st));
}

int
command_next_option(const command *self, int argc, char **argv)
{
    getopt_tables tables = { 0 };
    const command_option *row;
    int opt;

    if (argc > 2 && strcmp(argv[1], COMPLETION_REQUEST) == 0) {
        json_promise(false);
        completion_of_command(self, argc - 2, argv + 2);
        exit(command_flush(self));
    }
    if (optind == 1 && (opt = find_help(self, argc, argv)) != 0)
        answer(self, opt);
    if (optind == 1)
        load_plugins(self, argc, argv);
    fill_tables(self, &tables);
    /* Operands and options may be mixed, as GNU tools allow. */
    opterr = 0;
    if ((opt = getopt_long(argc, argv, tables.shorts, tables.longs, NULL)) == -1)
        return -1;
    if (opt >= FIRST_ROW)
        check_long_option(self, tables.longs, argv[optind - 1 - (optarg == argv[optind - 1])]);
    if ((opt == '?' || opt == ':') && (optopt == 0 || optopt >= FIRST_ROW))
        check_long_option(self, tables.longs, argv[optind - 1]);
    if (opt == '?' && optopt >= FIRST_ROW)
        exit(command_usage_error(self, "%s: the option takes no argument", argv[optind - 1]));
    if (opt == '?')
        exit(command_usage_error(self, "-%c: no such option", optopt));
    if (opt == ':')
        exit(command_usage_error(self, "%s: the argument is missing", argv[optind - 1]));
    row = opt >= FIRST_ROW ? command_row(self, (size_t)(opt - FIRST_ROW))
                           : command_row_named(self, (char[]){ '-', (char)opt, '\0' });
    if (row->code == OPTION_HELP || row->code == OPTION_HELP_ALL || row->code == OPTION_VERSION)
        answer(self, row->code);
    if (strcmp(row->name, "topology") == 0)
        optarg = topology_word(optarg);
    assert(row->code < OPTION_CODES);
    given[row->code] = 1;
    return row->code == OPTION_FORCE || row->code == OPTION_PLUGIN ? command_next_option(self, argc, argv)
                                                                   : row->code;
}

bool
command_is_given(int code)
{
    return given[code];
}

bool
command_is_forced(void)
{
    return given[OPTION_FORCE];
}

/* mktemp(1) makes empty files, and /dev/stdout may lead to a file. */
void
command_protect(const command *self, const char *path)
{
    struct stat about;

    if (command_is_forced() || path == NULL || strcmp(path, "/dev/stdout") == 0)
        return;
    if (p2p_save_recover(path) != P2P_OK)
        exit(command_failure(self, P2P_EIO));
    if (stat(path, &about) == 0 && S_ISREG(about.st_mode) && about.st_size > 0)
        exit(command_failure(
            self, p2p_fail(P2P_EIO, "%s already exists: choose another output, or use --force to replace it", path)));
}

void
command_protect_in(const command *self, const char *folder, const char *name)
{
    char path[4200];

    if (folder != NULL && (size_t)snprintf(path, sizeof path, "%s/%s", folder, name) < sizeof path)
        command_protect(self, path);
}

int
command_usage_error(const command *self, const char *format, ...)
{
    char text[8192];
    va_list args;

    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    json_note_error(text);
    fprintf(stderr, "%s%s %s:%s %s (see %s %s --help)\n", terminal_colour(stderr, STYLE_ERROR), command_program,
            self->name, terminal_colour(stderr, STYLE_PLAIN), with_options(text).s, command_program, self->name);
    return EXIT_USAGE;
}

int
command_unknown_word(const command *self, const char *prefix, const char *word, const char *names)
{
    return command_usage_error(self, "%s%s: expected %s%s", prefix, word, names,
                               p2p_suggest(&(p2p_suggestion){ 0 }, word, strcspn(word, ":"), names));
}

int
command_failure(const command *self, p2p_status status)
{
    fprintf(stderr, "%s%s %s:%s %s\n", terminal_colour(stderr, STYLE_ERROR), command_program, self->name,
            terminal_colour(stderr, STYLE_PLAIN), with_options(p2p_last_error()).s);
    json_note_error(p2p_last_error());
    return is_mistake(status) ? EXIT_USAGE : EXIT_RUN;
}

void
command_no_operands(const command *self, int argc, char **argv)
{
    if (optind < argc)
        exit(command_usage_error(self, "%s: unexpected operand", argv[optind]));
}

int
command_flush(const command *self)
{
    if (self != NULL && json_is_lost())
        return command_failure(self, p2p_fail(P2P_EIO, "the result cannot be written as JSON"));
    if (fflush(stdout) == 0 && !ferror(stdout))
        return EXIT_OK;
    fprintf(stderr, "%s%s%s: standard output: %s\n", command_program, self != NULL ? " " : "",
            self != NULL ? self->name : "", strerror(errno));
    return EXIT_RUN;
}

double
command_cpu_clock(void)
{
    struct timespec t;

    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return (double)t.tv_sec + 1e-9 * (double)t.tv_nsec;
}

long long
command_integer(const command *self, const char *option, const char *text, long long low, long long high)
{
    char *end;
    long long value;

    errno = 0;
    value = strtoll(text, &end, 10);
    const bool is_integer = errno == 0 && end != text && *end == '\0';
    if (!is_integer || value < low || value > high)
        exit(command_usage_error(self, "--%s %s: expected an integer from %lld to %lld", option, text, low, high));
    return value;
}

double
command_number(const command *self, const char *option, const char *text, double low, double high)
{
    char *end;
    double value = strtod(text, &end);
    const bool is_number = end != text && *end == '\0' && isfinite(value);

    if (!is_number || value < low || value > high)
        exit(command_usage_error(self, "--%s %s: expected a number from %g to %g", option, text, low, high));
    return value;
}

double
command_quantity(const command *self, const char *option, p2p_quantity kind, const char *text, double low,
                 double high)
{
    double value;

    if (p2p_quantity_parse(kind, option, text, &value) != P2P_OK)
        exit(command_usage_error(self, "--%s", p2p_last_error()));
    if (value < low || value > high)
        exit(command_usage_error(self, "--%s %s: expected %s to %s", option, text, p2p_quantity_format(kind, low).s,
                                 p2p_quantity_format(kind, high).s));
    return value;
}

/* Write "a|b|c" as "a, b or c". */
static void
list_words(char *text, size_t cap, const char *words)
{
    const char *last = strrchr(words, '|');
    size_t used = 0;

    for (const char *at = words; at < last && used < cap; at += strcspn(at, "|") + 1)
        used +=
            (size_t)snprintf(text + used, cap - used, "%s%.*s", at > words ? ", " : "", (int)strcspn(at, "|"), at);
    if (used < cap)
        snprintf(text + used, cap - used, " or %s", last + 1);
}

int
command_choice(const command *self, int code, const char *text)
{
    const command_option *row = command_row_of(self, code);
    const char *word = row->argument;
    char prefix[64], words[256];

    for (int i = 0; *word != '\0'; i++) {
        const size_t length = strcspn(word, "|");

        if (strlen(text) == length && strncmp(text, word, length) == 0)
            return i;
        word += length + (word[length] == '|');
    }
    snprintf(prefix, sizeof prefix, "--%s ", row->name);
    list_words(words, sizeof words, row->argument);
    exit(command_unknown_word(self, prefix, text, words));
}
