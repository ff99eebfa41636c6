/* Guesses whether the first record of a CSV file is a header. */
#ifndef P2PI_CSV_HEADER_H
#define P2PI_CSV_HEADER_H

#include "tables/data/formats/data_format.h"

/** Set the names of a grid whose sheet is open. P2P_EPARSE: the file has no rows. */
p2p_status p2pi_csv_header(p2pi_grid *grid);

#endif
