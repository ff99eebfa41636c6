/* CRC-32 against its published check value, and against the division bit by bit. */
#include "core/base/crc32.h"
#include "runner.h"

/* Catalogues of CRC algorithms identify each variant by its checksum of "123456789". This is the CRC-32 of zlib. */
START_TEST(has_the_check_value)
{
    ck_assert_uint_eq(p2pi_crc32(0, "123456789", 9), 0xCBF43926);
}
END_TEST

/* The reference is the bit-by-bit division by the reflected CRC-32 polynomial. The input bytes are arbitrary. */
START_TEST(divides_any_length_in_any_two_pieces)
{
    uint8_t bytes[64];
    uint32_t rest = UINT32_MAX;

    for (size_t len = 1; len <= sizeof bytes; len++) {
        rest ^= bytes[len - 1] = (uint8_t)(151 * len + 7);
        for (int bit = 0; bit < 8; bit++)
            rest = rest & 1 ? rest >> 1 ^ 0xEDB88320 : rest >> 1;
        for (size_t cut = 0; cut <= len; cut += 5)
            ck_assert_uint_eq(p2pi_crc32(p2pi_crc32(0, bytes, cut), bytes + cut, len - cut), (uint32_t)~rest);
    }
}
END_TEST

Suite *
crc32_suite(void)
{
    Suite *suite = suite_create("crc32");
    TCase *all = tcase_create("all");

    tcase_add_test(all, has_the_check_value);
    tcase_add_test(all, divides_any_length_in_any_two_pieces);
    suite_add_tcase(suite, all);
    return suite;
}
