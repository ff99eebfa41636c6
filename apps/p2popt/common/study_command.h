/* The --study option, and printing of study results. See p2popt-study(5). */
#ifndef STUDY_COMMAND_H
#define STUDY_COMMAND_H

#include "common/short_form.h"

#include <stdbool.h>

enum { OPTION_STUDY = 1901 };

/* clang-format off */
#define STUDY_OPTION(help) { "study", OPTION_STUDY, "STUDY", help }
/* clang-format on */

/** Print the tables, or study.json. folder: where the results are; NULL: nowhere. Returns an exit status. */
int study_print(const command *cmd, const p2p_study *study, const char *folder, bool json);

/**
 * Do a dry run of a study on the data files named by the remaining operands. output may be NULL. Returns an exit
 * status.
 */
int study_dry_run(const command *cmd, const char *path, const char *output, bool json, int argc, char **argv);

/**
 * Fit the study that the short form implies, and exit. Returns only if the command line is not in short form, or if
 * no study is suitable, in which case the reason is recorded in `table`.
 */
void study_fit_table(const command *cmd, short_form *table, const char *output, bool json);

/** Print the command that gives p-values for the short form, if its model has any. */
void study_print_hint(const short_form *table);

#endif
