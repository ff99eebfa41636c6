/* Shows the progress of long operations on standard error. See progress.h. */
#include "common/progress.h"

#include "common/monotonic.h"
#include "common/side_thread.h"
#include "common/terminal.h"

#include <math.h>
#include <p2popt/internal/units.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { DEPTH_MAX = 4, LINE_SIZE = 512 };

static const double redraw_seconds = 0.1, usual_seconds = 2;

typedef struct {
    char name[128], state[128];
    double begun, fraction;
} operation;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct {
    bool prepared, quiet, terminal, drawn;
    double interval;        /* seconds between two lines that are not redrawn */
    double due, single_due; /* times of the next line of operations, and of the next line outside them */
    size_t depth;           /* operations beyond DEPTH_MAX are only counted */
    operation open[DEPTH_MAX];
    side_thread ticker;
} display;

/* The time after which an operation shows its progress. */
static p2p_status
read_delay(double *seconds)
{
    const char *given = getenv("P2POPT_PROGRESS");

    *seconds = usual_seconds;
    if (given == NULL || given[0] == '\0')
        return P2P_OK;
    if (strcmp(given, "never") != 0)
        return p2p_quantity_parse(P2P_TIME, "P2POPT_PROGRESS", given, seconds);
    *seconds = INFINITY;
    return P2P_OK;
}

p2p_status
progress_check_environment(void)
{
    double seconds;

    return read_delay(&seconds);
}

/* ---- with the lock held */

static void
forget_after_fork(void)
{
    pthread_mutex_init(&lock, NULL);
    display.ticker.running = display.drawn = false;
    display.quiet = true;
}

static void
prepare(void)
{
    double seconds;

    if (display.prepared)
        return;
    read_delay(&seconds);
    display.prepared = true;
    display.terminal = terminal_is_smart(stderr);
    display.interval = isfinite(seconds) ? seconds : usual_seconds;
    display.due = monotonic_seconds() + seconds;
    pthread_atfork(NULL, NULL, forget_after_fork);
}

/* A line that wraps cannot be redrawn, so it is cut at the width of the terminal. */
static void
draw(const char *line)
{
    /* Waiting for a blocked stream would hold its lock, and so stop every thread that logs. */
    if (poll(&(struct pollfd){ fileno(stderr), POLLOUT, 0 }, 1, 0) == 0)
        return;
    if (display.terminal)
        fprintf(stderr, "\r\033[K%.*s", terminal_width(stderr) - 1, line);
    else
        fprintf(stderr, "%s\n", line);
    fflush(stderr);
    display.drawn = display.terminal;
}

static void
describe(FILE *out, const operation *o, double now)
{
    const double passed = now - o->begun;

    fprintf(out, "%s: %s%s", o->name, o->state, o->state[0] != '\0' ? ", " : "");
    if (!isnan(o->fraction))
        fprintf(out, "%.0f %%, ", floor(100 * o->fraction));
    fputs(p2p_quantity_format(P2P_TIME, floor(passed)).s, out);
    if (o->fraction > 0 && o->fraction < 1)
        fprintf(out, ", ETA %s", p2p_quantity_format(P2P_TIME, ceil(passed / o->fraction - passed)).s);
}

static void
draw_operations(void)
{
    const double now = monotonic_seconds();
    char line[LINE_SIZE] = "";
    FILE *out;

    if (display.quiet || display.depth == 0 || now < display.due ||
        (out = fmemopen(line, sizeof line - 1, "w")) == NULL)
        return;
    for (size_t i = 0; i < display.depth && i < DEPTH_MAX; i++) {
        fputs(i > 0 ? " | " : "", out);
        describe(out, &display.open[i], now);
    }
    fclose(out);
    draw(line);
    display.due = now + (display.terminal ? redraw_seconds : display.interval);
}

/* ---- the interface */

static void *
tick(void *unused)
{
    while (side_thread_pause(&display.ticker, redraw_seconds)) {
        pthread_mutex_lock(&lock);
        draw_operations();
        pthread_mutex_unlock(&lock);
    }
    return unused;
}

/* If the thread cannot start, progress_update still draws the line. */
void
progress_begin(const char *format, ...)
{
    operation o = { .begun = monotonic_seconds(), .fraction = NAN };
    va_list args;

    va_start(args, format);
    vsnprintf(o.name, sizeof o.name, format, args);
    va_end(args);
    pthread_mutex_lock(&lock);
    prepare();
    if (display.depth < DEPTH_MAX)
        display.open[display.depth] = o;
    if (display.depth++ == 0 && !display.quiet)
        side_thread_start(&display.ticker, tick, NULL);
    pthread_mutex_unlock(&lock);
}

void
progress_update(double fraction, const char *format, ...)
{
    va_list args;

    pthread_mutex_lock(&lock);
    if (display.depth > 0 && display.depth <= DEPTH_MAX) {
        operation *o = &display.open[display.depth - 1];

        va_start(args, format);
        vsnprintf(o->state, sizeof o->state, format, args);
        va_end(args);
        o->fraction = fraction;
        draw_operations();
    }
    pthread_mutex_unlock(&lock);
}

void
progress_end(void)
{
    pthread_mutex_lock(&lock);
    const bool was_last = display.depth > 0 && --display.depth == 0;
    pthread_mutex_unlock(&lock);
    if (was_last) {
        side_thread_join(&display.ticker);
        progress_clear();
    }
}

/* The next line waits a moment, so that the caller can print first. */
void
progress_clear(void)
{
    pthread_mutex_lock(&lock);
    if (display.drawn)
        fputs("\r\033[K", stderr);
    fflush(stderr);
    if (display.terminal)
        display.due = fmax(display.due, monotonic_seconds() + redraw_seconds);
    display.drawn = false;
    pthread_mutex_unlock(&lock);
}

void
progress_postpone(void)
{
    double seconds;

    read_delay(&seconds);
    pthread_mutex_lock(&lock);
    display.due = monotonic_seconds() + seconds;
    pthread_mutex_unlock(&lock);
}

void
progress_quiet(void)
{
    pthread_mutex_lock(&lock);
    display.quiet = true;
    pthread_mutex_unlock(&lock);
}

bool
progress_is_due(bool redraws)
{
    const double now = monotonic_seconds();

    pthread_mutex_lock(&lock);
    prepare();
    const bool is_due = !display.quiet && now >= display.single_due;
    if (is_due)
        display.single_due = now + (redraws && display.terminal ? redraw_seconds : display.interval);
    pthread_mutex_unlock(&lock);
    return is_due;
}

void
progress_show(const char *line)
{
    pthread_mutex_lock(&lock);
    draw(line);
    pthread_mutex_unlock(&lock);
}
