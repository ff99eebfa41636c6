/* The site folder that p2popt invite and p2popt join create. The node also writes its results there. */
#ifndef SITE_FOLDER_H
#define SITE_FOLDER_H

#include "common/command.h"

#include <jansson.h>

typedef struct {
    const char *path;
    char swarm_file[4096], certificate[4096], model[4096], control[4096], record[4096];
    char journal[4096], new_certificate[4096]; /* of a meeting that has not ended */
} site_folder;

/** Name the files. P2P_EINVAL: the path is too long. */
p2p_status site_folder_name(site_folder *self, const char *path);

/** P2P_EIO if the folder has an earlier swarm or result, unless --force is given or a meeting continues. */
p2p_status site_folder_check_unused(const site_folder *self);

/** The run that a command has started. */
typedef struct {
    char command[33];     /* a hash of its words */
    int allow_disclosure; /* the consent of the operator */
} site_run;

/** Record the run. P2P_EIO. */
p2p_status site_folder_record(const site_folder *self, p2p_save *save, const p2p_swarm *swarm, const site_run *run);
/**
 * Returns true and completes *run if run->command has started a run here that has not ended, and that has no node
 * now.
 */
bool site_folder_is_interrupted(const site_folder *self, site_run *run);

#endif
