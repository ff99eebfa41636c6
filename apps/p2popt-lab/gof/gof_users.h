/* Who is asked in a test of fit: the reference distribution, and the users of each node with their symbols. */
#ifndef GOF_USERS_H
#define GOF_USERS_H

#include "gof/gof_table.h"

typedef struct {
    gof_column p;       /* of symbols 0, 1, ... */
    gof_column symbols; /* of the users, in order of their nodes */
    size_t *first;      /* user of each node, then how many there are */
    size_t nodes, count;
} gof_users;

/**
 * Read both files and distribute the users to nodes by a rule for shards.
 *
 * @param reference a probability a line.
 * @param column    of data, as for gof_column_read.
 * @return also P2P_EINVAL, with file:line where there is one. Free with gof_users_clear, also after an error.
 */
p2p_status gof_users_read(gof_users *out, const char *reference, const char *data, const char *column,
                          const char *shard, size_t nodes);
void gof_users_clear(gof_users *self);

#endif
