/* Streams a dashboard to a browser as server-sent events. */
#ifndef EVENT_STREAM_H
#define EVENT_STREAM_H

#include "web/dashboard.h"

#include <microhttpd.h>

typedef struct {
    _Atomic unsigned open, complete; /* streams now; streams that have sent the end of the run */
} stream_counts;

/** The response blocks its thread between events, and ends after dashboard_end. Returns NULL without memory. */
struct MHD_Response *event_stream_new(dashboard *source, stream_counts *counts);

#endif
