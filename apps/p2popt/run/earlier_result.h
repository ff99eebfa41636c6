/*
 * Preserves earlier results. A restarted command cannot ask for --force, so it moves them aside instead of
 * overwriting them.
 */
#ifndef EARLIER_RESULT_H
#define EARLIER_RESULT_H

#include "run/failed_sites.h"

#include <p2popt/internal/all.h>

/** A save that may also move the earlier result aside. It starts zeroed. */
typedef struct {
    p2p_save save;
    char aside[4200]; /* "": nothing is moved */
} result_save;

/** As p2p_save_finish. Prints a notice if a result was moved. */
p2p_status result_save_finish(result_save *self, p2p_status status, const char *command_name);

/** Identifies model.json; empty if there is none. A new model is a new file with another stamp. A move keeps it. */
p2p_text earlier_result_stamp(const char *folder);
/**
 * Begin the save by moving the result of a rank to the first free folder earlier-N. P2P_EIO.
 *
 * @param model the stamp of model.json at the start. A newer model stays, because the nodes of a run may share it.
 */
p2p_status earlier_result_keep(result_save *self, const char *folder, size_t rank, const char *model);
/** The same for the result of p2popt run, if the new one lacks one of its sites. */
p2p_status earlier_result_keep_fuller(result_save *self, const char *folder, const failed_sites *failed);

/** Mark a rank's result as belonging to the continuous-mode run with this configuration (owner_mark.h). P2P_EIO. */
p2p_status earlier_result_set_owner(p2p_save *save, const char *folder, size_t rank, const p2p_swarm *swarm);
bool earlier_result_has_owner(const char *folder, size_t rank, const p2p_swarm *swarm);

#endif
