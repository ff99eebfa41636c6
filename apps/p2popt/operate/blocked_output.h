/*
 * Keeps a node or a run working when nobody reads its output, as under a stalled log collector or on a paused
 * terminal.
 *
 * The descriptors are shared with other processes, so they cannot be made non-blocking, and a queue in front of them
 * would lose the last lines before a crash. Writes therefore stay synchronous, and a watchdog thread steps in only
 * when a stream is blocked: it redirects the descriptor and interrupts the pending write, which the system then
 * restarts.
 */
#ifndef BLOCKED_OUTPUT_H
#define BLOCKED_OUTPUT_H

#include <stdio.h>

/**
 * From now on, keep the latest lines that standard error does not accept, count the others, and write both when it
 * recovers. exit() waits for that, but only briefly after a signal. Call it on the main thread, with the command's
 * name.
 */
void blocked_output_watch(const char *name);
/** Only the main thread can be interrupted, so any other calls this before it writes to standard error. */
void blocked_output_await_log(void);
/** Returns the real standard error for a child process, or NULL. The caller closes it. */
FILE *blocked_output_open_log(void);
/** The process must end, so writes to a blocked standard output may now fail. A signal handler may call this. */
void blocked_output_hurry(void);
/** Returns true if results were lost for that reason. */
bool blocked_output_lost_results(void);

#endif
