/* The options for running a node, taken from the command line of p2popt node or filled in by invite and join. */
#ifndef NODE_REQUEST_H
#define NODE_REQUEST_H

#include "common/saving_arguments.h"
#include "operate/node_launch.h"
#include "operate/site_arguments.h"
#include "web/web_page.h"

enum {
    OPTION_NODE_SWARM = 720,
    OPTION_NODE_RANK,
    OPTION_NODE_CERTIFICATE,
    OPTION_NODE_LISTEN,
    OPTION_NODE_OUTPUT,
    OPTION_NODE_REPORT_EVERY,
    OPTION_NODE_JSON,
    OPTION_NODE_ALLOW_MISSING,
    OPTION_NODE_LOG,
    OPTION_NODE_LOG_LEVEL,
    OPTION_NODE_CONTROL,
    OPTION_NODE_METRICS_LISTEN,
    OPTION_NODE_WEB,
    OPTION_NODE_BYZANTINE,
    OPTION_NODE_KILL_AFTER,
    OPTION_NODE_RESTARTED,
    OPTION_NODE_REPORT_HEALTH,
    OPTION_NODE_LISTEN_FD,
    OPTION_NODE_SHARD_FD,
    OPTION_NODE_REPORT_FD,
    OPTION_NODE_NA
};

typedef struct {
    const char *swarm_file, *certificate, *listen, *output, *control, *metrics_listen, *log;
    const char *byzantine;          /* ATTACK@NODES; NULL: none */
    char attack[P2P_TEXT_MAX + 32]; /* holds `byzantine` if the user has named no nodes */
    char default_output[4096];      /* holds `output` if the user has named no folder */
    const char *table;              /* this site's data file; NULL: the one in the configuration */
    char reading[P2P_TEXT_MAX];     /* its options, each with a comma in front */
    size_t rank;
    uint32_t report_every;
    saving_arguments saving;
    site_arguments site;
    web_page page;
    int log_level; /* a p2p_log_level, or -1 until the default has been chosen */
    bool json, allow_missing;
    bool has_own_settings; /* this command has written the configuration, with the files that its operator named */
    bool is_launched;      /* a launcher gives the rank, and the node makes its key */
    bool is_quiet;         /* only warnings and errors are printed, because rank 0 reports the run */
    node_launch launch;
    const char *remedy; /* advice to log after a long wait for a site that does not rejoin; NULL: none */

    /* p2popt run sets these. */
    int report_fd; /* -1: the node runs alone */
    int shard_fd;  /* 0: the node reads the file named in the configuration */
    int listen_fd;
    bool report_health;
    uint32_t kill_after;
    bool is_restart;

    /* private: the texts of two numbers */
    const char *given_level, *given_every;
} node_request;

extern const command_option node_options[];

/** Set the values of a node without options. */
void node_request_init(node_request *self);
/** Returns true if the option is one of node_options. The argument is borrowed. A wrong one ends the process. */
bool node_request_take(node_request *self, const command *cmd, int opt, const char *argument);
/**
 * Returns the argument of an option that invite and join can set, "" for a flag, or NULL if the option is not set.
 */
const char *node_request_argument(node_request *self, int opt);

/** Read the command line of p2popt node. A usage error ends the process. Call node_launch_close afterwards. */
void node_request_read(node_request *self, const command *cmd, int argc, char **argv);
/** Let an attack without nodes name this node. The rank must be known. */
void node_request_place_attack(node_request *self);
/** Set the default of --output, unless p2popt run or rank 0 of a launcher keeps the model. The rank must be known. */
void node_request_place_output(node_request *self, const p2p_swarm *swarm);
/** Set this site's data file in the configuration. Fails as p2p_swarm_set_data_file does. */
p2p_status node_request_place_table(const node_request *self, p2p_swarm *swarm);

#endif
