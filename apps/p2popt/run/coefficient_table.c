/* Writes a model's coefficient table to a file or the terminal. */
#include "run/coefficient_table.h"

#include <string.h>

enum { PRINTED_MAX = 60, OTHER_LINES_MAX = 8 };

/* A file of the user may have the same name. */
static bool
is_table(const char *path)
{
    static const char header[] = "term,estimate,";
    char line[sizeof header] = "";
    FILE *file = fopen(path, "re");
    const bool has_header = file != NULL && fgets(line, sizeof line, file) != NULL && strcmp(line, header) == 0;

    if (file != NULL)
        fclose(file);
    return has_header;
}

/* CSV has no place for a note, so it must not show the last iterate of a run that has failed or was stopped. */
p2p_status
coefficient_table_save(const p2p_model *model, p2p_save *save, const char *folder)
{
    const p2p_coefficient_table *table = p2p_model_statistics(model);
    char path[4200];

    snprintf(path, sizeof path, "%s/" COEFFICIENT_FILE, folder);
    if (table != NULL && p2p_model_describe(model)->end < P2P_END_STOPPED)
        return p2p_coefficient_table_save(table, save, path);
    return is_table(path) ? p2p_save_remove(save, path) : P2P_OK;
}

void
coefficient_table_print(const p2p_model *model, FILE *out)
{
    char text[P2P_COEFFICIENT_LINE_MAX * (PRINTED_MAX + OTHER_LINES_MAX)];

    p2p_coefficient_table_format(p2p_model_statistics(model), PRINTED_MAX, text, sizeof text);
    if (text[0] != '\0')
        fprintf(out, "\n%s", text);
}
