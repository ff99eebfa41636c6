/*
 * A signed digest covers the vectors that a node has broadcast in some rounds. Two different ones of one session for
 * the same rounds prove that the node has equivocated. Another session may repeat rounds honestly. A denial
 * (node/byzantine/double_sessions.h) has the round 2^32 - 1, and the number of another session in place of the
 * digest.
 *
 *     digest      BLAKE2b, 32 bytes, of the vectors in the order of sending (node/byzantine/transcript.c)
 *     signature   Ed25519 of "p2popt digest" | fingerprint (8) | rank (4) | session (4) | round (4) | digest
 *
 * CURVE keys cannot sign. The signing keys are derived from the CURVE secret by crypto_kdf of libsodium, so a node has
 * only one secret. The swarm description names both public keys of each node.
 */
#ifndef P2PI_SIGNED_DIGEST_H
#define P2PI_SIGNED_DIGEST_H

#include <p2popt/node.h>
#include <p2popt/status.h>
#include <stddef.h>
#include <stdint.h>

enum {
    P2PI_DIGEST = 32,
    P2PI_SIGNATURE = 64,
    P2PI_SIGNING_SECRET = 64,
    P2PI_SIGNING_PUBLIC = 32,
    P2PI_SIGNED_DIGEST_BYTES = 12 + P2PI_DIGEST + P2PI_SIGNATURE,
    P2PI_SIGNED_DIGEST_TEXT = 260,
    P2PI_SIGNED_DIGESTS_MAX = 64 /* in a message */
};

typedef struct {
    uint32_t rank, session; /* of the signer */
    uint32_t round;         /* first round of the digest */
    uint8_t digest[P2PI_DIGEST], signature[P2PI_SIGNATURE];
} p2pi_signed_digest;

/** The signing keys that belong to an identity. P2P_EINVAL: its secret key is invalid. */
p2p_status p2pi_signing_keys(const p2p_identity *identity, uint8_t secret[P2PI_SIGNING_SECRET],
                             uint8_t public_key[P2PI_SIGNING_PUBLIC]);

/** Make the denial of another session, without a signature. */
p2pi_signed_digest p2pi_signed_digest_denial(uint32_t rank, uint32_t session, uint32_t denied);
/** Returns the session that a signed digest denies, or 0 if it is no denial. */
uint32_t p2pi_signed_digest_denied(const p2pi_signed_digest *self);
/** Returns 1 if no honest node signs both a and b. */
int p2pi_signed_digests_contradict(const p2pi_signed_digest *a, const p2pi_signed_digest *b);

/** Set the signature. */
void p2pi_signed_digest_sign(p2pi_signed_digest *self, uint64_t fingerprint,
                             const uint8_t secret[P2PI_SIGNING_SECRET]);
int p2pi_signed_digest_is_valid(const p2pi_signed_digest *self, uint64_t fingerprint,
                                const uint8_t public_key[P2PI_SIGNING_PUBLIC]);
/** Write the signature and the signed bytes in hexadecimal digits, as crypto_sign_open reads them. Returns text. */
const char *p2pi_signed_digest_text(const p2pi_signed_digest *self, uint64_t fingerprint,
                                    char text[P2PI_SIGNED_DIGEST_TEXT]);

/** Write a SIGNED_DIGESTS payload, and return its length. count is at most P2PI_SIGNED_DIGESTS_MAX. */
size_t p2pi_signed_digests_write(uint8_t *out, const p2pi_signed_digest *records, size_t count);
/** P2P_EPROTO: the length or a rank is invalid. */
p2p_status p2pi_signed_digests_read(const uint8_t *bytes, size_t len, size_t nodes, p2pi_signed_digest *out,
                                    size_t *count);

#endif
