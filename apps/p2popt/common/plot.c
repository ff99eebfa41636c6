/* Draws charts as SVG, PNG or PDF files, using gnuplot. */
#include "common/plot.h"

#include "common/child.h"

#include <ctype.h>
#include <errno.h>
#include <jansson.h>
#include <math.h>
#include <string.h>
#include <strings.h>

typedef struct {
    const char *suffix, *terminal;
    const char *size;     /* format of the width and the height */
    double units, marker; /* of the size in one centimetre; scale of the markers */
} picture_format;

/* The text has 9 points in each format. A PNG file has 300 pixels per inch. */
static const picture_format formats[] = {
    { ".svg", "svg font 'sans-serif,12'", "%.0f,%.0f", 96 / 2.54, 0.65 },
    { ".png", "pngcairo font 'sans-serif,9' fontscale 3.125 linewidth 3", "%.0f,%.0f", 300 / 2.54, 2.9 },
    { ".pdf", "pdfcairo font 'sans-serif,9' fontscale 0.75 linewidth 1.4", "%.2fcm,%.2fcm", 1, 0.6 },
};

static p2p_status
find_format(const picture_format **out, const char *path)
{
    const char *suffix = strrchr(path, '.');

    for (*out = formats; suffix != NULL && *out < formats + sizeof formats / sizeof *formats; ++*out)
        if (strcasecmp(suffix, (*out)->suffix) == 0)
            return P2P_OK;
    return p2p_fail(P2P_EINVAL, "%s: expected a name that ends with .svg, .png or .pdf", path);
}

const char *const plot_event_names[PLOT_NO_EVENT] = { "failure", "return" };

plot_event
plot_event_between(double before, double after)
{
    const double change = fmax(after, 0) - fmax(before, 0);

    if (change > 0)
        return PLOT_FAILURE;
    return change < 0 ? PLOT_RETURN : PLOT_NO_EVENT;
}

/* ---- the script */

/*
 * gnuplot expands nothing between single quotes, so a label cannot run a command. An apostrophe is a string of its
 * own, because gnuplot misreads a doubled quote at the start of a string.
 */
static void
put_text(FILE *script, const char *text)
{
    fputc('\'', script);
    for (; *text != '\0'; text++)
        if (*text == '\'')
            fputs("'.\"'\".'", script);
        else
            fputc(iscntrl((unsigned char)*text) ? ' ' : *text, script);
    fputc('\'', script);
}

/* gnuplot copies "]]>" and bytes that are not UTF-8 into an SVG file, which is then no valid XML. */
static void
put_label(FILE *script, const char *text)
{
    json_t *checked = json_string(text);
    char label[1024];
    size_t len = 0;

    for (; *text != '\0' && len + 2 < sizeof label; text++) {
        if (*text == '>' && len >= 2 && memcmp(label + len - 2, "]]", 2) == 0)
            label[len++] = ' ';
        label[len++] = checked == NULL && (unsigned char)*text >= 0x80 ? '?' : *text;
    }
    while (len > 0 && (*text & 0xc0) == 0x80) /* a long label is cut between two characters */
        text--, len--;
    label[len] = '\0';
    json_decref(checked);
    put_text(script, label);
}

static void
put_title(FILE *script, const char *title)
{
    fputs("set title ", script);
    put_label(script, title);
    fputs(" noenhanced\n", script);
}

static void
put_axis(FILE *script, char name, const plot_axis *axis, bool has_text)
{
    const char *format = axis->logarithmic ? "10^{%T}" : "%h";

    fprintf(script, "set %clabel ", name);
    put_label(script, has_text ? axis->label : "");
    fprintf(script, " noenhanced\nset format %c '%s'\n", name, has_text ? format : "");
    if (axis->logarithmic)
        fprintf(script, "set logscale %c\n", name);
}

static bool
fits(const plot_axis *axis, double value)
{
    return isfinite(value) && (value > 0 || !axis->logarithmic);
}

bool
plot_shows(const plot_chart *chart, const plot_point *point)
{
    return fits(&chart->x, point->x) && fits(&chart->y, point->y);
}

