/* Input of the goodness-of-fit test: the reference distribution, and the symbols held by each node's users. */
#ifndef GOF_USERS_H
#define GOF_USERS_H

#include <p2popt/internal/all.h>

typedef struct {
    double *p;      /* probabilities of the symbols 0 to symbols - 1 */
    double *symbol; /* of each user, in the order of their nodes */
    size_t *first;  /* index of the first user of each node, and then count */
    size_t symbols, nodes, count;
} gof_users;

/**
 * Read both files, and partition the users among the nodes according to a shard spec. Call gof_users_clear
 * afterwards, also after an error.
 *
 * @param reference, data paths as for p2p_data_read. Without a prefix, the format is csv.
 * @param column          of data: a name, or a number from 1. NULL: the last column.
 * @return P2P_OK; P2P_EINVAL: a number is no probability or no symbol; the errors of p2p_data_read_as.
 */
p2p_status gof_users_read(gof_users *out, const char *reference, const char *data, const char *column,
                          const char *shard, size_t nodes);
/** Read only p and symbols, as gof_users_read does. */
p2p_status gof_users_read_distribution(gof_users *out, const char *path);
void gof_users_clear(gof_users *self);

#endif
