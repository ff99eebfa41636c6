#include "plot/calibration_chart.h"

#include "run/model_output.h"

#include <jansson.h>
#include <math.h>
#include <stdio.h>

/* The range is the 95 % score interval (Wilson, JASA 22, 1927). */
static plot_point
point_of(double predicted, double events, double rows)
{
    const double z = 1.959963984540054, centre = (events + z * z / 2) / (rows + z * z);
    const double half = z / (rows + z * z) * sqrt(events * (rows - events) / rows + z * z / 4);

    return (plot_point){ predicted, events / rows, centre - half, centre + half };
}

/* Returns the number of points. An empty bin has no probability. */
static size_t
read_bins(calibration_chart *self, json_t *bins)
{
    size_t count = 0;

    for (size_t b = 0; b < P2P_CALIBRATION_BINS; b++) {
        double rows, events, predicted;

        if (json_unpack(json_array_get(bins, b), "{s:F, s:F, s:F}", "rows", &rows, "events", &events, "predicted",
                        &predicted) == 0)
            self->bins[count++] = point_of(predicted, events, rows);
    }
    return count;
}

p2p_status
calibration_chart_read(calibration_chart *self, const char *path)
{
    json_error_t error;
    json_t *model, *validation;
    size_t count;

    path = model_file(path);
    if ((model = json_load_file(path, 0, &error)) == NULL)
        return p2p_fail(P2P_EIO, "%s: %s", path, error.text);
    validation = json_object_get(model, "validation");
    count = read_bins(self, json_object_get(validation, "calibration"));
    snprintf(self->label, sizeof self->label, "%.0f held-out rows, AUC %.3f, with 95 %% intervals",
             json_number_value(json_object_get(validation, "rows")),
             json_number_value(json_object_get(validation, "auc")));
    json_decref(model);
    if (count == 0)
        return p2p_fail(
            P2P_EINVAL,
            "%s has no calibration: expected a model of two classes from nodes with --shard own:validation=20%%",
            path);
    self->diagonal[0] = (plot_point){ 0, 0, 0, 0 };
    self->diagonal[1] = (plot_point){ 1, 1, 1, 1 };
    self->series[0] = (plot_series){ self->label, self->bins, count };
    self->series[1] = (plot_series){ "perfect calibration", self->diagonal, 2 };
    self->chart.style = PLOT_LINES;
    self->chart.x = (plot_axis){ "Predicted probability", 0 };
    self->chart.y = (plot_axis){ "Observed frequency", 0 };
    self->chart.series = self->series;
    self->chart.count = 2;
    return P2P_OK;
}
