/* The signing keys of a node. */
#include "runner.h"

#include "core/wire/signing_keys.h"

#include <p2popt/internal/swarm_details.h>
#include <sodium.h>

static p2p_identity identity;
static uint8_t secret[P2PI_SIGNING_SECRET], public_key[P2PI_SIGNING_PUBLIC];

/* Forty '0' characters are the Z85 encoding of a key of 32 zero bytes. */
static void
setup(void)
{
    memset(identity.secret_key, '0', 40);
    ck_ok(p2pi_signing_keys(&identity, secret, public_key));
}

/* Swarm configurations contain this key, so changing its derivation would invalidate them. */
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

Suite *
signing_keys_suite(void)
{
    Suite *suite = suite_create("signing_keys");
    TCase *tc = tcase_create("signing keys");

    tcase_add_checked_fixture(tc, setup, NULL);
    tcase_add_test(tc, the_signing_key_follows_from_the_secret);
    suite_add_tcase(suite, tc);
    return suite;
}
