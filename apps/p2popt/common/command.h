/* Facilities shared by all subcommands of p2popt and p2popt-lab: option parsing, errors and exit statuses. */
#ifndef COMMAND_H
#define COMMAND_H

#include "common/command_table.h"

#include <getopt.h>
#include <p2popt/internal/all.h>

/**
 * Exit statuses of the tool. If a command returns EXIT_SIGNAL plus a signal number, the process ends by that signal.
 */
enum { EXIT_OK = 0, EXIT_RUN = 1, EXIT_USAGE = 2, EXIT_SIGNAL = 128 };

enum { OPTION_FORCE = 1100 };

/* clang-format off */
/** The row of a command that writes results. command_next_option takes it, and does not return it. */
#define FORCE_OPTION { "force", OPTION_FORCE, NULL, "overwrite an existing result" }
/* clang-format on */

/** Call this before self->run. With --json, the process then prints an object even if it fails (json_output.h). */
void command_begin(const command *self, int argc, char **argv);

/**
 * Returns the code of the next option, or -1 at the end (optind is the first operand). --help, --version and a
 * request for completions are answered here (and exit 0). Unknown options are a usage error (exit 2).
 */
int command_next_option(const command *self, int argc, char **argv);

/** Returns true if command_next_option has read the option with this code. */
bool command_is_given(int code);
/** Returns true if FORCE_OPTION was given. */
bool command_is_forced(void);
/** Without --force, an earlier result at this path is an error, and exits. NULL and an empty file are no results. */
void command_protect(const command *self, const char *path);
/** Protect a file in a folder. The folder may be NULL. */
void command_protect_in(const command *self, const char *folder, const char *name);

/** For commands without operands: anything left after the options is a usage error and exit. */
void command_no_operands(const command *self, int argc, char **argv);

/** One line on stderr, "PROGRAM NAME: ...", with a hint at --help; returns EXIT_USAGE. */
int command_usage_error(const command *self, const char *format, ...) P2P_PRINTF(2, 3);
/**
 * Print the usage error for a word that is none of `names`, such as "a, b or c". The message begins with `prefix`.
 */
int command_unknown_word(const command *self, const char *prefix, const char *word, const char *names);

/** The library's last message on stderr; returns EXIT_USAGE for P2P_EINVAL, EPARSE and ENOTSUP, else EXIT_RUN. */
int command_failure(const command *self, p2p_status status);

/** Flush stdout: EXIT_OK, or EXIT_RUN with a message if what was printed could not be written. self may be NULL. */
int command_flush(const command *self);

/** Seconds of processor time that this thread has used. Other programs do not change such a measurement much. */
double command_cpu_clock(void);

/** An option's argument as an integer in low..high, else a usage error and exit. */
long long command_integer(const command *self, const char *option, const char *text, long long low, long long high);
/** The same for a finite number. */
double command_number(const command *self, const char *option, const char *text, double low, double high);
/** The same for a time, a size or a rate with an optional unit. The result and the bounds are in the base unit. */
double command_quantity(const command *self, const char *option, p2p_quantity kind, const char *text, double low,
                        double high);
/** The same for an option whose row lists several words, as in "turns|blocks". Returns the index of the word. */
int command_choice(const command *self, int code, const char *text);

#endif
