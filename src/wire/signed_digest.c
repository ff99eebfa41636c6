#include "wire/signed_digest.h"

#include "base/cursor.h"
#include "base/fail.h"
#include "base/host.h"

#include <sodium.h>
#include <zmq.h>

static const char context[] = "p2popt digest";
enum { SIGNED = sizeof context - 1 + 20 + P2PI_DIGEST };

p2p_status
p2pi_signing_keys(const p2p_identity *identity, uint8_t secret[P2PI_SIGNING_SECRET],
                  uint8_t public_key[P2PI_SIGNING_PUBLIC])
{
    uint8_t curve[crypto_kdf_KEYBYTES], seed[crypto_sign_SEEDBYTES];
    int failed = zmq_z85_decode(curve, identity->secret_key) == NULL ||
                 crypto_kdf_derive_from_key(seed, sizeof seed, 1, "p2pseal_", curve) != 0 ||
                 crypto_sign_seed_keypair(public_key, secret, seed) != 0;

    sodium_memzero(curve, sizeof curve);
    sodium_memzero(seed, sizeof seed);
    return failed ? p2p_fail(P2P_EINVAL, "the secret key is invalid: no signing key follows from it") : P2P_OK;
}

p2p_status
p2p_identity_signing_key(const p2p_identity *self, char key[41])
{
    uint8_t secret[P2PI_SIGNING_SECRET], public_key[P2PI_SIGNING_PUBLIC];
    p2p_status st =
        self != NULL && key != NULL ? p2pi_signing_keys(self, secret, public_key) : p2pi_fail_null(__func__);

    sodium_memzero(secret, sizeof secret);
    if (st == P2P_OK)
        zmq_z85_encode(key, public_key, sizeof public_key);
    return st;
}

p2pi_signed_digest
p2pi_signed_digest_denial(uint32_t rank, uint32_t session, uint32_t denied)
{
    p2pi_signed_digest denial = { .rank = rank, .session = session, .round = UINT32_MAX };
    p2pi_writer w = p2pi_writer_of(denial.digest, sizeof denial.digest);

    p2pi_write_uint(&w, denied, 4);
    return denial;
}

uint32_t
p2pi_signed_digest_denied(const p2pi_signed_digest *self)
{
    p2pi_reader r = p2pi_reader_of(self->digest, sizeof self->digest);

    return self->round == UINT32_MAX ? (uint32_t)p2pi_read_uint(&r, 4) : 0;
}

int
p2pi_signed_digests_contradict(const p2pi_signed_digest *a, const p2pi_signed_digest *b)
{
    if (a->rank != b->rank || a->round != b->round)
        return 0;
    if (a->round == UINT32_MAX)
        return p2pi_signed_digest_denied(a) == b->session && p2pi_signed_digest_denied(b) == a->session;
    return a->session == b->session && memcmp(a->digest, b->digest, P2PI_DIGEST) != 0;
}

static void
write_signed(const p2pi_signed_digest *record, uint64_t fingerprint, uint8_t out[SIGNED])
{
    p2pi_writer w = p2pi_writer_of(out, SIGNED);

    p2pi_write_bytes(&w, context, sizeof context - 1);
    p2pi_write_uint(&w, fingerprint, 8);
    p2pi_write_uint(&w, record->rank, 4);
    p2pi_write_uint(&w, record->session, 4);
    p2pi_write_uint(&w, record->round, 4);
    p2pi_write_bytes(&w, record->digest, sizeof record->digest);
}

void
p2pi_signed_digest_sign(p2pi_signed_digest *self, uint64_t fingerprint, const uint8_t secret[P2PI_SIGNING_SECRET])
{
    uint8_t text[SIGNED];

    write_signed(self, fingerprint, text);
    crypto_sign_detached(self->signature, NULL, text, sizeof text, secret);
}

int
p2pi_signed_digest_is_valid(const p2pi_signed_digest *self, uint64_t fingerprint,
                            const uint8_t public_key[P2PI_SIGNING_PUBLIC])
{
    uint8_t text[SIGNED];

    write_signed(self, fingerprint, text);
    return crypto_sign_verify_detached(self->signature, text, sizeof text, public_key) == 0;
}

const char *
p2pi_signed_digest_text(const p2pi_signed_digest *self, uint64_t fingerprint, char text[P2PI_SIGNED_DIGEST_TEXT])
{
    uint8_t bytes[P2PI_SIGNATURE + SIGNED];

    _Static_assert(2 * sizeof bytes < P2PI_SIGNED_DIGEST_TEXT, "the text has two digits for each byte");
    memcpy(bytes, self->signature, P2PI_SIGNATURE);
    write_signed(self, fingerprint, bytes + P2PI_SIGNATURE);
    return sodium_bin2hex(text, P2PI_SIGNED_DIGEST_TEXT, bytes, sizeof bytes);
}

size_t
p2pi_signed_digests_write(uint8_t *out, const p2pi_signed_digest *records, size_t count)
{
    p2pi_writer w = p2pi_writer_of(out, count * P2PI_SIGNED_DIGEST_BYTES);

    for (size_t i = 0; i < count; i++) {
        p2pi_write_uint(&w, records[i].rank, 4);
        p2pi_write_uint(&w, records[i].session, 4);
        p2pi_write_uint(&w, records[i].round, 4);
        p2pi_write_bytes(&w, records[i].digest, sizeof records[i].digest);
        p2pi_write_bytes(&w, records[i].signature, sizeof records[i].signature);
    }
    return count * P2PI_SIGNED_DIGEST_BYTES;
}

p2p_status
p2pi_signed_digests_read(const uint8_t *bytes, size_t len, size_t nodes, p2pi_signed_digest *out, size_t *count)
{
    p2pi_reader r = p2pi_reader_of(bytes, len);

    *count = len / P2PI_SIGNED_DIGEST_BYTES;
    if (len % P2PI_SIGNED_DIGEST_BYTES != 0 || *count == 0 || *count > P2PI_SIGNED_DIGESTS_MAX)
        return p2p_fail(P2P_EPROTO, "signed digests of %zu bytes: expected 1 to %d of %d", len,
                        P2PI_SIGNED_DIGESTS_MAX, P2PI_SIGNED_DIGEST_BYTES);
    for (size_t i = 0; i < *count; i++) {
        out[i].rank = (uint32_t)p2pi_read_uint(&r, 4);
        out[i].session = (uint32_t)p2pi_read_uint(&r, 4);
        out[i].round = (uint32_t)p2pi_read_uint(&r, 4);
        memcpy(out[i].digest, p2pi_read_bytes(&r, P2PI_DIGEST), P2PI_DIGEST);
        memcpy(out[i].signature, p2pi_read_bytes(&r, P2PI_SIGNATURE), P2PI_SIGNATURE);
        if (out[i].rank >= nodes)
            return p2p_fail(P2P_EPROTO, "signed digest of node %u: there are %zu", out[i].rank, nodes);
    }
    return P2P_OK;
}
