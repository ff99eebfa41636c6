/* Edge lists and matrices that come from a spreadsheet. */
#ifndef P2PI_GRAPH_SHEET_H
#define P2PI_GRAPH_SHEET_H

#include "core/base/span.h"

#include <p2popt/status.h>

/**
 * Cut the table out of a file (core/base/delimited/sheet.h), and complete it if it is a matrix. All lines keep their
 * numbers, and comments stay.
 *
 * @param out set to a text from malloc, or to NULL if the file is no table, as an adjacency list usually is not.
 * @return P2P_OK; P2P_ENOMEM.
 */
p2p_status p2pi_graph_sheet_crop(const char *path, p2pi_span text, char **out);

#endif
