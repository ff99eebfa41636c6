/* Streams a dashboard to a browser as server-sent events. */
#include "web/event_stream.h"

#include "common/command.h"

#include <math.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

typedef struct {
    dashboard *source;
    stream_counts *counts;
    dashboard_cursor cursor;
    double pause; /* seconds before the next event */
    char *text;   /* of the current event */
    size_t length, sent;
} event_stream;

/* Compact JSON has no line break, so no text in it can begin another event. */
static bool
encode(event_stream *self, const json_t *event)
{
    FILE *out;
    bool written;

    free(self->text);
    self->text = NULL;
    self->sent = 0;
    if ((out = open_memstream(&self->text, &self->length)) == NULL)
        return false;
    written = fputs("data: ", out) >= 0 && json_dumpf(event, out, JSON_COMPACT) == 0 && fputs("\n\n", out) >= 0;
    return fclose(out) == 0 && written;
}

/* A large swarm gets fewer events, so that a browser costs about 2 % of a processor. */
static bool
next_event(event_stream *self)
{
    poll(NULL, 0, (int)(1000 * self->pause));
    const double begun = command_cpu_clock();
    json_t *event = dashboard_read(self->source, &self->cursor);
    const bool encoded = event != NULL && encode(self, event);

    json_decref(event);
    self->pause = fmin(fmax(50 * (command_cpu_clock() - begun), 0.5), 3);
    return encoded;
}

static ssize_t
read_bytes(void *user, uint64_t position, char *bytes, size_t capacity)
{
    event_stream *self = user;

    (void)position;
    if (self->sent == self->length && self->cursor.ended) {
        self->counts->complete++;
        return MHD_CONTENT_READER_END_OF_STREAM;
    }
    if (self->sent == self->length && !next_event(self))
        return MHD_CONTENT_READER_END_WITH_ERROR;
    if (capacity > self->length - self->sent)
        capacity = self->length - self->sent;
    memcpy(bytes, self->text + self->sent, capacity);
    self->sent += capacity;
    return (ssize_t)capacity;
}

static void
release(void *user)
{
    event_stream *self = user;

    self->counts->open--;
    free(self->text);
    free(self);
}

struct MHD_Response *
event_stream_new(dashboard *source, stream_counts *counts)
{
    event_stream *self = malloc(sizeof *self);
    struct MHD_Response *response;

    if (self == NULL)
        return NULL;
    *self = (event_stream){ .source = source, .counts = counts };
    counts->open++;
    if ((response = MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, 1 << 14, read_bytes, self, release)) == NULL)
        release(self);
    return response;
}
