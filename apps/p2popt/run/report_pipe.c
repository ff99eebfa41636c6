/* The pipe from a node process to `p2popt run`. */
#include "run/report_pipe.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

typedef enum { RECORD_REPORT = 1, RECORD_LOG, RECORD_FAILURE, RECORD_HEALTH } record_kind;

typedef struct {
    record_kind kind;
    int number; /* level of a log line, status of a failure */
    size_t length;
} record_head;

typedef struct {
    p2p_report report;
    p2p_statistics statistics;
    p2p_verdict_record verdict;
    p2p_report_details details;
} report_head;

enum { ALIGNMENT = 8 }; /* of every record, so that vectors can be read in place */

static bool
write_all(int fd, struct iovec *part, int parts)
{
    while (parts > 0) {
        ssize_t n = writev(fd, part, parts);

        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0)
            return false;
        for (; parts > 0 && (size_t)n >= part->iov_len; part++, parts--)
            n -= (ssize_t)part->iov_len;
        if (parts > 0) {
            part->iov_base = (char *)part->iov_base + n;
            part->iov_len -= (size_t)n;
        }
    }
    return true;
}

typedef struct {
    const void *bytes;
    size_t length;
} piece;

enum { PIECES = 7 };

/* A head, the pieces, and zeros up to the next boundary. */
static bool
write_record(int fd, record_kind kind, int number, const piece pieces[PIECES])
{
    static char zeros[ALIGNMENT];
    record_head head = { kind, number, 0 };
    struct iovec parts[PIECES + 2] = { { &head, sizeof head } };

    for (size_t i = 0; i < PIECES; i++) {
        parts[i + 1] = (struct iovec){ (void *)pieces[i].bytes, pieces[i].length };
        head.length += pieces[i].length;
    }
    parts[PIECES + 1] = (struct iovec){ zeros, (ALIGNMENT - head.length % ALIGNMENT) % ALIGNMENT };
    head.length += parts[PIECES + 1].iov_len;
    return write_all(fd, parts, PIECES + 2);
}

static piece
text_piece(const char *text)
{
    return (piece){ text, strlen(text) + 1 };
}

bool
report_pipe_report(int fd, const p2p_report *report, const p2p_report_details *details)
{
    report_head head = { *report, .verdict = p2p_report_record(report) };
    const piece absences = { report->absences, report->absence_count * sizeof *report->absences };
    const piece unconfirmed = { report->unconfirmed, report->unconfirmed_count * sizeof *report->unconfirmed };
    const piece missing = { report->missing, report->missing_count * sizeof *report->missing };
    piece shares, iterate;

    if (report->statistics != NULL)
        head.statistics = *report->statistics;
    if (details != NULL)
        head.details = *details;
    if (report->x.data == NULL) /* stopped before the first round */
        head.report.x.dim = 0;
    shares = (piece){ head.details.shares, head.details.share_count * sizeof *head.details.shares };
    iterate = (piece){ report->x.data, head.report.x.dim * p2p_dtype_size(report->x.type) };
    return write_record(fd, RECORD_REPORT, 0,
                        (piece[PIECES]){ { &head, sizeof head },
                                         shares,
                                         absences,
                                         iterate,
                                         unconfirmed,
                                         missing,
                                         text_piece(report->parameters ? report->parameters : "") });
}

bool
report_pipe_health(int fd, const p2p_health *health, const p2p_statistics *statistics,
                   const p2p_neighbour *neighbours)
{
    return write_record(fd, RECORD_HEALTH, 0,
                        (piece[PIECES]){ { health, sizeof *health },
                                         { statistics, sizeof *statistics },
                                         { neighbours, health->neighbours * sizeof *neighbours } });
}

bool
report_pipe_log(int fd, p2p_log_level level, const char *line)
{
    return write_record(fd, RECORD_LOG, level, (piece[PIECES]){ text_piece(line) });
}

bool
report_pipe_failure(int fd, p2p_status status, const char *message)
{
    return write_record(fd, RECORD_FAILURE, status, (piece[PIECES]){ text_piece(message) });
}

