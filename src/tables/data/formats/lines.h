/* Reads a plain or gzip-compressed text file line by line. A file that is split into parts is read as one. */
#ifndef P2PI_LINES_H
#define P2PI_LINES_H

#include "tables/data/formats/data_format.h"

/**
 * Visit a file or, if there is none of that name, its parts: NAME.svm.gz stands for NAME.1of4.svm.gz ...
 * NAME.4of4.svm.gz.
 *
 * @param suffixes the format's, ends with NULL; without one the parts of "NAME" have any of them.
 * @return P2P_OK; P2P_EIO (also damaged compression); P2P_ECANCELED; an error of p2pi_text_lines.
 */
p2p_status p2pi_lines_read(const p2pi_input *input, const char *const *suffixes, p2pi_visit_line *visit, void *user);

/** Whether a name without suffix stands for parts with one of these. */
bool p2pi_lines_has_parts(const char *path, const char *const *suffixes);

#endif
