/*
 * The --plugin option. Plug-ins are loaded only from the user's command line, and are passed on to child processes.
 */
#ifndef PLUGIN_ARGUMENTS_H
#define PLUGIN_ARGUMENTS_H

#include "common/command_table.h"

#include <p2popt/status.h>
#include <stdio.h>

enum { OPTION_PLUGIN = 1101, PLUGIN_WORDS = 16 };

/* clang-format off */
/** The row of a command that reads specs. command_next_option takes it, and does not return it. */
#define PLUGIN_OPTION { "plugin", OPTION_PLUGIN, "FILE", "load a plug-in with custom methods, compressors or aggregators; may be repeated" }
/* clang-format on */

/** Load the file of each --plugin, if the command has this option. Errors of p2p_plugin_load. */
p2p_status plugin_load_all(const command *self, int argc, char **argv);

/** Returns true if the word could make a command load a plug-in. */
bool plugin_is_option(const char *word);

/** Append at most PLUGIN_WORDS options for a child process at argv[n]. Returns the new n. */
int plugin_words(char **argv, int n);

/** P2P_EIO: a file has changed since it was loaded, so a child process would run other code. */
p2p_status plugin_check_files(void);

/** Continue a printed command line: " --plugin FILE" for each plug-in. */
void plugin_print_options(FILE *out);

/** Returns " plugin=NAME@sha256:DIGITS" for each plug-in, or "". Static storage. */
const char *plugin_record(void);

#endif
