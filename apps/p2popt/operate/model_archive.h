/*
 * Keeps the models of continuous mode in OUTPUT/models/NUMBER-TIME/, one for each change of the data, so that a bad
 * file cannot destroy a good model.
 */
#ifndef MODEL_ARCHIVE_H
#define MODEL_ARCHIVE_H

#include <p2popt/status.h>

enum { MODEL_ARCHIVE_MAX = 30 };

/**
 * Add the folder's current model, unless it is unchecked or belongs to the same data as the newest one in the archive.
 * Only the newest MODEL_ARCHIVE_MAX stay. P2P_EIO, P2P_ENOMEM.
 */
p2p_status model_archive_update(const char *folder);

#endif
