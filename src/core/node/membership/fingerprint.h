/*
 * Nodes with different methods, problems or graphs would exchange vectors, and compute a wrong result without an
 * error. This module lists the settings that must be equal. The hello carries the list, so that a refusal can name
 * the first difference. Later messages carry only its hash, the *fingerprint*. PROTOCOL.md: "A start".
 */
#ifndef P2PI_FINGERPRINT_H
#define P2PI_FINGERPRINT_H

#include "core/node/common/node_state.h"
#include "core/wire/hello.h"

/** The facts by which neighbours compare their data. */
typedef struct {
    uint64_t digest;      /* of the file; 0: the nodes have no common file */
    const char **columns; /* names of the label and the other columns; NULL: they are not compared */
    size_t column_count;
} p2pi_data_marks;

typedef struct {
    p2pi_hello hello;
    uint64_t fingerprint;
    uint64_t run_id; /* fingerprint without the settings that may change when a run resumes */
} p2pi_settings;

/**
 * Fails if a spec of the description is invalid.
 *
 * @param problem NULL if the node makes it after pooling its columns.
 * @param has_started 0: the program must not be called yet. If it has a function prox, the hello is only a draft.
 */
p2p_status p2pi_fingerprint_take(p2pi_settings *out, const p2pi_node_state *node, p2p_problem *problem,
                                 const p2pi_data_marks *data, int has_started);

#endif
