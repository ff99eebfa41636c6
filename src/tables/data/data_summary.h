/* Describes how a file was read. */
#ifndef P2PI_DATA_SUMMARY_H
#define P2PI_DATA_SUMMARY_H

#include "tables/data/dataset.h"
#include "tables/data/scan.h"

/** Describe a file whose columns become this number of features. */
void p2pi_scan_interpret(const p2pi_scan *scan, size_t features, p2pi_interpretation *out);

/** Write the summary and the notices of a data set whose schema and ranges are complete. */
void p2pi_data_summarise(p2p_data *data, const p2pi_scan *scan);

#endif
