/*
 * Pairwise masking for secure aggregation (Bonawitz et al., "Practical secure aggregation", CCS 2017), without
 * dropout recovery.
 *
 * Each node generates a key pair for the lifetime of this object, and each pair of nodes derives a shared secret
 * (crypto_kx), which ChaCha20 expands to a mask for every sum. The lower rank adds the mask to its share and the
 * higher rank subtracts it, so the masks cancel only in the sum over all nodes.
 *
 * The masks depend on the sum's tag, a hash of all nodes' keys and of a context. The caller must use a distinct
 * context for each share. Replacing any one key changes every mask.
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
