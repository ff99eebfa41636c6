/* Draws charts as SVG, PNG or PDF files, using gnuplot. */
#include "common/plot.h"

#include "common/child.h"
#include "common/output_file.h"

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
put_axis(FILE *script, char name, const plot_axis *axis)
{
    fprintf(script, "set %clabel ", name);
    put_label(script, axis->label);
    fprintf(script, " noenhanced\nset format %c '%s'\n", name, axis->logarithmic ? "10^{%T}" : "%h");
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

/* Returns the number of points. */
static size_t
put_data(FILE *script, const plot_chart *chart, size_t i)
{
    size_t count = 0;

    fprintf(script, "$series%zu << END\n", i);
    for (size_t k = 0; k < chart->series[i].count; k++) {
        const plot_point *p = &chart->series[i].points[k];

        if (!plot_shows(chart, p))
            continue;
        fprintf(script, "%.9g %.9g %.9g %.9g\n", p->x, p->y, fits(&chart->y, p->low) ? p->low : p->y,
                fits(&chart->y, p->high) ? p->high : p->y);
        count++;
    }
    fputs("END\n", script);
    return count;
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

static void
put_style(FILE *script, size_t i)
{
    static const int markers[] = { 7, 5, 9, 13, 11, 6, 4, 8 };

    fprintf(script, "set style line %zu linecolor rgb '#%s' linewidth 1.6 dashtype %zu pointtype %d\n", i + 1,
            colours[i % 7], i / 7 % 5 + 1, markers[i % 8]);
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
        fprintf(script, " pointinterval %zu", series->count * (7 + i % 4) / 48 + 1);
    fputs(" title ", script);
    put_label(script, series->label);
    fputs(", \\\n", script);
}

static void
put_marks(FILE *script, const plot_chart *chart)
{
    for (size_t i = 0; i < chart->mark_count; i++) {
        const plot_mark *m = &chart->marks[i];
        const char *colour = colours[m->series % 7];

        if (!fits(&chart->x, m->x))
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
    double low = INFINITY, high = -INFINITY;

    for (const plot_series *s = chart->series; s < chart->series + chart->count; s++)
        for (const plot_point *p = s->points; p < s->points + s->count; p++) {
            low = plot_shows(chart, p) ? fmin(low, p->x) : low;
            high = plot_shows(chart, p) ? fmax(high, p->x) : high;
        }
    if (!chart->x.logarithmic && high > low)
        fprintf(script, "set xtics %g\nset autoscale xfixmax\n", round_step((high - low) * 1.4 / centimetres));
}

/* The legend is below the axes, where it hides no curve. The picture grows with it. Lengths are in centimetres. */
static void
put_terminal(FILE *script, const plot_chart *chart, const picture_format *format)
{
    const double character = 0.22, sample = 1.5, row = 0.55, margins = 2;
    double width = chart->width > 0 ? chart->width : 14, entry = 0, columns, height;
    const size_t entries = chart->count + (chart->mark_count > 0 ? PLOT_NO_EVENT : 0);

    for (size_t i = 0; i < chart->count; i++)
        entry = fmax(entry, sample + character * (double)strlen(chart->series[i].label));
    if (chart->mark_count > 0)
        entry = fmax(entry, sample + character * (double)strlen(plot_event_names[PLOT_FAILURE]));
    if (chart->width == 0)
        width = fmax(width, entry + margins);
    columns = fmax(floor((width - margins) / entry), 1);
    height = 2 + 0.5 * width + row * (ceil((double)entries / columns) + 2 * (*chart->title != '\0'));
    fprintf(script, "set encoding utf8\nset terminal %s background 'white' size ", format->terminal);
    fprintf(script, format->size, width * format->units, height * format->units);
    fprintf(script, "\nset pointsize %g\n", format->marker);
    fprintf(script, "set key below Left reverse noenhanced samplen 2.5 spacing 1.1 height 1.2 maxcols %.0f\n",
            columns);
    put_x_ticks(script, chart, width - margins);
}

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
put_chart(FILE *script, const plot_chart *chart)
{
    size_t points = 0;

    fputs("set border 3 linewidth 0.8\nset tics out nomirror scale 0.6, 0.3\n"
          "set xtics offset 0, 0.3\nset xlabel offset 0, 0.4\n"
          "set grid linetype 1 linecolor rgb '#e2e2e2' linewidth 0.6\nset title ",
          script);
    put_label(script, chart->title);
    fputs(" noenhanced\n", script);
    if (chart->style == PLOT_BARS)
        put_bar_style(script, chart);
    else
        fputs("set style fill transparent solid 0.18 noborder\n", script);
    put_axis(script, 'x', &chart->x);
    put_axis(script, 'y', &chart->y);
    for (size_t i = 0; i < chart->count; i++)
        put_style(script, i);
    for (size_t i = 0; i < chart->count; i++)
        points += put_data(script, chart, i);
    put_marks(script, chart);
    /* Without points, gnuplot finds no ranges and fails. */
    fputs(points > 0 ? "plot \\\n" : "plot [1:10] [1:10] \\\n", script);
    for (size_t i = 0; i < chart->count; i++)
        if (has_points(chart, &chart->series[i]))
            put_series(script, chart, i);
    if (chart->mark_count > 0)
        put_mark_entries(script);
    fputs(points > 0 ? "    keyentry notitle\n" : "    NaN notitle\n", script);
}

/* ---- scripts */

/* picture: its path; NULL: standard output. */
static void
put_script(FILE *script, const plot_chart *chart, const picture_format *format, const char *picture)
{
    put_terminal(script, chart, format);
    if (picture != NULL) {
        fputs(*picture == '|' ? "set output './'." : "set output ", script); /* '|' would start a command */
        put_text(script, picture);
        fputc('\n', script);
    }
    put_chart(script, chart);
}

p2p_status
plot_write_script(const plot_chart *chart, const char *picture, const char *path)
{
    const picture_format *format;
    output_file script = { 0 };

    P2P_TRY(find_format(&format, picture));
    P2P_TRY(output_begin_path(&script, path));
    put_script(script.stream, chart, format, picture);
    return output_commit(&script);
}

/* ---- gnuplot */

static p2p_status
run_gnuplot(FILE *script, const output_file *picture)
{
    const p2p_status st = child_filter((char *[]){ "gnuplot", "--default-settings", NULL }, script, picture->stream);

    if (st == P2P_ENOTSUP)
        return p2p_fail(st, "plotting requires gnuplot (Debian package gnuplot-nox)");
    if (st == P2P_OK)
        return P2P_OK;
    return p2p_fail(st, "%s: %s", picture->path, p2p_last_error());
}

p2p_status
plot_write(const plot_chart *chart, const char *path)
{
    const picture_format *format;
    output_file picture = { 0 };
    FILE *script;
    p2p_status st;

    P2P_TRY(find_format(&format, path));
    if ((script = tmpfile()) == NULL)
        return p2p_fail(P2P_EIO, "%s: cannot create a temporary file: %s", path, strerror(errno));
    put_script(script, chart, format, NULL);
    st = output_begin_path(&picture, path);
    if (st == P2P_OK)
        st = run_gnuplot(script, &picture);
    if (st == P2P_OK)
        st = output_commit(&picture);
    output_abandon(&picture);
    fclose(script);
    return st;
}
