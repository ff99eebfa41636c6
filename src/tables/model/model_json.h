/* Locale-independent reading and writing of JSON files. */
#ifndef P2PI_MODEL_JSON_H
#define P2PI_MODEL_JSON_H

#include <jansson.h>
#include <p2popt/internal/save.h>

/** P2P_EIO, P2P_EPARSE, P2P_ENOMEM. */
p2p_status p2pi_json_read(json_t **out, const char *path);
/** The file appears whole or not at all. P2P_EIO, P2P_ENOMEM. */
p2p_status p2pi_json_save(const json_t *document, p2p_save *save, const char *path);

#endif
