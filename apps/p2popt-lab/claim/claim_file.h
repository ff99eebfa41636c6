/* Finds and reads claim files. */
#ifndef CLAIM_FILE_H
#define CLAIM_FILE_H

#include "claim/claim.h"

#include <glob.h>

/** Get the sorted paths of the installed claims. The caller calls globfree. P2P_EIO: there are none. */
p2p_status claim_list(glob_t *out);

/**
 * Read a claim.
 *
 * @param name an installed claim, or a path that has a slash or ends in ".claim".
 * @return P2P_OK; P2P_EINVAL for an unknown name; P2P_EIO; P2P_EPARSE with file:line.
 */
p2p_status claim_read(claim *out, const char *name);

#endif
