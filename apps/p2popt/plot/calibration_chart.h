/* The calibration plot of a model that was validated across sites. */
#ifndef CALIBRATION_CHART_H
#define CALIBRATION_CHART_H

#include "common/plot.h"

/** The chart points to the other members. */
typedef struct {
    plot_chart chart;
    plot_series series[2];
    plot_point bins[P2P_CALIBRATION_BINS], diagonal[2];
    char label[80];
} calibration_chart;

/** Fill the chart, except for its title and width. path: model.json, or its folder. P2P_EIO, P2P_EINVAL. */
p2p_status calibration_chart_read(calibration_chart *self, const char *path);

#endif
