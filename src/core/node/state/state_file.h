/*
 * The state of a node of a service. It has no round, no metric and no dual vector, so a file of any age is valid.
 *
 *     head           "p2pstate", version (4 bytes), name of the service (8), time of the model (8), its members (8)
 *     start values   for each phase: a count (1), and as many doubles
 *     columns        a length (8), and the payload of COLUMNS with the result
 *     model          a count (8), and as many doubles
 *     checksum       CRC-32 of all earlier bytes (4)
 *
 * Numbers are little-endian, and doubles are those of IEEE 754. The file appears whole or not at all.
 */
#ifndef P2PI_STATE_FILE_H
#define P2PI_STATE_FILE_H

#include "core/base/arena.h"
#include "core/base/span.h"
#include "core/wire/control.h"

#include <p2popt/vector.h>

typedef struct {
    uint64_t name;    /* a digest of the settings */
    uint64_t time;    /* of the check of the model, in seconds since 1970; 0: the model is only a start */
    uint64_t members; /* a digest of those who could have forged the model; 0: the model is no start */
    p2pi_numbers agreed[P2PI_AGREE_PHASES];
    p2pi_span columns;
    p2p_vec model; /* of doubles */
} p2pi_service_state;

/** P2P_EIO, P2P_ENOMEM: the old file is unchanged. */
p2p_status p2pi_state_file_write(const p2pi_service_state *state, const char *path);
/** Read untrusted bytes. The arena gets the columns and the model. P2P_EPARSE, P2P_ENOMEM. */
p2p_status p2pi_state_file_decode(p2pi_service_state *out, const uint8_t *bytes, size_t len, p2pi_arena *arena);
/** Read and decode a file. Further error: P2P_EIO. */
p2p_status p2pi_state_file_read(p2pi_service_state *out, const char *path, p2pi_arena *arena);

#endif
