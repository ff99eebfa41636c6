/* The JSON object `verdict`, whose members are those of p2p_verdict and p2p_diagnostics (p2popt-results(5)). */
#ifndef P2PI_VERDICT_JSON_H
#define P2PI_VERDICT_JSON_H

#include <jansson.h>
#include <p2popt/internal/verdict_record.h>

/** As p2p_verdict_json, but return an object in which the members that differ between nodes are null. */
json_t *p2pi_verdict_common_json(const p2p_verdict_record *record, const uint32_t *missing);

#endif
