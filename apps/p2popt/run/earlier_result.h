/* A command that restarts cannot ask for --force. It moves its earlier result aside, so that nothing is lost. */
#ifndef EARLIER_RESULT_H
#define EARLIER_RESULT_H

#include "run/failed_sites.h"

#include <p2popt/unstable/all.h>
#include <stdbool.h>
#include <sys/stat.h>

/** The nodes of a run may share model.json. It belongs to another run if it has existed at the start. */
typedef struct {
    bool exists;
    struct stat file;
} earlier_model;

earlier_model earlier_result_find_model(const char *folder);
/** Move the result of a rank, and the earlier model, to the first free folder earlier-N. Prints a notice. P2P_EIO. */
p2p_status earlier_result_keep(const char *folder, size_t rank, const earlier_model *model);
/** The same for the result of p2popt run, if the new one lacks one of its sites. */
p2p_status earlier_result_keep_fuller(const char *folder, const failed_sites *failed);

/** Record in node-RANK.owner that the result of a rank belongs to the service with this description. P2P_EIO. */
p2p_status earlier_result_set_owner(const char *folder, size_t rank, const p2p_swarm *swarm);
bool earlier_result_has_owner(const char *folder, size_t rank, const p2p_swarm *swarm);

#endif
