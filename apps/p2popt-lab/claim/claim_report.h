/* Prints the results of experiments as text or Markdown. */
#ifndef CLAIM_REPORT_H
#define CLAIM_REPORT_H

#include "claim/claim_experiment.h"

/** Print the claim, the commands, their measures with the spread, each inequality, and the verdict. */
void claim_print_report(FILE *out, const claim_experiment *e);

/** Print one line with the verdict and the inequality that decides it. */
void claim_print_line(FILE *out, const claim_experiment *e);

/** Print a table in Markdown: its head, the row of an experiment, and the row of an experiment that could not run. */
void claim_print_head(FILE *out);
void claim_print_row(FILE *out, const claim_experiment *e);
void claim_print_failed_row(FILE *out, const claim *c, const char *error);

#endif
