/*
 * Studies: federated regression analyses. A study definition declares the columns, a cohort and the models, and a
 * single run produces all of their result tables. See p2popt-study(5).
 */
#ifndef P2POPT_STUDY_H
#define P2POPT_STUDY_H

#include <p2popt/node.h>
#include <p2popt/unstable/simulator.h>
#include <p2popt/unstable/table.h>

#ifdef __cplusplus
extern "C" {
#endif

/* ---- the study definition */

/**
 * Configure a swarm to run a study instead of its problem. This also sets topology=complete and shard=own, unless
 * those settings were given explicitly.
 *
 * @param origin the name that precedes the line number in error messages.
 * @param text the YAML definition, which is copied, or NULL to read it from the file `origin`.
 * @return P2P_OK; P2P_EPARSE; P2P_EIO; P2P_EINVAL if the configuration is in use; P2P_ENOTSUP if the library was
 *     built without YAML support.
 */
P2P_API p2p_status p2p_swarm_set_study(p2p_swarm *swarm, const char *origin, const char *text);

/** Return the study definition, owned by the swarm, or NULL if it has none. */
P2P_API const char *p2p_swarm_study(const p2p_swarm *swarm);

/**
 * Generate a study definition for the single model selected by p2p_table_choose.
 *
 * @param text receives the definition, or NULL on error. The caller releases it with free().
 * @param data receives the data spec to use with this study.
 * @return P2P_OK; P2P_ENOTSUP if the choice cannot be expressed as a study; P2P_EDIVERGED if, in addition, there are
 *     too few rows for an unpenalised fit; P2P_ENOMEM; an error of p2p_data_read.
 */
P2P_API p2p_status p2p_study_draft(const p2p_table_choice *choice, char **text, p2p_text *data);

/* ---- the results */

/** The results of a study, which are identical at all sites. */
typedef struct p2p_study p2p_study;

/**
 * Run all sites of a study in this process as a dry run, with exact sums. Disclosure records are neither read nor
 * updated.
 *
 * @param out receives the results, or NULL on error. The caller releases them with p2p_study_destroy.
 * @param origin, text as for p2p_swarm_set_study.
 * @param tables count >= 1 data paths as for p2p_data_read, one per site.
 * @param warn is called for each disclosure risk, refusal and warning (see p2popt-privacy(7)); may be NULL.
 * @return P2P_OK, even if a model could not be fitted (see p2p_study_check); an error of p2p_swarm_set_study or
 *     p2p_data_read.
 */
P2P_API p2p_status p2p_study_solve(p2p_study **out, const char *origin, const char *text, const char *const *tables,
                                   size_t count, void (*warn)(const char *line));
/** Free the results of p2p_study_solve and set *self to NULL. *self may be NULL. */
P2P_API void p2p_study_destroy(p2p_study **self);

/**
 * Return P2P_OK if all results are present, or P2P_EDIVERGED with the first reason why a model or Table 1 is missing.
 */
P2P_API p2p_status p2p_study_check(const p2p_study *self);

/** Format all result tables as human-readable text. The caller releases *text with free(). Fails with P2P_ENOMEM. */
P2P_API p2p_status p2p_study_format(const p2p_study *self, char **text);

/**
 * Write the result files listed in p2popt-study(5) to an existing directory. study.json is written last.
 *
 * @return P2P_OK; P2P_EIO; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_study_write(const p2p_study *self, const char *folder);

/** Format the contents of study.json. The caller releases *text with free(). Fails with P2P_ENOMEM. */
P2P_API p2p_status p2p_study_json(const p2p_study *self, char **text);

/* ---- running a site; each site may be used by only one thread at a time */

/**
 * One site in a study. It runs secure aggregation on top of an ordinary node, which only carries the masked shares.
 */
typedef struct p2p_study_node p2p_study_node;

/** The reason why p2p_study_node_wait returned. */
typedef enum {
    P2P_STUDY_WAITS,   /* still in progress; call again */
    P2P_STUDY_RESULTS, /* reported once: save the results, then keep calling so that other sites can finish */
    P2P_STUDY_END
} p2p_study_event;

/**
 * Read the site's data, check its limits and consent, and create its node. The other sites are notified of a failure.
 *
 * @param out receives the site, which the caller owns, or NULL on error.
 * @param config as for p2p_node_new, except that a study produces no reports or checkpoints. Callbacks may run on a
 *     library thread, and a round is one exchange of messages.
 * @param simulator the simulator to run in, or NULL for the real network.
 * @return as p2p_node_new; P2P_EREFUSED if the site refuses the study or its data have changed since the study began.
 */
P2P_API p2p_status p2p_study_node_new(p2p_study_node **out, const p2p_node_config *config, p2p_simulator *simulator);
/** Free the site and its results, and set *self to NULL. An unfinished site may rejoin the study with a new node. */
P2P_API void p2p_study_node_destroy(p2p_study_node **self);

/** Return the underlying node, owned by self, for use with p2p_node_health, _stop, _leave and _admit. */
P2P_API p2p_node *p2p_study_node_base(const p2p_study_node *self);

/**
 * Run the study until an event occurs or no message has arrived for 0.25 s. In a simulator, the call never blocks. On
 * error, *event is P2P_STUDY_END.
 *
 * @return P2P_OK, even if the site was stopped without results; P2P_ETIMEDOUT if a site is missing; P2P_EDIVERGED if
 *     a sum overflows; P2P_EINVAL if the study has already ended; P2P_EIO; an error of p2p_node_run.
 */
P2P_API p2p_status p2p_study_node_wait(p2p_study_node *self, p2p_study_event *event);

/** Return the results, owned by self, or NULL if the study is not complete. */
P2P_API const p2p_study *p2p_study_node_results(const p2p_study_node *self);

#ifdef __cplusplus
}
#endif
#endif
