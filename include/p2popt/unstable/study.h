/*
 * Studies: declared columns, a cohort and models in one text. One run gives all their tables. See p2popt-study(5).
 */
#ifndef P2POPT_STUDY_H
#define P2POPT_STUDY_H

#include <p2popt/node.h>
#include <p2popt/unstable/simulator.h>
#include <p2popt/unstable/table.h>

#ifdef __cplusplus
extern "C" {
#endif

/* ---- the text */

/**
 * Let a swarm run a study instead of its problem. The defaults become topology complete and shard own.
 *
 * @param origin begins an error, together with the line.
 * @param text   is copied. NULL: `origin` is the path of a file with the text.
 * @return P2P_OK; P2P_EPARSE; P2P_EIO; P2P_EINVAL: the swarm is fixed; P2P_ENOTSUP: the library has no YAML parser.
 */
P2P_API p2p_status p2p_swarm_set_study(p2p_swarm *swarm, const char *origin, const char *text);

/** Returns the text of the study, or NULL if the swarm has none. */
P2P_API const char *p2p_swarm_study(const p2p_swarm *swarm);

/**
 * Write the study with the one model that p2p_table_choose has chosen.
 *
 * @param text set to a text from malloc.
 * @param data set to the spec of the table for this study.
 * @return P2P_OK; P2P_ENOTSUP: a study cannot express the choice; P2P_EDIVERGED: nor does a plain fit exist, for lack
 *         of rows; P2P_ENOMEM; the errors of p2p_data_read.
 */
P2P_API p2p_status p2p_study_draft(const p2p_table_choice *choice, char **text, p2p_text *data);

/* ---- the results */

/** The results of a study. They are equal at all sites. */
typedef struct p2p_study p2p_study;

/**
 * Rehearse a study in this process, with exact sums. It reads and changes no record.
 *
 * @param origin, text as for p2p_swarm_set_study.
 * @param tables       one for each site, as for p2p_data_read. count >= 1.
 * @param warn         gets each finding, refusal and warning of a site. See p2popt-privacy(7). It may be NULL.
 * @return P2P_OK, also if a model has no result; the errors of p2p_swarm_set_study and p2p_data_read.
 */
P2P_API p2p_status p2p_study_solve(p2p_study **out, const char *origin, const char *text, const char *const *tables,
                                   size_t count, void (*warn)(const char *line));
P2P_API void p2p_study_destroy(p2p_study **self);

/** P2P_EDIVERGED, with the first reason, if a model or Table 1 lacks a result. */
P2P_API p2p_status p2p_study_check(const p2p_study *self);

/** Format all tables for people. *text is from malloc. P2P_ENOMEM. */
P2P_API p2p_status p2p_study_format(const p2p_study *self, char **text);

/** Write the files of p2popt-study(5) into a folder that exists. study.json is the last one. P2P_EIO, P2P_ENOMEM. */
P2P_API p2p_status p2p_study_write(const p2p_study *self, const char *folder);

/** Format the content of study.json. *text is from malloc. P2P_ENOMEM. */
P2P_API p2p_status p2p_study_json(const p2p_study *self, char **text);

/* ---- a site. One thread at a time may call these functions */

/** One site in the study of a swarm. It runs on top of an ordinary node, which carries its masked shares. */
typedef struct p2p_study_node p2p_study_node;

/** The reason why p2p_study_node_wait has returned. */
typedef enum {
    P2P_STUDY_WAITS,   /* call again */
    P2P_STUDY_RESULTS, /* once: store the results, and call again. The site then serves the sites that lack them */
    P2P_STUDY_END
} p2p_study_event;

/**
 * Read the table, apply the limits and the consent, and make the node. After an error, it notifies the other sites.
 *
 * @param config    as for p2p_node_new. A study has no reports and no checkpoints. Callbacks may run on a thread of
 *                  the library, and a round is one exchange of messages.
 * @param simulator NULL: the site uses the network.
 * @return as p2p_node_new; P2P_EREFUSED: the site refuses the study, or its table has changed since it began.
 */
P2P_API p2p_status p2p_study_node_new(p2p_study_node **out, const p2p_node_config *config, p2p_simulator *simulator);
/** A site that has not ended may return to the study with a new node. */
P2P_API void p2p_study_node_destroy(p2p_study_node **self);

/** Returns the node below the site, for p2p_node_health, _stop, _leave and _admit. It belongs to the site. */
P2P_API p2p_node *p2p_study_node_base(const p2p_study_node *self);

/**
 * Work until an event, or until no message has arrived for a moment. In a simulator, it never waits.
 *
 * @return P2P_OK, also at the end of a site that was stopped without results. An error comes with P2P_STUDY_END:
 *         P2P_ETIMEDOUT (a site is missing); P2P_EDIVERGED (a sum overflows); P2P_EIO; the errors of p2p_node_run.
 */
P2P_API p2p_status p2p_study_node_wait(p2p_study_node *self, p2p_study_event *event);

/** Returns the results, which belong to the site. NULL: the study is not complete. */
P2P_API const p2p_study *p2p_study_node_results(const p2p_study_node *self);

#ifdef __cplusplus
}
#endif
#endif
