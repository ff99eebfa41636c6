/* Converts the records of a file into the features and labels of a schema. */
#ifndef P2PI_FEATURE_MAP_H
#define P2PI_FEATURE_MAP_H

#include "tables/data/scan.h"

typedef struct p2pi_features p2pi_features;

/**
 * The result is in the arena of the scan. Each level that the schema lacks causes a notice in the scan.
 *
 * @param schema that of the scan, or of a profile with the same columns.
 * @return P2P_OK; P2P_EINVAL: LIBSVM text does not fit the schema; P2P_ENOMEM.
 */
p2p_status p2pi_features_new(p2pi_features **out, p2pi_scan *scan, const p2p_schema *schema);

/** Returns NaN if the label is missing or is not a level of the schema. */
double p2pi_features_label(const p2pi_features *self, double label);
/** The result has the entries that the scan has counted. It is valid until the next call. */
p2pi_record p2pi_features_of(const p2pi_features *self, const p2pi_record *row);

#endif
