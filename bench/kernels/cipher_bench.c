/*
 * Seconds of cryptography in which a node sends one chunk to its neighbours and receives theirs, if it encrypts once.
 * All neighbours know the sender key, so each one also needs its own tag. The yardstick is the cipher of CURVE.
 * The last rows are for other ciphers with one key for each edge.
 */
#include "../harness/bench.h"

#include <sodium.h>
#include <stdio.h>

static unsigned char chunk[1 << 20], key[32], nonce[24], tag[16];

static void
compare(const char *name, typeof(&crypto_aead_aes256gcm_encrypt_detached) encrypt, double box)
{
    double seconds;

    BENCH_BEST(seconds, 50, encrypt(chunk, tag, NULL, chunk, sizeof chunk, NULL, 0, NULL, nonce, key));
    bench_row("cipher", name, "1 MiB", seconds, "s", box);
}

int
main(void)
{
    double box, stream, mac;
    char size[32];

    if (sodium_init() < 0)
        bench_fail("libsodium", "it cannot be started");
    BENCH_BEST(box, 50, crypto_secretbox_detached(chunk, tag, chunk, sizeof chunk, nonce, key));
    BENCH_BEST(stream, 50, crypto_stream_xchacha20_xor(chunk, chunk, sizeof chunk, nonce, key));
    BENCH_BEST(mac, 50, crypto_onetimeauth(tag, chunk, sizeof chunk, key));
    for (int d = 2; d <= 32; d *= 4) {
        snprintf(size, sizeof size, "%d neighbours", d);
        bench_row("cipher", "encrypt once", size, (1 + d) * stream + 2 * d * mac, "s", 2 * d * box);
    }
    compare("ChaCha20-Poly1305", crypto_aead_chacha20poly1305_ietf_encrypt_detached, box);
    if (crypto_aead_aes256gcm_is_available())
        compare("AES-256-GCM", crypto_aead_aes256gcm_encrypt_detached, box);
    return 0;
}