/* The smallest rectangle around the visible points and their ranges. Without any, left exceeds right. */
typedef struct {
    double left, right, bottom, top;
} extent;

static extent
extent_of(const plot_chart *chart)
{
    extent e = { .left = INFINITY, .right = -INFINITY, .bottom = INFINITY, .top = -INFINITY };

    for (const plot_series *s = chart->series; s < chart->series + chart->count; s++)
        for (const plot_point *p = s->points; p < s->points + s->count; p++)
            if (plot_shows(chart, p))
                e = (extent){ .left = fmin(e.left, p->x),
                              .right = fmax(e.right, p->x),
                              .bottom = fmin(e.bottom, fits(&chart->y, p->low) ? p->low : p->y),
                              .top = fmax(e.top, fits(&chart->y, p->high) ? p->high : p->y) };
    return e;
}

static void
put_data(FILE *script, const plot_chart *chart, size_t i)
{
    fprintf(script, "$series%zu << END\n", i);
    for (size_t k = 0; k < chart->series[i].count; k++) {
        const plot_point *p = &chart->series[i].points[k];

        if (!plot_shows(chart, p))
            continue;
        fprintf(script, "%.9g %.9g %.9g %.9g\n", p->x, p->y, fits(&chart->y, p->low) ? p->low : p->y,
                fits(&chart->y, p->high) ? p->high : p->y);
    }
    fputs("END\n", script);
}

static bool
has_points(const plot_chart *chart, const plot_series *series)
{
    for (size_t k = 0; k < series->count; k++)
        if (plot_shows(chart, &series->points[k]))
            return true;
    return false;
}

/* The colours are those of Okabe and Ito, for colour-blind readers. Markers and dashes survive a print in grey. */
static const char *const colours[] = { "0072b2", "d55e00", "009e73", "cc79a7", "e69f00", "56b4e9", "333333" };
static const int event_markers[PLOT_NO_EVENT] = { 2, 6 }; /* a cross and a ring */

static plot_look
look_of(const plot_chart *chart, size_t i)
{
    return chart->looks != NULL ? chart->looks[i] : (plot_look){ .colour = i, .entry = i };
}

static void
put_style(FILE *script, const plot_chart *chart, size_t i)
{
    static const int markers[] = { 7, 5, 9, 13, 11, 6, 4, 8 };
    const plot_look look = look_of(chart, i);

    fprintf(script, "set style line %zu linecolor rgb '#%s' linewidth 1.6 dashtype %zu pointtype %d\n", i + 1,
            colours[look.colour % 7], (look.dash + look.colour / 7) % 5 + 1, markers[look.entry % 8]);
}

static void
put_series(FILE *script, const plot_chart *chart, size_t i)
{
    static const char *const styles[] = { "1:2 with linespoints", "1:2 with linespoints",
                                          "1:2:3:4:(0.7) with boxerrorbars" };
    const plot_series *series = &chart->series[i];

    if (chart->style == PLOT_LINES)
        fprintf(script, "    $series%zu using 1:3:4 with filledcurves linestyle %zu notitle, \\\n", i, i + 1);
    fprintf(script, "    $series%zu using %s linestyle %zu", i, styles[chart->style], i + 1);
    if (chart->style == PLOT_LINES) /* different intervals keep the markers of equal curves apart */
        fprintf(script, " pointinterval %zu", series->count * (7 + look_of(chart, i).entry % 4) / 48 + 1);
    fputs(" title ", script);
    put_label(script, series->label);
    fputs(", \\\n", script);
}

static void
put_all_series(FILE *script, const plot_chart *chart, size_t panel)
{
    for (size_t i = 0; i < chart->count; i++)
        if (look_of(chart, i).panel == panel && has_points(chart, &chart->series[i]))
            put_series(script, chart, i);
}

