/* Recognises unsupported file formats, which would produce confusing errors if parsed as CSV. */
#ifndef P2PI_FOREIGN_FORMATS_H
#define P2PI_FOREIGN_FORMATS_H

#include <p2popt/status.h>

/** P2P_EPARSE names the format of such a file. A path that is not a readable regular file passes. */
p2p_status p2pi_foreign_format_refuse(const char *path);

#endif
