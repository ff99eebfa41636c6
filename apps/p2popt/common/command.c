/* Options, help and errors, the same for every subcommand. */
#include "common/command.h"

#include "common/json_output.h"
#include "common/progress.h"
#include "config.h"

#include <assert.h>
#include <errno.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { OPTION_HELP = 1000, OPTION_VERSION, MAX_OPTIONS = 64 };

const char *command_program = "p2popt";

static int
has_argument(const command *self, const char *name)
{
    for (const command_option *o = self->options; o != NULL && o->name != NULL; o++)
        if (o->argument != NULL && strstr(o->argument, name) != NULL)
            return 1;
    return 0;
}

static void
print_units(const command *self)
{
    if (has_argument(self, "TIME"))
        puts("A TIME is in seconds, or has a unit, as in 30ms, 5min or 2h.");
    if (has_argument(self, "SIZE"))
        puts("A SIZE is in bytes, or has a unit, as in 64kB or 4MiB.");
    if (has_argument(self, "RATE"))
        puts("A RATE is in bytes per second, or has a unit, as in 10Mbps, 64kbit or 1MB/s.");
}

static void
print_help(const command *self)
{
    const command_option *o;

    printf("Usage: %s %s %s\n%s.\n\n", command_program, self->name, self->usage, self->summary);
    for (o = self->options; o != NULL && o->name != NULL; o++) {
        char left[80] = "";

        if (o->code < 256)
            snprintf(left, sizeof left, "-%c, ", o->code);
        else
            snprintf(left, sizeof left, "    ");
        snprintf(left + 4, sizeof left - 4, "--%s%s%s", o->name, o->argument ? " " : "",
                 o->argument ? o->argument : "");
        printf("  %-30s %s\n", left, o->help);
    }
    printf("  %-30s %s\n  %-30s %s\n\n", "    --help", "print this text", "    --version", "print the version");
    print_units(self);
    printf("Manual: man %s-%s\n", command_program, self->name);
}

/* An error may come before the loop over the options reaches --json. */
void
command_begin(const command *self, int argc, char **argv)
{
    for (const command_option *o = self->options; o != NULL && o->name != NULL; o++)
        for (int i = 1; i < argc && strcmp(o->name, "json") == 0 && strcmp(argv[i], "--") != 0; i++)
            if (strcmp(argv[i], "--json") == 0)
                json_promise(1);
    if (progress_check_environment() != P2P_OK)
        exit(command_usage_error(self, "%s, or never", p2p_last_error()));
}

static int
argument_kind(const command_option *o)
{
    if (o->argument == NULL)
        return no_argument;
    return o->argument[0] == '[' && o->argument[strlen(o->argument) - 1] == ']' ? optional_argument
                                                                                : required_argument;
}

static int
wrong_option(const command *self, const struct option *longs, const char *word)
{
    const char *name = word + strspn(word, "-");
    p2p_suggestion best = { 0 };

    if (optopt >= 256)
        return command_usage_error(self, "%s: the option takes no argument", word);
    for (; optopt == 0 && longs->name != NULL; longs++)
        p2p_suggest(&best, name, strcspn(name, "="), longs->name);
    return command_usage_error(self, "%s: no such option%s", word, best.text);
}

int
command_next_option(const command *self, int argc, char **argv)
{
    struct option longs[MAX_OPTIONS];
    char shorts[2 * MAX_OPTIONS + 2] = ":"; /* a missing argument is ':', and getopt_long prints nothing */
    size_t n = 0, s = 1;
    const command_option *o;
    int opt;

    for (o = self->options; o != NULL && o->name != NULL; o++) {
        assert(n < MAX_OPTIONS - 3);
        longs[n++] = (struct option){ o->name, argument_kind(o), NULL, o->code };
        if (o->code < 256) {
            shorts[s++] = (char)o->code;
            if (o->argument)
                shorts[s++] = ':';
        }
    }
    shorts[s] = '\0';
    longs[n++] = (struct option){ "help", no_argument, NULL, OPTION_HELP };
    longs[n++] = (struct option){ "version", no_argument, NULL, OPTION_VERSION };
    longs[n] = (struct option){ NULL, 0, NULL, 0 };
    /* Operands and options may be mixed, as GNU tools allow. */
    opterr = 0;
    opt = getopt_long(argc, argv, shorts, longs, NULL);
    if (opt == OPTION_HELP || opt == OPTION_VERSION)
        json_promise(0);
    switch (opt) {
    case OPTION_HELP:
        print_help(self);
        exit(command_flush(self));
    case OPTION_VERSION:
        printf("%s " PACKAGE_VERSION "\n", command_program);
        exit(command_flush(self));
    case '?':
        exit(wrong_option(self, longs, argv[optind - 1]));
    case ':':
        exit(command_usage_error(self, "%s: the argument is missing", argv[optind - 1]));
    default:
        return opt;
    }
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
    fprintf(stderr, "%s %s: %s (see %s %s --help)\n", command_program, self->name, text, command_program, self->name);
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
    fprintf(stderr, "%s %s: %s\n", command_program, self->name, p2p_last_error());
    json_note_error(p2p_last_error());
    return status == P2P_EINVAL || status == P2P_EPARSE || status == P2P_ENOTSUP ? EXIT_USAGE : EXIT_RUN;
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

double
command_clock(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + 1e-9 * (double)now.tv_nsec;
}

long long
command_integer(const command *self, const char *option, const char *text, long long low, long long high)
{
    char *end;
    long long value;

    errno = 0;
    value = strtoll(text, &end, 10);
    if (errno != 0 || end == text || *end != '\0' || value < low || value > high)
        exit(command_usage_error(self, "--%s %s: expected an integer from %lld to %lld", option, text, low, high));
    return value;
}

double
command_number(const command *self, const char *option, const char *text, double low, double high)
{
    char *end;
    double value = strtod(text, &end);

    if (end == text || *end != '\0' || !isfinite(value) || value < low || value > high)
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

p2p_dtype
command_dtype(const command *self, const char *text)
{
    if (strcmp(text, "f32") != 0 && strcmp(text, "f64") != 0)
        exit(command_unknown_word(self, "--dtype ", text, "f32 or f64"));
    return strcmp(text, "f32") == 0 ? P2P_F32 : P2P_F64;
}
