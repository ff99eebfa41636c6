/* Several messages in one frame. */
#include "core/wire/bundle.h"
#include "runner.h"

static const size_t lengths[] = { 6, 127, 128, 1, 2000 };

/* Message k consists of the byte 0x80 + k. Returns the length of the bundle. */
static size_t
join(uint8_t out[P2PI_BUNDLE_MAX], size_t count)
{
    uint8_t old[P2PI_BUNDLE_MAX], bytes[P2PI_BUNDLE_MAX];
    p2pi_bundled bundle = { old, 0 };

    for (size_t k = 0; k < count; k++) {
        const p2pi_bundled message = { memset(bytes, 0x80 + (int)k, lengths[k]), lengths[k] };
        const size_t last = k > 0 ? lengths[k - 1] : 0;

        p2pi_bundle_join(out, bundle, last, message);
        bundle.len = p2pi_bundle_bytes(bundle, last, message);
        memcpy(old, out, bundle.len);
    }
    return bundle.len;
}

/* Appending a message gives the previous one a prefix: a marker byte, and its length in 1 byte, or 2 from 128 on. */
START_TEST(messages_read_back_in_order)
{
    static const size_t expected[] = { 0, 6, 6 + 2 + 127, 135 + 2 + 128, 265 + 3 + 1, 269 + 2 + 2000 };
    uint8_t bytes[P2PI_BUNDLE_MAX];
    p2pi_reader r = p2pi_reader_of(bytes, join(bytes, (size_t)_i));

    ck_assert_uint_eq(p2pi_reader_left(&r), expected[_i]);
    for (int k = 0; k < _i; k++) {
        const p2pi_bundled message = p2pi_bundle_next(&r);

        ck_assert_uint_eq(message.len, lengths[k]);
        ck_assert(message.bytes[0] == 0x80 + k && message.bytes[message.len - 1] == 0x80 + k);
    }
    ck_assert_uint_eq(p2pi_reader_left(&r), 0);
}
END_TEST

/*
 * Each frame starts with the marker 1 and a length. The length is 0, leaves no bytes for a last message, exceeds the
 * frame, or is an unterminated varint; the fifth frame is too long. Each must be returned whole, as one message.
 */
START_TEST(an_invalid_prefix_stays_in_its_message)
{
    static const uint8_t bytes[][P2PI_BUNDLE_MAX + 1] = {
        { 1, 0 }, { 1, 2 }, { 1, 3 }, { 1, 255, 255, 255 }, { 1, 1 }
    };
    const size_t len = _i < 4 ? 4 : sizeof *bytes;
    p2pi_reader r = p2pi_reader_of(bytes[_i], len);
    const p2pi_bundled message = p2pi_bundle_next(&r);

    ck_assert(message.bytes == bytes[_i] && message.len == len && p2pi_reader_left(&r) == 0);
}
END_TEST

Suite *
bundle_suite(void)
{
    Suite *suite = suite_create("bundle");
    TCase *tc = tcase_create("bundle");

    tcase_add_loop_test(tc, messages_read_back_in_order, 1, 6);
    tcase_add_loop_test(tc, an_invalid_prefix_stays_in_its_message, 0, 5);
    suite_add_tcase(suite, tc);
    return suite;
}
