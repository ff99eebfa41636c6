/* Draws charts as SVG, PNG or PDF files, using gnuplot. */
#ifndef PLOT_H
#define PLOT_H

#include <p2popt/internal/all.h>

/** A value y and its range. */
typedef struct {
    double x, y, low, high;
} plot_point;

typedef struct {
    const char *label;
    const plot_point *points;
    size_t count;
} plot_series;

/** How and where a series is drawn. Each index counts from 0, and new legend entries come in the order of theirs. */
typedef struct {
    size_t colour, dash;
    size_t entry; /* in the legend. It selects the marker, and series in different panels can share it */
    size_t panel;
} plot_look;

typedef enum { PLOT_FAILURE, PLOT_RETURN, PLOT_NO_EVENT } plot_event;

extern const char *const plot_event_names[PLOT_NO_EVENT];

/** The event between two reports with these numbers of missing nodes. NaN counts as 0. */
plot_event plot_event_between(double before, double after);

/** A vertical line in the colour of a series, with the symbol of the event at its top. */
typedef struct {
    size_t series;
    plot_event event;
    double x;
} plot_mark;

typedef struct {
    const char *label;
    bool logarithmic;
} plot_axis;

typedef enum {
    PLOT_LINES,  /* a line with a few markers for each series, and its range as a band */
    PLOT_POINTS, /* a line with a marker at each point */
    PLOT_BARS    /* a bar for each point, with its range as an error bar. The x axis has no scale */
} plot_style;

typedef struct {
    const char *title;
    plot_style style;
    plot_axis x, y;
    const plot_series *series;
    size_t count;
    const plot_look *looks;    /* one for each series. NULL: each has its own colour and legend entry */
    const char *const *panels; /* their titles. They share the ranges of the axes, and the legend */
    size_t panel_count;        /* 0: one pair of axes */
    const plot_mark *marks;
    size_t mark_count;
    double width; /* centimetres; 0: 14. The height follows from the width and the legend */
} plot_chart;

/** Returns false if the point is left out: it is not finite, or not positive on a logarithmic axis. */
bool plot_shows(const plot_chart *chart, const plot_point *point);

/**
 * Add the chart to a save. The end of the path selects the format.
 *
 * @return P2P_OK; P2P_EINVAL: unknown format; P2P_ENOTSUP: gnuplot is not installed; P2P_EIO.
 */
p2p_status plot_save(const plot_chart *chart, p2p_save *save, const char *path);
/** Add a script of gnuplot that contains the data, and draws the file `picture`. P2P_EINVAL, P2P_EIO. */
p2p_status plot_save_script(const plot_chart *chart, const char *picture, p2p_save *save, const char *path);

#endif