/* The pointers of a report belong to the other process. Its lists, its iterate and its parameters follow it. */
static bool
handle_report(const unsigned char *bytes, size_t length, const report_handlers *handlers)
{
    report_head head;
    p2p_reported_verdict verdict;
    p2p_report report;
    size_t iterate;

    if (length < sizeof head)
        return false;
    memcpy(&head, bytes, sizeof head);
    length -= sizeof head;
    bytes += sizeof head;
    report = head.report;
    report.statistics = &head.statistics;
    if (head.details.share_count > length / sizeof *head.details.shares)
        return false;
    head.details.shares = (const void *)bytes;
    length -= head.details.share_count * sizeof *head.details.shares;
    bytes += head.details.share_count * sizeof *head.details.shares;
    if (report.absence_count > length / sizeof *report.absences)
        return false;
    report.absences = (const void *)bytes;
    length -= report.absence_count * sizeof *report.absences;
    bytes += report.absence_count * sizeof *report.absences;
    if (report.x.dim > length / p2p_dtype_size(report.x.type))
        return false;
    iterate = report.x.dim * p2p_dtype_size(report.x.type);
    report.x.data = iterate > 0 ? bytes : NULL;
    length -= iterate;
    bytes += iterate;
    if (report.unconfirmed_count > length / sizeof *report.unconfirmed)
        return false;
    report.unconfirmed = (const void *)bytes;
    length -= report.unconfirmed_count * sizeof *report.unconfirmed;
    bytes += report.unconfirmed_count * sizeof *report.unconfirmed;
    if (report.missing_count > length / sizeof *report.missing)
        return false;
    report.missing = (const void *)bytes;
    p2p_report_set_verdict(&report, &verdict, head.verdict);
    length -= report.missing_count * sizeof *report.missing;
    bytes += report.missing_count * sizeof *report.missing;
    if (memchr(bytes, '\0', length) == NULL)
        return false;
    head.details.slow_links = NULL; /* local_swarm.c turns standby off */
    head.details.slow_link_count = 0;
    report.personal.data = report.prices.data = report.warm_start.data = NULL;
    report.parameters = (const char *)bytes;
    handlers->report(handlers->user, &report, &head.details);
    return true;
}

static bool
handle_health(const void *bytes, size_t length, const report_handlers *handlers)
{
    const p2p_health *health = bytes;
    const size_t head = sizeof *health + sizeof(p2p_statistics);

    if (length < head || health->neighbours > (length - head) / sizeof(p2p_neighbour))
        return false;
    const p2p_statistics *statistics = (const void *)(health + 1);

    handlers->health(handlers->user, health, statistics, (const void *)(statistics + 1));
    return true;
}

static bool
handle(const record_head *head, const unsigned char *bytes, const report_handlers *handlers)
{
    if (head->kind == RECORD_REPORT)
        return handle_report(bytes, head->length, handlers);
    if (head->kind == RECORD_HEALTH)
        return handle_health(bytes, head->length, handlers);
    if (head->length == 0 || bytes[head->length - 1] != '\0')
        return false;
    if (head->kind == RECORD_LOG)
        handlers->log(handlers->user, head->number, (const char *)bytes);
    else if (head->kind == RECORD_FAILURE)
        handlers->failure(handlers->user, (p2p_status)head->number, (const char *)bytes);
    else
        return false;
    return true;
}

/* Whole records at the front; -1 for what cannot be one. Records stay aligned: the rest is moved to the front. */
static int
handle_whole(report_reader *self, const report_handlers *handlers)
{
    size_t at = 0;
    bool ok = true;

    while (ok && self->have - at >= sizeof(record_head)) {
        record_head head;

        memcpy(&head, self->bytes + at, sizeof head);
        if (head.length > REPORT_PIPE_MAX || head.length % ALIGNMENT != 0)
            return -1;
        if (self->have - at - sizeof head < head.length)
            break;
        ok = handle(&head, self->bytes + at + sizeof head, handlers);
        at += sizeof head + head.length;
    }
    memmove(self->bytes, self->bytes + at, self->have - at);
    self->have -= at;
    return ok ? 1 : -1;
}

int
report_reader_take(report_reader *self, int fd, const report_handlers *handlers)
{
    ssize_t n;

    if (self->cap - self->have < 65536) {
        size_t cap = self->cap * 2 + 65536;
        unsigned char *bytes = realloc(self->bytes, cap);

        if (bytes == NULL)
            return -1;
        self->bytes = bytes;
        self->cap = cap;
    }
    n = read(fd, self->bytes + self->have, self->cap - self->have);
    if (n < 0)
        return errno == EINTR || errno == EAGAIN ? 1 : -1;
    if (n == 0)
        return 0;
    self->have += (size_t)n;
    return handle_whole(self, handlers);
}

void
report_reader_clear(report_reader *self)
{
    free(self->bytes);
    memset(self, 0, sizeof *self);
}