static void
put_marks(FILE *script, const plot_chart *chart, size_t panel)
{
    for (size_t i = 0; i < chart->mark_count; i++) {
        const plot_mark *m = &chart->marks[i];
        const plot_look look = look_of(chart, m->series);
        const char *colour = colours[look.colour % 7];

        if (look.panel != panel || !fits(&chart->x, m->x))
            continue;
        fprintf(script, "set arrow from %.9g, graph 0 to %.9g, graph 0.95 nohead dashtype 3 linecolor rgb '#%s'\n",
                m->x, m->x, colour);
        fprintf(script, "set label at %.9g, graph 0.975 point pointtype %d linewidth 1.6 linecolor rgb '#%s' # %s\n",
                m->x, event_markers[m->event], colour, plot_event_names[m->event]);
    }
}

static void
put_mark_entries(FILE *script)
{
    for (plot_event e = 0; e < PLOT_NO_EVENT; e++)
        fprintf(script,
                "    keyentry with points pointtype %d linewidth 1.6 linecolor rgb '#333333' title '%s', \\\n",
                event_markers[e], plot_event_names[e]);
}

/* The first of the numbers 2, 5, 10, 20, 50 ... (or 0.2, 0.5 ...) that reaches `least`. */
static double
round_step(double least)
{
    const double power = pow(10, floor(log10(least))), coarse = least <= 5 * power ? 5 : 10;

    return power * (least <= 2 * power ? 2 : coarse);
}

/* gnuplot sets up to ten ticks even if their labels collide. Here, they are at least 1.4 cm apart. */
static void
put_x_ticks(FILE *script, const plot_chart *chart, double centimetres)
{
    const extent e = extent_of(chart);

    if (!chart->x.logarithmic && e.right > e.left)
        fprintf(script, "set xtics %g\nset autoscale xfixmax\n", round_step((e.right - e.left) * 1.4 / centimetres));
}

/* ---- the layout, in centimetres */

static const double CHARACTER = 0.22, ROW = 0.55; /* of text */
static const double MARGINS = 2;                  /* beside the axes, in total */
static const double PANEL_MIN = 3.2, PANEL_GAP = 0.75;

typedef struct {
    double width, height;
    double axes_width, axes_height; /* of one panel, or of the only pair of axes */
    double title_height, legend_height;
    size_t columns, rows; /* of panels */
    double legend_columns;
    double sample; /* the length of a line in the legend, in characters */
} picture_layout;

/* The grid has as few rows as the width allows, and fills them evenly. */
static void
arrange_panels(picture_layout *l, const plot_chart *chart)
{
    double least = PANEL_MIN;

    for (size_t i = 0; i < chart->panel_count; i++)
        least = fmax(least, CHARACTER * (double)strlen(chart->panels[i]) - PANEL_GAP);
    const size_t most = (size_t)fmax((l->width - MARGINS) / (least + PANEL_GAP), 1);

    l->rows = (chart->panel_count + most - 1) / most;
    l->columns = (chart->panel_count + l->rows - 1) / l->rows;
    l->axes_width = (l->width - MARGINS) / (double)l->columns - PANEL_GAP;
    l->axes_height = fmax(0.6 * l->axes_width, PANEL_MIN);
    l->height = l->title_height + (double)l->rows * (l->axes_height + 2 * ROW) + 3 * ROW + l->legend_height;
}

/* The legend is below the axes, where it hides no curve. The picture grows with it. */
static picture_layout
layout_of(const plot_chart *chart)
{
    picture_layout l = { .width = chart->width > 0 ? chart->width : 14, .sample = 2.5 };
    double longest = chart->mark_count > 0 ? (double)strlen(plot_event_names[PLOT_FAILURE]) : 0, entries = 0;

    for (size_t i = 0; i < chart->count; i++) {
        longest = fmax(longest, (double)strlen(chart->series[i].label));
        entries = fmax(entries, (double)look_of(chart, i).entry + 1);
        if (look_of(chart, i).dash > 0) /* a short line would not show its dashes */
            l.sample = 5;
    }
    const double entry = 0.95 + CHARACTER * (l.sample + longest);

    if (chart->width == 0)
        l.width = fmax(l.width, entry + MARGINS);
    l.legend_columns = fmax(floor((l.width - MARGINS) / entry), 1);
    l.legend_height = ROW * ceil((entries + (chart->mark_count > 0 ? PLOT_NO_EVENT : 0)) / l.legend_columns);
    l.title_height = *chart->title != '\0' ? 2 * ROW : 0;
    l.axes_width = l.width - MARGINS;
    l.height = 2 + 0.5 * l.width + l.legend_height + l.title_height;
    if (chart->panel_count > 0)
        arrange_panels(&l, chart);
    return l;
}

