/*
 * A hello is the handshake message, with a node's settings and the hashes of its column names. Comparing two hellos
 * must name the first difference, and refuse malformed ones.
 */
#include "core/wire/hello.h"
#include "runner.h"

#include <p2popt/random.h>
#include <sodium.h>
#include <stdio.h>

static void
fill(p2pi_hello *h, const char *compressor, const char *dim)
{
    memset(h, 0, sizeof *h);
    ck_ok(p2pi_hello_add(h, "method", "cold"));
    ck_ok(p2pi_hello_add(h, "compressor", "%s", compressor));
    ck_ok(p2pi_hello_add(h, "dim", "%s", dim));
}

static const char *const no_names[] = { "", "" };

/* Compares two hellos without closing them, so that a test can pass malformed bytes. */
static p2p_status
compare_bytes(const p2pi_hello *a, const char *const *names, const p2pi_hello *b)
{
    return p2pi_hello_compare(a->bytes, a->len, names, "node 2", b->bytes, b->len, "node 5");
}

static p2p_status
compare(const p2pi_hello *a, const p2pi_hello *b)
{
    p2pi_hello own = *a, other = *b;

    ck_ok(p2pi_hello_close(&own, NULL, 0));
    ck_ok(p2pi_hello_close(&other, NULL, 0));
    return compare_bytes(&own, NULL, &other);
}

/* Hellos that differ in the names of the columns only. */
static p2p_status
compare_columns(const char *const *ours, size_t count, const char *const *theirs, size_t their_count)
{
    p2pi_hello a, b;

    fill(&a, "sign", "30");
    fill(&b, "sign", "30");
    ck_ok(p2pi_hello_close(&a, ours, count));
    ck_ok(p2pi_hello_close(&b, theirs, their_count));
    return compare_bytes(&a, ours, &b);
}

START_TEST(equal_is_accepted)
{
    p2pi_hello a, b;

    fill(&a, "qinf:bits=2", "30");
    fill(&b, "qinf:bits=2", "30");
    ck_ok(compare(&a, &b));
    ck_assert(p2pi_hello_fingerprint(&a) == p2pi_hello_fingerprint(&b));
}
END_TEST

START_TEST(the_first_difference_is_named)
{
    p2pi_hello a, b;

    fill(&a, "qinf:bits=2", "30");
    fill(&b, "qinf:bits=4", "31");
    ck_fails(compare(&a, &b), P2P_EREFUSED,
             "compressor differs: node 2 has \"qinf:bits=2\", node 5 has \"qinf:bits=4\"");
    ck_assert(p2pi_hello_fingerprint(&a) != p2pi_hello_fingerprint(&b));
}
END_TEST

/*
 * Only the first field has the same format in all releases. The rest of this hello is malformed: its first byte
 * announces 200 fields, but only three stray bytes follow the release.
 */
START_TEST(another_release_is_named_whatever_follows)
{
    p2pi_hello ours = { .len = 0 }, theirs = { .len = 0 };

    ck_ok(p2pi_hello_open(&ours));
    ck_ok(p2pi_hello_close(&ours, NULL, 0));
    ck_ok(p2pi_hello_add(&theirs, "release", "99.1"));
    theirs.bytes[0] = 200;
    theirs.len += 3;
    ck_fails(compare_bytes(&ours, no_names, &theirs), P2P_EREFUSED, "node 5 has \"99.1\"; install the same minor");
}
END_TEST

START_TEST(other_data_come_with_advice)
{
    p2pi_hello a = { .len = 0 }, b = { .len = 0 };

    ck_ok(p2pi_hello_add(&a, "data", "digest 1"));
    ck_ok(p2pi_hello_add(&b, "data", "digest 2"));
    ck_fails(compare(&a, &b), P2P_EREFUSED,
             "node 5 has \"digest 2\"; all nodes need copies of one file: if each node has its own data, use "
             "shard=own");
}
END_TEST

