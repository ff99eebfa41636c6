/*
 * The file from which a node restarts in continuous mode. It contains no round number, preconditioner or dual vector,
 * so it fits the swarm after any absence, and any later release, as long as the settings are the same.
 *
 *   header        "p2pstate", version (4 bytes), name (8), time (8), members (8)
 *   start values  for each phase, a count (1) and that many doubles
 *   columns       a length (8), and the COLUMNS payload with the pooled result
 *   model         a count (8) and that many doubles
 *   notes         a length (8) and the bytes of p2pi_provider_notes; left out if there are none
 *   checksum      CRC-32 of all preceding bytes (4)
 *
 * Numbers are little-endian, and doubles are in IEEE 754 format. The file is written atomically.
 */
#ifndef P2PI_STATE_FILE_H
#define P2PI_STATE_FILE_H

#include "core/base/arena.h"
#include "core/base/span.h"
#include "core/wire/control.h"

#include <p2popt/vector.h>

typedef struct {
    uint64_t name;    /* a digest of the settings */
    uint64_t time;    /* Unix time at which the model converged; 0: it is only the initial point */
    uint64_t members; /* digest of the members that could have influenced the model; 0: do not start from it */
    p2pi_numbers agreed[P2PI_AGREE_PHASES];
    p2pi_span columns, notes;
    p2p_vec model; /* of doubles */
} p2pi_continuous_state;

/** P2P_EIO, P2P_ENOMEM: the old file is unchanged. */
p2p_status p2pi_state_file_write(const p2pi_continuous_state *state, const char *path);
/** Decode untrusted bytes, allocating the columns and the model from `arena`. P2P_EPARSE, P2P_ENOMEM. */
p2p_status p2pi_state_file_decode(p2pi_continuous_state *out, const uint8_t *bytes, size_t len, p2pi_arena *arena);
/** Read and decode a file. Further error: P2P_EIO. */
p2p_status p2pi_state_file_read(p2pi_continuous_state *out, const char *path, p2pi_arena *arena);

#endif