static void
put_terminal(FILE *script, const picture_layout *l, const picture_format *format)
{
    fprintf(script, "set encoding utf8\nset terminal %s background 'white' size ", format->terminal);
    fprintf(script, format->size, l->width * format->units, l->height * format->units);
    fprintf(script, "\nset pointsize %g\n", format->marker);
    fprintf(script, "set key below Left reverse noenhanced samplen %g spacing 1.1 height 1.2 maxcols %.0f\n",
            l->sample, l->legend_columns);
}

/* ---- charts */

/* Bars begin at 0. Gnuplot warns of an empty range if both ends are automatic and all bars are equal. */
static void
put_bar_style(FILE *script, const plot_chart *chart)
{
    bool is_negative = false;

    for (const plot_series *s = chart->series; s < chart->series + chart->count; s++)
        for (size_t i = 0; i < s->count; i++)
            is_negative |= s->points[i].y < 0 || s->points[i].low < 0;
    fprintf(script, "set style fill solid 0.4\nunset xtics\nset offsets 0.3, 0.3, 0, 0\nset yrange [%s:0<*]\n",
            is_negative ? "*" : "0");
}

static void
put_single_axes(FILE *script, const plot_chart *chart)
{
    const extent e = extent_of(chart);

    put_title(script, chart->title);
    put_axis(script, 'x', &chart->x, true);
    put_axis(script, 'y', &chart->y, true);
    put_marks(script, chart, 0);
    /* Without points, gnuplot finds no ranges and fails. */
    fputs(e.left <= e.right ? "plot \\\n" : "plot [1:10] [1:10] \\\n", script);
    put_all_series(script, chart, 0);
    if (chart->mark_count > 0)
        put_mark_entries(script);
    fputs(e.left <= e.right ? "    keyentry notitle\n" : "    NaN notitle\n", script);
}

/* Place the next axes. The lengths are measured from the picture's lower left corner. */
static void
put_place(FILE *script, const picture_layout *l, extent at)
{
    fprintf(script, "set lmargin at screen %.4f\nset rmargin at screen %.4f\n", at.left / l->width,
            at.right / l->width);
    fprintf(script, "set bmargin at screen %.4f\nset tmargin at screen %.4f\n", at.bottom / l->height,
            at.top / l->height);
}

/* Only the outer panels have labels and numbers on their axes. */
static void
put_panel(FILE *script, const plot_chart *chart, const picture_layout *l, size_t panel)
{
    const size_t row = panel / l->columns, column = panel % l->columns;
    const double left = MARGINS + (double)column * (l->axes_width + PANEL_GAP);
    const double top = l->height - l->title_height - 1.5 * ROW - (double)row * (l->axes_height + 2 * ROW);

    put_place(script, l,
              (extent){ .left = left, .right = left + l->axes_width, .bottom = top - l->axes_height, .top = top });
    put_title(script, chart->panels[panel]);
    put_axis(script, 'x', &chart->x, panel + l->columns >= chart->panel_count);
    put_axis(script, 'y', &chart->y, column == 0);
    put_marks(script, chart, panel);
    fputs("plot \\\n", script);
    put_all_series(script, chart, panel);
    fputs("    $corners with lines linetype nodraw\nunset arrow\nunset label\n", script);
}