/* The field is the last one (0), or is followed by one that both nodes have (1). */
START_TEST(a_field_that_only_one_node_has_is_named)
{
    p2pi_hello a, b;

    fill(&a, "sign", "30");
    fill(&b, "sign", "30");
    ck_ok(p2pi_hello_add(&b, "momentum", "1"));
    if (_i == 1) {
        ck_ok(p2pi_hello_add(&a, "seed", "7"));
        ck_ok(p2pi_hello_add(&b, "seed", "7"));
    }
    ck_fails(compare(&a, &b), P2P_EREFUSED, "momentum differs: node 5 has \"1\", but node 2 does not set it");
    ck_fails(compare(&b, &a), P2P_EREFUSED, "momentum differs: node 2 has \"1\", but node 5 does not set it");
}
END_TEST

/*
 * The first column is the label. Only hashes are sent, so node 2 can name a column of node 5 only if it has it too.
 */
START_TEST(the_first_other_column_is_named)
{
    static const char *const ours[] = { "price", "rooms", "area", "age" };
    static const struct {
        const char *names[4], *message;
    } others[] = {
        { { "price", "area", "rooms", "age" },
          "column of feature 1 differs: node 2 has \"rooms\", node 5 has \"area\"; all nodes need the same columns" },
        { { "price", "rooms", "area", "year" },
          "column of feature 3 differs: node 2 has \"age\", node 5 has another;" },
        { { "age", "price", "rooms", "area" }, "label column differs: node 2 has \"price\", node 5 has \"age\"" },
    };

    ck_fails(compare_columns(ours, 4, others[_i].names, 4), P2P_EREFUSED, others[_i].message);
}
END_TEST

/* A file may have no column names or, with shard=own:features=N, fewer columns. Only the common ones are compared. */
START_TEST(columns_may_be_unknown)
{
    static const char *const names[] = { "price", "rooms", "area" };

    ck_ok(compare_columns(names, 3, names, 3));
    ck_ok(compare_columns(names, 3, NULL, 0));
    ck_ok(compare_columns(NULL, 0, names, 3));
    ck_ok(compare_columns(names, 3, names, 2));
    ck_ok(compare_columns(names, 2, names, 3));
}
END_TEST

/* A hello has at most 1000 column hashes, and the last one covers all columns from index 999 on. */
START_TEST(many_columns_share_the_last_hash)
{
    enum { COLUMNS = 20000 };
    static char texts[COLUMNS][8];
    static const char *ours[COLUMNS], *theirs[COLUMNS];

    for (size_t i = 0; i < COLUMNS; i++) {
        snprintf(texts[i], sizeof texts[i], "c%zu", i);
        ours[i] = theirs[i] = texts[i];
    }
    ck_ok(compare_columns(ours, COLUMNS, theirs, COLUMNS));
    theirs[COLUMNS - 1] = "x";
    ck_fails(compare_columns(ours, COLUMNS, theirs, COLUMNS), P2P_EREFUSED,
             "in feature 999 (\"c999\") or a later one");
    theirs[998] = "x";
    ck_fails(compare_columns(ours, COLUMNS, theirs, COLUMNS), P2P_EREFUSED,
             "feature 998 differs: node 2 has \"c998\"");
}
END_TEST

/* The fields are followed by a little-endian column count of 2 bytes, and a hash of 4 bytes per column. */
START_TEST(too_many_columns_are_refused)
{
    p2pi_hello a, b;
    size_t fields;

    fill(&a, "sign", "30");
    fields = a.len;
    b = a;
    ck_ok(p2pi_hello_close(&a, NULL, 0));
    b.len = fields + 2 + 4 * (P2PI_COLUMNS_MAX + 1);
    b.bytes[fields] = (P2PI_COLUMNS_MAX + 1) & 0xff;
    b.bytes[fields + 1] = (P2PI_COLUMNS_MAX + 1) >> 8;
    ck_fails(compare_bytes(&a, NULL, &b), P2P_EPROTO, "its length");
}
END_TEST

