/* Makes a chart of two quantities from a set of curves. */
#ifndef CURVE_CHART_H
#define CURVE_CHART_H

#include "common/plot.h"
#include "plot/curve_set.h"

enum { CHART_PANELS_MAX = 36 };

typedef struct {
    curve_quantity x, y; /* CURVE_QUANTITIES: automatic */
    const char *log;     /* "x", "y", "xy" or "none"; NULL: automatic */
} chart_axes;

typedef struct {
    plot_chart chart;
    plot_series *series; /* one for each label of the set in each panel. The texts are borrowed */
    plot_look *looks;
    const curve **sources; /* a curve of each series */
    const char *panels[CHART_PANELS_MAX];
    plot_look used; /* the numbers of colours, dashes, legend entries and panels */
    plot_point *points;
    size_t point_count;
    plot_mark *marks;
    char x_label[64];
} curve_chart;

/** Prints a notice for points that cannot be drawn. P2P_EINVAL: a curve lacks a quantity or a panel. P2P_ENOMEM. */
p2p_status curve_chart_open(curve_chart *self, const curve_set *set, chart_axes axes);
void curve_chart_clear(curve_chart *self);

#endif
