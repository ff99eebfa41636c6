/* The command line of p2popt node. */
#ifndef NODE_REQUEST_H
#define NODE_REQUEST_H

#include "common/saving_arguments.h"
#include "operate/node_launch.h"
#include "operate/site_arguments.h"
#include "web/web_page.h"

typedef struct {
    const char *description, *certificate, *listen, *output, *control, *metrics_listen, *log;
    const char *byzantine;          /* ATTACK@NODES; NULL: none */
    char attack[P2P_TEXT_MAX + 32]; /* holds `byzantine` if the user has named no nodes */
    size_t rank;
    uint32_t report_every;
    saving_arguments saving;
    site_arguments site;
    int log_level, json, allow_missing;
    int replaces;    /* an earlier result need not be kept */
    int is_launched; /* a launcher gives the rank, and the node makes its key */
    int is_quiet;    /* only warnings and errors are printed, because rank 0 reports the run */
    node_launch launch;

    /* p2popt run sets these. */
    int report_fd; /* -1: the node runs alone */
    int listen_fd, report_health;
    uint32_t kill_after;
} node_request;

extern const command_option node_options[];

/** The page gets --web. A usage error ends the process. Call node_launch_close afterwards. */
void node_request_read(node_request *self, const command *cmd, web_page *page, int argc, char **argv);
/** Let an attack without nodes name this node. The rank must be known. */
void node_request_place_attack(node_request *self);

#endif
