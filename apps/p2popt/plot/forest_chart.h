/* Builds a model's forest plot, which shows each feature's estimate or ratio with its confidence interval. */
#ifndef FOREST_CHART_H
#define FOREST_CHART_H

#include "common/plot.h"

typedef struct {
    plot_chart chart; /* the caller sets title and width */
    p2p_model *model;
    plot_series *series;
    plot_point *points;
    p2p_text *figures;
    char label[80];
} forest_chart;

/** path: a model.json or its folder. Clear the chart afterwards, also after an error. P2P_EINVAL: it has no table. */
p2p_status forest_chart_read(forest_chart *self, const char *path);
void forest_chart_clear(forest_chart *self);

#endif
