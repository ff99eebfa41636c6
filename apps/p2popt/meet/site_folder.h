/* The folder of a site that has invited or joined. Its node also writes the results there. */
#ifndef SITE_FOLDER_H
#define SITE_FOLDER_H

#include "common/command.h"

#include <jansson.h>

typedef struct {
    const char *path;
    char description[4096], certificate[4096], model[4096], control[4096];
} site_folder;

/** Name the files. P2P_EINVAL: the path is too long. */
p2p_status site_folder_name(site_folder *self, const char *path);

/** Make the folder, and lock it until the process ends. P2P_EIO, also for an earlier swarm or result without --force. */
p2p_status site_folder_claim(const site_folder *self);

/** Record the working directory and the options of the node for later generations. It takes `options`. P2P_EIO. */
p2p_status site_folder_record(const site_folder *self, json_t *options);
/** Keep the description of an earlier generation as swarm-NODES.yaml. P2P_EIO. */
p2p_status site_folder_archive(const site_folder *self, const p2p_swarm *earlier);

/**
 * Name the files of a recorded folder. Move to the recorded directory, unless the folder is no longer there.
 *
 * @param options set to the recorded options, which last until the process ends.
 * @return P2P_OK; P2P_EIO; P2P_EINVAL.
 */
p2p_status site_folder_enter(site_folder *self, const char *path, json_t **options);

#endif
