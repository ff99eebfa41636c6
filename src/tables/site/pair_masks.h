/*
 * Pairwise masks (Bonawitz et al., "Practical secure aggregation", CCS 2017, without their recovery).
 *
 * Each node makes a key pair that lives as long as this object. Two nodes derive a secret from their keys (crypto_kx).
 * For each sum, ChaCha20 expands it to a mask. The node with the lower rank adds the mask to its share, and the other
 * one subtracts it. The masks thus cancel in the sum over all nodes, and in no other sum.
 *
 * The masks of a sum depend on its tag: a hash of the keys of all nodes, and of a context. The caller has one context
 * for each share. One new key changes all masks of all nodes.
 */
#ifndef P2PI_PAIR_MASKS_H
#define P2PI_PAIR_MASKS_H

#include <p2popt/status.h>
#include <stddef.h>
#include <stdint.h>

/** A public key, or a hash. */
typedef struct {
    uint8_t bytes[32];
} p2pi_bytes32;

typedef struct p2pi_pair_masks p2pi_pair_masks;

/** P2P_ENOMEM; P2P_EIO: libsodium has no random numbers. */
p2p_status p2pi_pair_masks_new(p2pi_pair_masks **out, size_t nodes, size_t rank);
/** Wipe the secrets. */
void p2pi_pair_masks_destroy(p2pi_pair_masks **self);

/** The public key of this node. */
const p2pi_bytes32 *p2pi_pair_masks_key(const p2pi_pair_masks *self);
/** Set the public key of another node. P2P_EPROTO: the key is weak. */
p2p_status p2pi_pair_masks_learn(p2pi_pair_masks *self, size_t rank, const p2pi_bytes32 *key);

/** Compute the tag of a context, after the keys of all nodes were set. */
void p2pi_pair_masks_tag(const p2pi_pair_masks *self, const p2pi_bytes32 *context, p2pi_bytes32 *tag);
/** Add the masks of a tag to `count` numbers (fixed_point.h). No key may have changed since the tag was computed. */
void p2pi_pair_masks_apply(const p2pi_pair_masks *self, const p2pi_bytes32 *tag, uint64_t *numbers, size_t count);

#endif
