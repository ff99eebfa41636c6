/* Finds the column names that a file has, but that the options of its reader hide. */
#ifndef P2PI_HIDDEN_NAMES_H
#define P2PI_HIDDEN_NAMES_H

#include "tables/data/scan.h"

typedef struct {
    p2pi_arena *arena;
    const char **names; /* by column of the file; NULL for one that is not hidden */
    size_t count;
    bool are_aligned; /* the scan has the same columns. Otherwise any of them may have any of the names */
} p2pi_hidden_names;

/** Read the header of a text file again with the default options. Close the result, also after P2P_ENOMEM. */
p2p_status p2pi_hidden_names_open(p2pi_hidden_names *self, const p2pi_scan *scan);
void p2pi_hidden_names_close(p2pi_hidden_names *self);

#endif
