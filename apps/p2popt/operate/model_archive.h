/*
 * Keeps the models of continuous mode in OUTPUT/models/NUMBER-TIME/, one for each change of the data, so that a bad
 * file cannot destroy a good model.
 */
#ifndef MODEL_ARCHIVE_H
#define MODEL_ARCHIVE_H

#include <jansson.h>
#include <p2popt/status.h>

enum { MODEL_ARCHIVE_MAX = 30, MODEL_ARCHIVE_RECENT = 10 };

/**
 * Add the folder's current model, unless it is unchecked or belongs to the same data as the newest one in the archive.
 * At most MODEL_ARCHIVE_MAX stay: the newest MODEL_ARCHIVE_RECENT, the first one, and others of all ages between them.
 * P2P_EIO, P2P_ENOMEM.
 */
p2p_status model_archive_update(const char *folder);
/** Returns the model.json of a result folder or of an entry, which the caller releases, or NULL. */
json_t *model_archive_load(const char *folder);

#endif
