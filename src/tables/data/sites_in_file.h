/* Compares the sites of the shard rule `column`, as nodes with their own files do (site_comparison.h). */
#ifndef P2PI_SITES_IN_FILE_H
#define P2PI_SITES_IN_FILE_H

#include "tables/data/dataset.h"
#include "tables/data/scan.h"

/** Read the file of the scan again, and give its data set the differences, also as guesses. */
p2p_status p2pi_sites_in_file_compare(p2pi_scan *scan, p2p_data *data);

#endif
