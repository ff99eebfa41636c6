/* Access to the entries of a data set. */
#ifndef DATA_ENTRIES_H
#define DATA_ENTRIES_H

#include "core/base/text.h"
#include "runner.h"
#include "tables/data/dataset.h"

#include <p2popt/internal/all.h>
#include <stdio.h>

static inline p2p_data *
read_data(const char *path)
{
    p2p_data *data;

    ck_ok(p2p_data_read(&data, path, NULL));
    return data;
}

/* Saves x.csv, and returns its spec with these options. */
static inline const char *
write_table(const char *options, const char *text)
{
    static char path[128];

    write_text("x.csv", text);
    snprintf(path, sizeof path, "csv:%s%sx.csv", options, options[0] ? ":" : "");
    return path;
}

/* Entry (row, column), dense or sparse. */
static inline double
entry(const p2p_data *data, size_t row, size_t column)
{
    const p2pi_rows *a = &data->rows;

    if (a->columns == NULL)
        return a->values[row * a->cols + column];
    for (size_t i = a->starts[row]; i < a->starts[row + 1]; i++)
        if (a->columns[i] == column)
            return a->values[i];
    return 0;
}

/* All rows as "label:feature,feature label:feature,feature". */
static inline const char *
rows_of(const p2p_data *data)
{
    static char text[1024];

    text[0] = '\0';
    for (size_t j = 0; j < data->rows.rows; j++) {
        p2pi_text_append(text, sizeof text, "%s%g", j > 0 ? " " : "", data->labels[j]);
        for (size_t k = 0; k < data->rows.cols; k++)
            p2pi_text_append(text, sizeof text, "%c%g", k > 0 ? ',' : ':', entry(data, j, k));
    }
    return text;
}

#endif
