/* The options with which a site operator protects the local data. See p2popt-security(7). */
#ifndef SITE_ARGUMENTS_H
#define SITE_ARGUMENTS_H

#include "common/command.h"

enum { OPTION_LIMITS = 650, OPTION_ALLOW_DISCLOSURE, OPTION_DRY_RUN };

/* clang-format off */
#define SITE_OPTIONS                                                                                                 \
    OPTION_GROUP("Privacy of local data"),                                                                        \
    { "limits", OPTION_LIMITS, "LIMITS", "the least that this site requires before it takes part [rows=11,sites=1,level-rows=3]; allow-identifiers=yes sends categories that seem to identify people" },            \
    OPTION_GROUP(GROUP_COMMON),                                                                                      \
    { "dry-run", OPTION_DRY_RUN, NULL, "print everything that would leave this site, and send nothing" },            \
    { "allow-disclosure", OPTION_ALLOW_DISCLOSURE, NULL, "agree that the other sites may be able to reconstruct this site's records" }
/* clang-format on */

/** Zero it first. */
typedef struct {
    const char *limits;
    bool allow_disclosure, dry_run;
    char sent_log[4200];
    p2p_data_config table; /* from site_prepare */
} site_arguments;

/**
 * Copy the arguments to a config that has its swarm. The config borrows them. output: the folder of the model, or
 * NULL. is_trusted: as trusts_settings in p2p_node_details.
 */
void site_prepare(site_arguments *self, const char *output, bool is_trusted, p2p_node_config *config);

/** For --dry-run: print what would leave the site. Returns the error with which the node would refuse to train. */
p2p_status site_dry_run(const p2p_node_config *config);

#endif
