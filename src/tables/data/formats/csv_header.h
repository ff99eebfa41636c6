/* Guesses whether the first record of a CSV file is a header. */
#ifndef P2PI_CSV_HEADER_H
#define P2PI_CSV_HEADER_H

#include "tables/data/formats/data_format.h"

/** Set the width and the names of a grid whose delimiter is known. */
p2p_status p2pi_csv_header(p2pi_grid *grid);

#endif
