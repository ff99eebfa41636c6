/*
 * The state shown on the web page. A command writes to it, and each browser reads it as a stream of events. All
 * functions are thread-safe. Writes to a NULL dashboard are ignored, so callers need not test whether --web was
 * given.
 */
#ifndef DASHBOARD_H
#define DASHBOARD_H

#include "web/swarm_view.h"

typedef struct dashboard dashboard;

#define NO_RANK SIZE_MAX

typedef struct {
    const char *command;   /* "run", "node", "status" or "plot" */
    p2p_swarm *swarm;      /* with all nodes; borrowed. NULL: the page shows only `runs`, and takes no records */
    size_t rank;           /* the node that the button stops; NO_RANK: all nodes */
    const char *transport; /* of a run; else NULL */
    bool vi;               /* the field `gap` is the error of a variational inequality */
    json_t *runs;          /* finished runs, as in EVENTS of p2popt-web(7); borrowed. NULL: none */
    const char *attack;    /* of a test, as ATTACK@NODES; else NULL */
    const char *output;    /* the folder for the result; NULL: none */
} dashboard_subject;

/** Errors: those of p2p_swarm_topology, and P2P_ENOMEM. */
p2p_status dashboard_new(dashboard **out, const dashboard_subject *subject);
void dashboard_destroy(dashboard **self);

void dashboard_health(dashboard *self, const p2p_health *health, const p2p_statistics *statistics,
                      const p2p_neighbour *neighbours);
/** shares may be NULL. */
void dashboard_shares(dashboard *self, size_t rank, const p2p_report_details *shares);
void dashboard_lose(dashboard *self, size_t rank, node_loss loss);
/** Add a point to the curves, and release it. It has the keys of run.jsonl. */
void dashboard_point(dashboard *self, json_t *point);
/** Add the means of the health records as a point. */
void dashboard_point_of_means(dashboard *self);
/** level: as in p2p_log_fn. */
void dashboard_log(dashboard *self, p2p_log_level level, size_t rank, const char *line);
/** Log an error that fails the command, and add it to the summary. */
void dashboard_failure(dashboard *self, const char *message);
/** Take the result of summary_capture_end, and release it. The page shows it at the end. */
void dashboard_summary(dashboard *self, json_t *summary);
/** As swarm_view_end. */
void dashboard_node_summary(dashboard *self, size_t rank, const json_t *summary);
/** As swarm_view_refused_reload. */
void dashboard_refused_reload(dashboard *self, size_t rank, bool has_refused);
/** As swarm_view_replies. */
bool dashboard_replies(dashboard *self, size_t rank);
/** The last change. end: a static text, as in --json. */
void dashboard_end(dashboard *self, const char *end);

/** The position of one reader. Set it to zero at first. */
typedef struct {
    uint64_t events, points, lines;
    bool ended; /* the last event was read */
} dashboard_cursor;

/** The state, and the points and log lines since the previous event; see EVENTS in p2popt-web(7). NULL: no memory. */
json_t *dashboard_read(dashboard *self, dashboard_cursor *cursor);
/** Returns true if an event was read in the last few seconds. */
bool dashboard_is_watched(dashboard *self);

#endif
