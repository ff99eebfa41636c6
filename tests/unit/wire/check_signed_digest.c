/* Signed digests: only the signed bytes are valid. */
#include "runner.h"

#include "wire/signed_digest.h"

#include <sodium.h>

static p2p_identity identity;
static uint8_t secret[P2PI_SIGNING_SECRET], public_key[P2PI_SIGNING_PUBLIC];

static void
setup(void)
{
    memset(identity.secret_key, '0', 40);
    ck_ok(p2pi_signing_keys(&identity, secret, public_key));
}

static p2pi_signed_digest
sign(void)
{
    p2pi_signed_digest record = { .rank = 2, .round = 300, .digest = { 1, 2, 3 } };

    p2pi_signed_digest_sign(&record, 77, secret);
    return record;
}

START_TEST(only_what_was_signed_holds)
{
    const p2pi_signed_digest record = sign();
    p2pi_signed_digest changed;

    ck_assert(p2pi_signed_digest_is_valid(&record, 77, public_key));
    ck_assert(!p2pi_signed_digest_is_valid(&record, 78, public_key));
    for (size_t i = 0; i < sizeof record; i++) {
        changed = record;
        ((uint8_t *)&changed)[i] ^= 1;
        ck_assert_msg(!p2pi_signed_digest_is_valid(&changed, 77, public_key), "byte %zu", i);
    }
}
END_TEST

/* The key is part of swarm descriptions: another derivation would end them. */
START_TEST(the_signing_key_follows_from_the_secret)
{
    uint8_t curve[32], seed[32], expected_secret[64], expected[32];
    char text[41];

    memset(curve, 0, sizeof curve);
    crypto_kdf_derive_from_key(seed, sizeof seed, 1, "p2pseal_", curve);
    crypto_sign_seed_keypair(expected, expected_secret, seed);
    ck_assert_mem_eq(public_key, expected, sizeof expected);
    ck_ok(p2p_identity_signing_key(&identity, text));
    ck_assert_uint_eq(strlen(text), 40);
    identity.secret_key[7] = '\0';
    ck_fails(p2p_identity_signing_key(&identity, text), P2P_EINVAL, "the secret key is invalid");
}
END_TEST

START_TEST(signed_digests_are_read_as_written)
{
    const p2pi_signed_digest records[2] = { sign(), { .rank = 1, .round = UINT32_MAX } };
    uint8_t bytes[2 * P2PI_SIGNED_DIGEST_BYTES + 1];
    p2pi_signed_digest read[P2PI_SIGNED_DIGESTS_MAX];
    size_t count, len = p2pi_signed_digests_write(bytes, records, 2);

    ck_ok(p2pi_signed_digests_read(bytes, len, 3, read, &count));
    ck_assert_uint_eq(count, 2);
    ck_assert_mem_eq(read, records, sizeof records);
    ck_fails(p2pi_signed_digests_read(bytes, len, 2, read, &count), P2P_EPROTO,
             "signed digest of node 2: there are 2");
    for (size_t cut = 0; cut <= sizeof bytes; cut++)
        if (cut % P2PI_SIGNED_DIGEST_BYTES != 0 || cut == 0)
            ck_fails(p2pi_signed_digests_read(bytes, cut, 3, read, &count), P2P_EPROTO, "expected 1 to 64");
}
END_TEST

Suite *
signed_digest_suite(void)
{
    Suite *suite = suite_create("signed digests");
    TCase *tc = tcase_create("signed digests");

    tcase_add_checked_fixture(tc, setup, NULL);
    tcase_add_test(tc, only_what_was_signed_holds);
    tcase_add_test(tc, the_signing_key_follows_from_the_secret);
    tcase_add_test(tc, signed_digests_are_read_as_written);
    suite_add_tcase(suite, tc);
    return suite;
}