START_TEST(every_cut_is_refused)
{
    p2pi_hello a, b;

    fill(&a, "sign", "30");
    ck_ok(p2pi_hello_close(&a, no_names, 2));
    b = a;
    for (b.len = 0; b.len < a.len; b.len++)
        ck_fails(compare_bytes(&a, no_names, &b), P2P_EPROTO, "hello");
    b.len = a.len + 1;
    ck_fails(compare_bytes(&a, no_names, &b), P2P_EPROTO, "its length");
}
END_TEST

/* Changing any byte must make the hello either malformed or different from the original. */
START_TEST(every_changed_byte_is_noticed)
{
    static const uint8_t flips[] = { 1, 0x80, 0xff };
    p2pi_hello a, b;

    fill(&a, "sign", "30");
    ck_ok(p2pi_hello_close(&a, no_names, 2));
    for (size_t i = 0; i < a.len; i++) {
        b = a;
        b.bytes[i] ^= flips[_i];
        ck_assert(compare_bytes(&a, no_names, &b) != P2P_OK);
    }
}
END_TEST

/* The escape sequence would clear the terminal if an error message quoted it. */
START_TEST(unprintable_values_are_refused)
{
    p2pi_hello a, b;

    fill(&a, "sign", "30");
    fill(&b, "sign\x1b[2J", "30");
    ck_fails(compare(&a, &b), P2P_EPROTO, "field 1 does not decode");
}
END_TEST

START_TEST(long_values_are_refused)
{
    char text[P2PI_FIELD_VALUE_MAX + 2];
    p2pi_hello a = { .len = 0 };

    memset(text, 'x', sizeof text);
    text[sizeof text - 1] = '\0';
    ck_fails(p2pi_hello_add(&a, "data", "%s", text), P2P_ENOSPC, "field \"data\"");
    ck_ok(p2pi_hello_add(&a, "data", "%s", text + 1));
}
END_TEST

/*
 * Nodes compare a hash of 64 normal random numbers to detect maths libraries that round differently. It consists of
 * the first eight bytes of their BLAKE2b-128 hash, read as a little-endian integer.
 */
START_TEST(draws_are_hashed)
{
    p2p_random r = p2p_random_open(0, 0, 0, P2P_STREAM_INIT);
    double draws[64];
    uint8_t hash[16];
    char text[17], expected[17];
    uint64_t value = 0;

    p2p_random_normal(&r, 64, draws);
    crypto_generichash(hash, sizeof hash, (const uint8_t *)draws, sizeof draws, NULL, 0);
    for (int i = 7; i >= 0; i--)
        value = value << 8 | hash[i];
    snprintf(expected, sizeof expected, "%016llx", (unsigned long long)value);
    p2pi_draws_text(text);
    ck_assert_str_eq(text, expected);
}
END_TEST

Suite *
hello_suite(void)
{
    Suite *suite = suite_create("hello");
    TCase *tc = tcase_create("fields");

    tcase_add_test(tc, equal_is_accepted);
    tcase_add_test(tc, the_first_difference_is_named);
    tcase_add_test(tc, another_release_is_named_whatever_follows);
    tcase_add_test(tc, other_data_come_with_advice);
    tcase_add_loop_test(tc, a_field_that_only_one_node_has_is_named, 0, 2);
    tcase_add_loop_test(tc, the_first_other_column_is_named, 0, 3);
    tcase_add_test(tc, columns_may_be_unknown);
    tcase_add_test(tc, many_columns_share_the_last_hash);
    tcase_add_test(tc, too_many_columns_are_refused);
    tcase_add_test(tc, every_cut_is_refused);
    tcase_add_loop_test(tc, every_changed_byte_is_noticed, 0, 3);
    tcase_add_test(tc, unprintable_values_are_refused);
    tcase_add_test(tc, long_values_are_refused);
    tcase_add_test(tc, draws_are_hashed);
    suite_add_tcase(suite, tc);
    return suite;
}
