/*
 * Collects the settings that must match at all nodes. Nodes with different methods, problems or graphs would
 * otherwise exchange vectors and silently compute a wrong result. The hello carries the full list, so that a refusal
 * can name the first mismatch; later messages carry only its hash, the fingerprint. PROTOCOL.md: "Start-up".
 */
#ifndef P2PI_FINGERPRINT_H
#define P2PI_FINGERPRINT_H

#include "core/node/common/node_state.h"
#include "core/wire/hello.h"

/** The properties of the data set that neighbours compare. */
typedef struct {
    uint64_t digest;      /* of the file; 0: the nodes have no common file */
    const char **columns; /* names of the label and the other columns; NULL: they are not compared */
    size_t column_count;
} p2pi_data_marks;

typedef struct {
    p2pi_hello hello; /* the encoded list of settings */
    uint64_t fingerprint;
    uint64_t run_id; /* fingerprint without the settings that may change when a run resumes */
} p2pi_settings;

/**
 * Build the list of settings and its two hashes. Fails if the configuration contains an invalid spec.
 *
 * @param problem NULL if the problem is created only after the sites have pooled their column statistics.
 * @param has_started 0 if the application's callbacks must not be called yet. If there is a prox callback, the hello
 *     is then only a draft.
 */
p2p_status p2pi_fingerprint_take(p2pi_settings *out, const p2pi_node_state *node, p2p_problem *problem,
                                 const p2pi_data_marks *data, bool has_started);

#endif
