/* The option --study, and the output of the results of a study. See p2popt-study(5). */
#ifndef STUDY_COMMAND_H
#define STUDY_COMMAND_H

#include "common/short_form.h"

enum { OPTION_STUDY = 1901 };

/* clang-format off */
#define STUDY_OPTION(help) { "study", OPTION_STUDY, "STUDY", help }
/* clang-format on */

/** Print the tables, or study.json. folder: where the results are; NULL: nowhere. Returns an exit status. */
int study_print(const command *cmd, const p2p_study *study, const char *folder, int json);

/** Rehearse a study on the tables that are the remaining operands. output may be NULL. Returns an exit status. */
int study_dry_run(const command *cmd, const char *path, const char *output, int json, int argc, char **argv);

/**
 * Fit the study that the short form stands for, and end the process. It returns if the command line is no short form,
 * or if no study fits. The table then has the reason.
 */
void study_fit_table(const command *cmd, short_form *table, const char *output, int json);

/** Print the command that gives p-values for the short form, if its model has any. */
void study_print_hint(const short_form *table);

#endif
