/* Settings that must be equal at all nodes. Neighbours compare them in the handshake. */
#ifndef P2PI_FINGERPRINT_H
#define P2PI_FINGERPRINT_H

#include "node/core/node_state.h"
#include "wire/hello.h"

typedef struct {
    p2pi_hello hello;
    const char *const *columns; /* names of the columns in the hello, or NULL */
    uint64_t fingerprint;
    uint64_t run_id; /* fingerprint without the settings that may change when a run resumes */
} p2pi_settings;

/**
 * Fails if a spec of the description is invalid.
 *
 * @param problem NULL if the node makes it after pooling its columns.
 * @param data    the data that the node has read, or NULL.
 * @param has_started 0: the program must not be called yet. If it has a function prox, the hello is only a draft.
 */
p2p_status p2pi_fingerprint_take(p2pi_settings *out, const p2pi_node_state *node, p2p_problem *problem,
                                 const p2p_data *data, int has_started);

#endif