/* The legend is a plot of its own, without axes. */
static void
put_shared_legend(FILE *script, const plot_chart *chart, const picture_layout *l)
{
    size_t entries = 0;

    put_place(script, l, (extent){ .right = l->width, .top = l->legend_height + ROW });
    fputs("unset title\nunset xlabel\nunset ylabel\nunset tics\nunset border\nunset grid\n"
          "set key on inside top center horizontal height 0\nplot \\\n",
          script);
    for (size_t i = 0; i < chart->count; i++)
        if (look_of(chart, i).entry == entries) {
            fprintf(script, "    keyentry with linespoints linestyle %zu title ", i + 1);
            put_label(script, chart->series[i].label);
            fputs(", \\\n", script);
            entries++;
        }
    if (chart->mark_count > 0)
        put_mark_entries(script);
    fputs("    $corners with lines linetype nodraw notitle\n", script);
}

/* Each panel also contains the invisible corners of all data, so that gnuplot gives them the same ranges. */
static void
put_panels(FILE *script, const plot_chart *chart, const picture_layout *l)
{
    const extent e = extent_of(chart);

    fprintf(script, "$corners << END\n%.9g %.9g\n%.9g %.9g\nEND\n", e.left, e.bottom, e.right, e.top);
    fputs("set key off\nset title offset 0, -0.6\nset multiplot title ", script);
    put_label(script, chart->title);
    fputs(" noenhanced\n", script);
    for (size_t panel = 0; panel < chart->panel_count; panel++)
        put_panel(script, chart, l, panel);
    put_shared_legend(script, chart, l);
    fputs("unset multiplot\n", script);
}

static void
put_chart(FILE *script, const plot_chart *chart, const picture_layout *l)
{
    put_x_ticks(script, chart, l->axes_width);
    fputs("set border 3 linewidth 0.8\nset tics out nomirror scale 0.6, 0.3\n"
          "set xtics offset 0, 0.3\nset xlabel offset 0, 0.4\n"
          "set grid linetype 1 linecolor rgb '#e2e2e2' linewidth 0.6\n",
          script);
    if (chart->style == PLOT_BARS)
        put_bar_style(script, chart);
    else
        fputs("set style fill transparent solid 0.18 noborder\n", script);
    for (size_t i = 0; i < chart->count; i++)
        put_style(script, chart, i);
    for (size_t i = 0; i < chart->count; i++)
        put_data(script, chart, i);
    if (chart->panel_count > 0)
        put_panels(script, chart, l);
    else
        put_single_axes(script, chart);
}

/* ---- scripts */

/* picture: its path; NULL: standard output. */
static void
put_script(FILE *script, const plot_chart *chart, const picture_format *format, const char *picture)
{
    const picture_layout l = layout_of(chart);

    put_terminal(script, &l, format);
    if (picture != NULL) {
        fputs(*picture == '|' ? "set output './'." : "set output ", script); /* '|' would start a command */
        put_text(script, picture);
        fputc('\n', script);
    }
    put_chart(script, chart, &l);
}

p2p_status
plot_save_script(const plot_chart *chart, const char *picture, p2p_save *save, const char *path)
{
    const picture_format *format;
    FILE *script;

    P2P_TRY(find_format(&format, picture));
    P2P_TRY(p2p_save_open(save, path, P2P_FILE_PLAIN, &script));
    put_script(script, chart, format, picture);
    return P2P_OK;
}

/* ---- gnuplot */

static p2p_status
run_gnuplot(FILE *script, p2p_save *save, const char *path)
{
    const p2p_status st = child_filter((char *[]){ "gnuplot", "--default-settings", NULL }, script, save, path);

    return st == P2P_ENOTSUP ? p2p_fail(st, "plotting requires gnuplot (Debian package gnuplot-nox)") : st;
}

p2p_status
plot_save(const plot_chart *chart, p2p_save *save, const char *path)
{
    const picture_format *format;
    FILE *script;
    p2p_status st;

    P2P_TRY(find_format(&format, path));
    if ((script = tmpfile()) == NULL)
        return p2p_fail(P2P_EIO, "%s: cannot create a temporary file: %s", path, strerror(errno));
    put_script(script, chart, format, NULL);
    st = run_gnuplot(script, save, path);
    fclose(script);
    return st;
}
