/* Prints one row of a sweep's results as a human-readable line. */
#include "sweep/sweep_summary.h"

#include "common/digits.h"
#include "common/terminal.h"

#include <p2popt/internal/all.h>
#include <stdlib.h>
#include <string.h>

enum { CELL_SIZE = 1024, SUMMARY_SIZE = 4096, INDENT = 4 };

/* Copy the first cell of a line. Returns the other cells. */
static const char *
take_cell(const char *line, char cell[CELL_SIZE])
{
    const int length = (int)strcspn(line, "\t");

    snprintf(cell, CELL_SIZE, "%.*s", length, line);
    return line + length + (line[length] != '\0');
}

static void
print_result(FILE *out, const char *name, const char *cell)
{
    char *end;
    const double value = strtod(cell, &end);

    if (*end != '\0' || strcmp(name, "rounds") == 0)
        fprintf(out, "%s %s", name, cell);
    else if (strcmp(name, "accuracy") == 0)
        fprintf(out, "accuracy %.*g %%", PER_CENT(value));
    else if (strcmp(name, "bits_per_node") == 0)
        fprintf(out, "payload %s per node", p2p_quantity_format(P2P_BITS, value).s);
    else if (strcmp(name, "seconds") == 0)
        fprintf(out, "time %s", p2p_quantity_format(P2P_TIME, value).s);
    else
        fprintf(out, "%s %.3g", name, value);
}

void
sweep_summary_print(FILE *out, const char *columns, const char *row, size_t settings)
{
    char name[CELL_SIZE], cell[CELL_SIZE], results[SUMMARY_SIZE] = "";
    FILE *text = fmemopen(results, sizeof results - 1, "w");

    if (text == NULL)
        return;
    for (size_t i = 0; *columns != '\0'; i++) {
        columns = take_cell(columns, name);
        row = take_cell(row, cell);
        if (i < settings) {
            fprintf(out, "--%s %s%c", name, cell, i + 1 < settings ? ' ' : '\n');
        } else if (cell[0] != '\0' && strcmp(cell, "n/a") != 0) {
            fputs(ftell(text) > 0 ? ", " : "", text);
            print_result(text, name, cell);
        }
    }
    fclose(text);
    terminal_wrap(out, 0, INDENT, results);
}
