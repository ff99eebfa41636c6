/* Digests with which a site recognises a data set, or a modified version of it. They never leave the site. */
#ifndef P2PI_TABLE_DIGESTS_H
#define P2PI_TABLE_DIGESTS_H

#include "tables/data/origin.h"

#include <stdint.h>

enum { P2PI_TABLE_MARKS = 16 };

/** The lists have the smallest digests, in ascending order, and then UINT32_MAX. */
typedef struct {
    uint64_t digest[2];                 /* of the names and cells. It does not depend on the order of the rows */
    uint32_t path;                      /* of the file, without symbolic links */
    uint32_t rows[P2PI_TABLE_MARKS];    /* most of them stay if some rows change */
    uint32_t columns[P2PI_TABLE_MARKS]; /* most of them stay if some columns change */
} p2pi_table_digests;

/** P2P_EINVAL: the format has no columns. The errors of p2p_data_read. */
p2p_status p2pi_table_digests_read(p2pi_table_digests *out, p2pi_origin *origin);

/** Returns true if two data sets have the same path, or share about half of their rows or columns. */
bool p2pi_table_digests_resemble(const p2pi_table_digests *a, const p2pi_table_digests *b);

#endif
