/* The folder of a site that has invited or joined. Its node also writes the results there. */
#ifndef SITE_FOLDER_H
#define SITE_FOLDER_H

#include "common/command.h"

typedef struct {
    const char *path;
    char description[4096], certificate[4096];
} site_folder;

/** Name the files. P2P_EINVAL: the path is too long. */
p2p_status site_folder_name(site_folder *self, const char *path);

/** Make the folder, and write a new key pair into it. P2P_EIO, also for an earlier swarm or result without --force. */
p2p_status site_folder_claim(const site_folder *self, const char *name, p2p_identity *identity);
/** Remove the key pair after a meeting has failed. */
void site_folder_release(const site_folder *self);

#endif
