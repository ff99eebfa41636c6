/* Redirects standard error to a log file, so that all diagnostics end up there, and supports log rotation. */
#ifndef LOG_FILE_H
#define LOG_FILE_H

#include <p2popt/internal/all.h>

enum { LOG_TIME = 24 };

/** Append to the file from now on, and reopen it at every SIGHUP. NULL and a second call do nothing. P2P_EIO. */
p2p_status log_file_open(const char *path);

/** The last words of a process: they go to the file, and standard error is again what it was, for the same there. */
void log_file_failure(const char *name, const char *message);

/** What a line begins with: the time in a log file, and nothing without one, where others note it. */
const char *log_file_time(char text[LOG_TIME]);
/** The handler of SIGHUP. Without a file, it does nothing. */
void log_file_reopen(int number);

#endif
