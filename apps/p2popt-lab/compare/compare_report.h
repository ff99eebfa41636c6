/* Reports the results of a comparison as text, JSON and table files. */
#ifndef COMPARE_REPORT_H
#define COMPARE_REPORT_H

#include "compare/compare_study.h"

/** Print the command and the candidates of each row, and then the table. P2P_ENOMEM. */
p2p_status compare_print(FILE *out, const compare_study *study);

/** Print the notices about results that show less than they seem to. */
void compare_print_notices(FILE *out, const compare_study *study);

/** Returns the object of --json, which the caller releases. */
json_t *compare_json(const compare_study *study);

/** Write table.tex, table.md and result.json into a folder that exists. P2P_EIO, P2P_ENOMEM. */
p2p_status compare_save_tables(const compare_study *study, p2p_save *save, const char *folder);

#endif
