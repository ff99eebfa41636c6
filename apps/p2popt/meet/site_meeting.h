/* Code shared by p2popt invite and p2popt join: common options, the meeting, and running the node afterwards. */
#ifndef SITE_MEETING_H
#define SITE_MEETING_H

#include "common/short_form.h"
#include "meet/offer_review.h"
#include "meet/site_checks.h"
#include "meet/site_folder.h"
#include "operate/node_request.h"
#include "run/failed_sites.h"

enum {
    OPTION_SITE_NAME = 700,
    OPTION_SITE_HOST,
    OPTION_SITE_YES,
    OPTION_SITE_OUTPUT,
    OPTION_SITE_KEY,
    OPTION_SITE_EXPECT
};

/* clang-format off */
#define MEETING_OPTIONS(yes, json) \
    { "site-name", OPTION_SITE_NAME, "NAME", "name of this site, used in logs and in the model [the host name]" }, \
    { "yes", OPTION_SITE_YES, NULL, yes }, \
    { "output", OPTION_SITE_OUTPUT, "DIR", "folder for the configuration, the key and the model [FILE-model, or site]" }, \
    { "key", OPTION_SITE_KEY, "FILE", "this site's key pair, from p2popt keygen [a new one]" }, \
    { "expect", OPTION_SITE_EXPECT, "KEY|FILE", "public key that another site must present; repeat it for every site" }, \
    FORCE_OPTION, \
    WEB_OPTION(OPTION_NODE_WEB), \
    START_OPTION, \
    SITE_OPTIONS, \
    OPTION_GROUP(GROUP_NETWORK), \
    { "host", OPTION_SITE_HOST, "HOST[:PORT]|nat", "address at which the other sites reach this one [the relay, or a guess]" }, \
    { "listen", OPTION_NODE_LISTEN, "ENDPOINT", "endpoint to listen on [the same as --host]" }, \
    { "control", OPTION_NODE_CONTROL, "FILE", "control socket for p2popt status, stop and admit, accessible only to this user" }, \
    { "metrics-listen", OPTION_NODE_METRICS_LISTEN, "[ADDRESS:]PORT", "serve Prometheus metrics [127.0.0.1]" }, \
    OPTION_GROUP(GROUP_FAILURES), \
    { "checkpoint", OPTION_CHECKPOINT, "DIR", "folder for checkpoints" }, \
    { "checkpoint-every", OPTION_CHECKPOINT_EVERY, "N", "rounds between checkpoints; 0 saves only at the end [a tenth of the rounds, at most 1000]" }, \
    ALLOW_MISSING_OPTION(OPTION_NODE_ALLOW_MISSING), \
    OPTION_GROUP(GROUP_OUTPUT), \
    { "json", OPTION_NODE_JSON, NULL, json }, \
    { "log", OPTION_NODE_LOG, "FILE", "write the node's log to this file instead of standard error; SIGHUP reopens it" }, \
    { "log-level", OPTION_NODE_LOG_LEVEL, "error|warning|notice|debug", "lowest severity that the node logs [notice]" }
/* clang-format on */

typedef struct {
    const command *cmd;
    const char *output;
    const char *key; /* the argument of --key, or NULL */
    bool yes;
    bool resumes; /* the meeting has ended earlier, so only the node starts */
    site_run run;
    site_list expected;
    p2p_invitation_config meeting; /* its user is this struct */
    p2p_identity identity;
    site_folder folder;
    offer_review review;
    node_request node;
} site_meeting;

/** Call this before the options are read. */
void site_meeting_init(site_meeting *self, const command *cmd, int argc, char **argv);
/** Add an input to the hash that identifies this command. */
void site_meeting_identify(site_meeting *self, const char *word);
/** Returns true if the option is one of MEETING_OPTIONS. A wrong argument ends the process. */
bool site_meeting_take(site_meeting *self, int opt, int argc, char **argv);
/** Call this if the site has no data file. Exits if any option for the node was given. */
void site_meeting_expect_no_node(site_meeting *self);

/**
 * Returns true if the command only restarts its node. Reading the data must then be left to the node, which withdraws
 * if that fails.
 *
 * @param file the data file, from whose name the default for --output is derived.
 */
bool site_meeting_is_restart(site_meeting *self, short_form *table, const char *file);

/** Check the options, and set the common callbacks. An error ends the process. */
void site_meeting_open(site_meeting *self, bool stdin_is_used);

/**
 * Check the options, set `resumes`, claim the folder, save the key pair, and call site_meeting_open. An error ends
 * the process.
 *
 * @param folder        the default of --output.
 * @param stdin_is_used as for dialogue_open.
 */
void site_meeting_begin(site_meeting *self, const char *folder, bool stdin_is_used);

/** Write the folder if the meeting produced a configuration, which is then destroyed. Returns an exit status. */
int site_meeting_end(site_meeting *self, p2p_swarm **swarm, p2p_status status);

/** Print the command that restarts the node, and run the node. Returns an exit status. */
int site_meeting_run_node(site_meeting *self);

/** For a swarm without data files, explain how an application uses the folder. Returns an exit status. */
int site_meeting_print_use(const site_meeting *self);

#endif
