/*
 * Shows the progress of long operations on standard error. On a terminal, a single line is redrawn; otherwise a line
 * is printed every two seconds. Nothing is shown until two seconds after the first operation begins.
 *
 * A background thread draws the line, so the elapsed time advances even during a long call. Operations may be nested,
 * but only one thread at a time may begin and end them. A forked child shows nothing.
 */
#ifndef PROGRESS_H
#define PROGRESS_H

#include <p2popt/status.h>

/** Begin an operation with a name such as "sweep". */
void progress_begin(const char *format, ...) P2P_PRINTF(1, 2);
/** Describe the state of the innermost operation. fraction: of its work, from 0 to 1; NaN: unknown. */
void progress_update(double fraction, const char *format, ...) P2P_PRINTF(2, 3);
void progress_end(void);

/** Remove the line from a terminal. Call this before printing anything else during an operation. */
void progress_clear(void);
/** Begin the delay before the first line again. Call this while the process waits for people. */
void progress_postpone(void);
/** Show nothing from now on, for --quiet. */
void progress_quiet(void);

/**
 * Returns true if a line outside an operation is due, and then begins the next interval. The first one is due at
 * once.
 *
 * @param redraws the caller uses progress_show, so a terminal can get more lines.
 */
bool progress_is_due(bool redraws);
/** Show a line that is due. */
void progress_show(const char *line);

/** Check the variable P2POPT_PROGRESS. P2P_EPARSE. */
p2p_status progress_check_environment(void);

#endif
