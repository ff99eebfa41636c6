/* Distributes the rows of a data set among the nodes. */
#ifndef P2PI_PARTITION_H
#define P2PI_PARTITION_H

#include "tables/data/dataset.h"

#include <p2popt/unstable/spec_traits.h>

/**
 * Node i holds rows order[cut[i]] .. order[cut[i + 1] - 1], in this order; those behind cut[nodes] are held out for
 * validation.
 */
typedef struct {
    size_t nodes;
    size_t *order; /* every row once, or once per node with shard=all */
    size_t *cut;   /* nodes + 2; the last one is the length of order */
    bool by_site;  /* node i has the rows of site i */
} p2pi_partition;

/** The parts of a shard spec that affect how a file is read. */
typedef struct {
    bool own;        /* each node has its own file */
    size_t rows;     /* own: of all nodes; 0: not given */
    size_t features; /* own: 0: not given */
    p2p_text column; /* the partitioning column with shard=column, otherwise "" */
    p2p_count validation;
} p2pi_shard_rule;

/** As p2p_spec_parse. */
p2p_status p2pi_partition_spec(const char *text, p2p_spec *out);

/** Parse a shard spec; NULL means contiguous. P2P_EPARSE, P2P_EINVAL. */
p2p_status p2pi_partition_check(const char *rule, p2pi_shard_rule *out);

/** The rows to be partitioned. */
typedef struct {
    size_t rows;
    const double *labels;
    const p2pi_classes *classes;
    p2pi_sites sites;
} p2pi_deck;

/** Partition rows according to a shard spec. Fails with P2P_EINVAL if a node would have no rows, or P2P_ENOMEM. */
p2p_status p2pi_partition_make(p2pi_partition *out, const char *rule, size_t nodes, const p2pi_deck *deck);
/** Store the sizes of all shards in the shard of one node. Node `nodes` has the rows for validation. P2P_ENOMEM. */
p2p_status p2pi_partition_place(const p2pi_partition *self, size_t node, p2p_data *shard);
void p2pi_partition_clear(p2pi_partition *self);

/**
 * Split a site's local data into training and validation rows, according to the shard spec's `validation` option. The
 * caller destroys both parts, even after an error.
 */
p2p_status p2pi_own_table_split(const p2p_data *table, const char *rule, p2p_data **kept, p2p_data **held_out);

/** floor(i rows / nodes): the first row of node i if all nodes get equally many rows. i <= nodes < 2^32. */
size_t p2pi_partition_even_cut(size_t i, size_t nodes, size_t rows);

#endif
