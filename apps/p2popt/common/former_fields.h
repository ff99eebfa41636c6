/* The names that fields of the JSON output had in release 0.10, which users may still have in scripts and claims. */
#ifndef FORMER_FIELDS_H
#define FORMER_FIELDS_H

#include <p2popt/status.h>

/** Returns P2P_EPARSE, with the present name in the message, if the field has been renamed. */
p2p_status refuse_former_field(const char *name);

#endif
