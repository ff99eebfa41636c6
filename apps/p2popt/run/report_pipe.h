/* The pipe from a node process to `p2popt run`. It carries reports, log lines and the failure. */
#ifndef REPORT_PIPE_H
#define REPORT_PIPE_H

#include <p2popt/internal/all.h>
#include <sys/types.h>

/* Both ends are one program, so records are structs as they lie in memory: a head, then length bytes. */
enum { REPORT_PIPE_MAX = 1 << 30 };

/** Write records; false if the reader is gone. Blocks while the pipe is full. `details` may be NULL. */
bool report_pipe_report(int fd, const p2p_report *report, const p2p_report_details *details);
bool report_pipe_health(int fd, const p2p_health *health, const p2p_statistics *statistics,
                        const p2p_neighbour *neighbours);
bool report_pipe_log(int fd, p2p_log_level level, const char *line);
bool report_pipe_failure(int fd, p2p_status status, const char *message);

/** The reading end: bytes that have come in, and what to do with whole records. */
typedef struct {
    unsigned char *bytes;
    size_t have, cap;
} report_reader;

typedef struct {
    void *user;
    void (*report)(void *user, const p2p_report *report, const p2p_report_details *details);
    void (*log)(void *user, p2p_log_level level, const char *line);
    void (*failure)(void *user, p2p_status status, const char *message);
    p2p_health_fn *health;
} report_handlers;

/**
 * Read what is there once and handle whole records. 1: go on; 0: the writer is gone; -1: no memory, or not records.
 */
int report_reader_take(report_reader *self, int fd, const report_handlers *handlers);
void report_reader_clear(report_reader *self);

#endif
