/*
 * The secure aggregation protocol: exact sums over all sites under one set of keys. It performs no I/O. In each hop,
 * every site sends one message to all others. The first hop exchanges public keys, and each later hop carries one
 * piece of the masked shares of a sum:
 *
 *     key     1, the public key (32)
 *     piece   2, the tag of the sum (32), the index of its first entry (4), the fixed-point numbers
 *
 * The tag is a hash of all keys and all earlier sums, and determines the masks (pair_masks.h). A site therefore masks
 * only one share per tag, and sites that disagree on an earlier sum cannot complete another. If any site's message in
 * a hop is missing or does not match, the caller must replace this object.
 */
#ifndef P2PI_MASKED_SUMS_H
#define P2PI_MASKED_SUMS_H

#include "core/base/cursor.h"
#include "tables/site/fixed_point.h"

#include <p2popt/status.h>
#include <stdbool.h>

enum {
    P2PI_PIECE_ENTRIES = 2048,
    P2PI_PIECE_HEAD = 37,
    P2PI_MASKED_PIECE_BYTES = P2PI_PIECE_HEAD + P2PI_PIECE_ENTRIES * P2PI_SUM_WORDS * 8
};

typedef struct p2pi_masked_sums p2pi_masked_sums;

/** Make a new key pair. The errors are those of p2pi_pair_masks_new. */
p2p_status p2pi_masked_sums_new(p2pi_masked_sums **out, size_t sites, size_t rank);
/** Wipe the secrets. *self may be NULL. */
void p2pi_masked_sums_destroy(p2pi_masked_sums **self);

/** Returns true after the hop of the keys. */
bool p2pi_masked_sums_has_keys(const p2pi_masked_sums *self);

/** Begin a sum with the share of this site, after the keys or the last sum. P2P_ENOMEM. */
p2p_status p2pi_masked_sums_begin(p2pi_masked_sums *self, const double *share, size_t count);
/** Finish a complete sum, with as many entries as the share. P2P_EDIVERGED: a share was too large, or not finite. */
p2p_status p2pi_masked_sums_finish(p2pi_masked_sums *self, double *sums);

/* ---- a hop: write, take the message of each other site, and close */

void p2pi_masked_sums_write(const p2pi_masked_sums *self, p2pi_writer *out);
/**
 * @param fits set to false if the sender is at another point of the protocol.
 * @return P2P_OK; P2P_EPROTO: the message is invalid.
 */
p2p_status p2pi_masked_sums_take(p2pi_masked_sums *self, size_t sender, p2pi_reader in, bool *fits);
/** Returns true if the keys or the sum are complete. */
bool p2pi_masked_sums_close(p2pi_masked_sums *self);

#endif
