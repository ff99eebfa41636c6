/* Times, sizes and rates as text. */
#include "core/base/option_value.h"
#include "runner.h"

#include <math.h>
#include <p2popt/internal/listing.h>
#include <p2popt/internal/swarm_details.h>
#include <p2popt/internal/units.h>
#include <p2popt/swarm.h>
#include <string.h>

typedef struct {
    p2p_quantity kind;
    const char *text;
    double value;
} example;

static const example accepted[] = {
    { P2P_TIME, "10", 10 },
    { P2P_TIME, "10s", 10 },
    { P2P_TIME, "30ms", 0.03 },
    { P2P_TIME, "0.3ms", 0.0003 },
    { P2P_TIME, "50us", 5e-5 },
    { P2P_TIME, "50µs", 5e-5 },
    { P2P_TIME, "50μs", 5e-5 },
    { P2P_TIME, "7ns", 7e-9 },
    { P2P_TIME, "5min", 300 },
    { P2P_TIME, "1.1h", 3960 },
    { P2P_TIME, "1d", 86400 },
    { P2P_TIME, "1e-3 s", 0.001 },
    { P2P_TIME, "0", 0 },
    { P2P_SIZE, "100", 100 },
    { P2P_SIZE, "64kB", 64000 },
    { P2P_SIZE, "64KB", 64000 },
    { P2P_SIZE, "4MiB", 4194304 },
    { P2P_SIZE, "4.1MB", 4100000 },
    { P2P_SIZE, "1TiB", 0x1p40 },
    { P2P_SIZE, "8kbit", 1000 },
    { P2P_BITS, "12", 12 },
    { P2P_BITS, "1kB", 8000 },
    { P2P_BITS, "2Mbit", 2e6 },
    { P2P_RATE, "1e6", 1e6 },
    { P2P_RATE, "10Mbps", 1.25e6 },
    { P2P_RATE, "56kbps", 7000 },
    { P2P_RATE, "1mbit", 125000 },
    { P2P_RATE, "1Mbit", 125000 },
    { P2P_RATE, "1gbit/s", 1.25e8 },
    { P2P_RATE, "9600bit", 1200 },
    { P2P_RATE, "9600bps", 1200 },
    { P2P_RATE, "4MiB", 4194304 },
    { P2P_RATE, "1MB/s", 1e6 },
    { P2P_RATE, "8 Mbit/s", 1e6 },
    { P2P_TIME, "0.12345678901234566", 0.12345678901234566 },
};

START_TEST(texts_give_exact_values)
{
    double value = -1;

    ck_assert_int_eq(p2p_quantity_parse(accepted[_i].kind, "x", accepted[_i].text, &value), P2P_OK);
    ck_assert_msg(value == accepted[_i].value, "%s gives %.17g", accepted[_i].text, value);
}
END_TEST

static void
assert_refused(p2p_quantity kind, const char *text, const char *reason)
{
    double value = -1;

    ck_assert_msg(p2p_quantity_parse(kind, "--x", text, &value) == P2P_EPARSE, "%s is accepted", text);
    ck_assert(value == -1);
    ck_assert_msg(strstr(p2p_last_error(), reason) != NULL, "%s", p2p_last_error());
}

START_TEST(every_kind_refuses_malformed_numbers)
{
    static const char *const texts[] = { "",      " ",   "s",    "B",  "-1",   "-0",  "nan", "inf",
                                         "1e999", "1,5", "0x10", "1 ", "1  s", "1s ", "1m",  "1M" };

    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        assert_refused((p2p_quantity)_i, texts[i], "expected a ");
}
END_TEST

START_TEST(wrong_units_are_refused)
{
    static const char *const ambiguous[] = { "1Mb", "1mb", "1kb", "1b", "1mB", "1Mb/s", "1mbps", "1gbps", "1MBps" };

    for (size_t i = 0; i < sizeof ambiguous / sizeof *ambiguous; i++) {
        assert_refused(P2P_RATE, ambiguous[i], "Mbit for bits or MB for bytes");
        assert_refused(P2P_SIZE, ambiguous[i], "Mbit for bits or MB for bytes");
    }
    assert_refused(P2P_SIZE, "10ms", "--x 10ms: expected a size");
    assert_refused(P2P_SIZE, "1MB/s", "expected a size");
    assert_refused(P2P_SIZE, "1Mbps", "expected a size");
    assert_refused(P2P_RATE, "10ms", "expected a rate");
    assert_refused(P2P_TIME, "1MB", "expected a time");
    assert_refused(P2P_TIME, "1e308d", "expected a time");
    assert_refused(P2P_SIZE, "1e300PB", "expected a size");
}
END_TEST

static const example printed[] = {
    { P2P_TIME, "0 s", 0 },           { P2P_TIME, "50 us", 5e-5 },       { P2P_TIME, "999 ms", 0.9994 },
    { P2P_TIME, "1 s", 0.9996 },      { P2P_TIME, "90 s", 90 },          { P2P_TIME, "2.5 min", 150 },
    { P2P_TIME, "24 h", 86400 },      { P2P_TIME, "7 d", 604800 },       { P2P_TIME, "-30 ms", -0.03 },
    { P2P_TIME, "-", NAN },           { P2P_SIZE, "-", INFINITY },       { P2P_SIZE, "0 B", 0 },
    { P2P_SIZE, "4.19 MB", 0x1p22 },  { P2P_SIZE, "1 MB", 999999 },      { P2P_BITS, "812 bit", 812 },
    { P2P_BITS, "40.5 kbit", 40500 }, { P2P_RATE, "10 Mbit/s", 1.25e6 },
};

START_TEST(values_have_three_digits_and_a_fitting_unit)
{
    const p2p_quantity_text text = p2p_quantity_format(printed[_i].kind, printed[_i].value);

    ck_assert_str_eq(text.s, printed[_i].text);
}
END_TEST

/* Rounding to three significant digits changes a value by at most 0.5 %. */
START_TEST(the_parser_accepts_the_output)
{
    for (double value = 1e-15; value < 1e25; value *= 1.07) {
        const p2p_quantity_text text = p2p_quantity_format((p2p_quantity)_i, value);
        double read = -1;

        ck_assert_int_eq(p2p_quantity_parse((p2p_quantity)_i, "x", text.s, &read), P2P_OK);
        ck_assert_msg(fabs(read - value) <= 0.005 * value, "%g gives %s", value, text.s);
    }
}
END_TEST

/* ---- the options of the registry and the keys of a swarm */

/* Returns the canonical text of a value, or "" if the option refuses the value. */
static p2p_text
canonical(p2p_option option, const char *value)
{
    p2p_text stored, text = { "" };

    option.offset = 0;
    if (p2pi_option_set("family", "member", &option, p2pi_span_of(value), &stored) == P2P_OK)
        p2pi_option_format(&option, &stored, text.s, sizeof text.s);
    return text;
}

static void
assert_units(const p2p_option *option, const char *with_unit, const char *plain, const char *wrong_kind)
{
    p2p_option unbounded = *option;

    ck_assert_msg(canonical(*option, option->value).s[0] != '\0', "%s", p2p_last_error());
    unbounded.min = unbounded.max = NULL;
    ck_assert(strcmp(canonical(unbounded, with_unit).s, plain) == 0);
    ck_assert(strcmp(canonical(unbounded, plain).s, plain) == 0);
    ck_assert(canonical(unbounded, wrong_kind).s[0] == '\0');
    ck_assert_ptr_nonnull(strstr(p2p_last_error(), "such as"));
}

/*
 * Guesses from an option's key and help text whether it needs a unit. `cpu` does not, as it is a ratio of two times.
 */
static int
should_have_unit(const p2p_option *option)
{
    return strcmp(option->key, "cpu") != 0 &&
           (strstr(option->help, "seconds") || strstr(option->help, "bytes") || strstr(option->key, "timeout"));
}

static void
assert_options(const p2p_option *option)
{
    for (; option != NULL && option->key != NULL; option++)
        if (option->type == P2P_OPT_TIME)
            assert_units(option, "1.5min", "90", "1kB");
        else if (option->type == P2P_OPT_SIZE)
            assert_units(option, "4MiB", "4194304", "10ms");
        else if (option->type == P2P_OPT_RATE)
            assert_units(option, "1Mbps", "125000", "10ms");
        else if (option->type == P2P_OPT_INT || option->type == P2P_OPT_REAL)
            ck_assert_msg(!should_have_unit(option), "%s: expected the type of a time, size or rate", option->key);
}

START_TEST(all_options_accept_the_units_of_their_kind)
{
    const p2p_component_info *entry;

    assert_options(p2p_swarm_options());
    for (int family = 0; family < P2P_FAMILY_COUNT; family++)
        for (size_t i = 0; (entry = p2p_family_entry((p2p_family)family, i)) != NULL; i++)
            assert_options(entry->options);
}
END_TEST

/* The ")" in "1d)" excludes the bound itself. Sizes are rounded up to whole bytes, so 9 bits become 2. */
START_TEST(bounds_have_units)
{
    const p2p_option timeout = {
        .key = "timeout", .type = P2P_OPT_TIME, .value = "10s", .min = "10ms", .max = "1d)", .help = "", .offset = 0
    };
    const p2p_option size = {
        .key = "size", .type = P2P_OPT_SIZE, .value = "auto", .min = NULL, .max = NULL, .help = "", .offset = 0
    };

    ck_assert(strcmp(canonical(timeout, "0.01").s, "0.01") == 0);
    ck_assert(canonical(timeout, "9ms").s[0] == '\0');
    ck_assert(canonical(timeout, "24h").s[0] == '\0');
    ck_assert_ptr_nonnull(strstr(p2p_last_error(), "timeout=24h: expected a time from 10ms to 1d (1d excluded)"));
    ck_assert(strcmp(canonical(size, "auto").s, "auto") == 0);
    ck_assert(strcmp(canonical(size, "9bit").s, "2") == 0);
    ck_assert(canonical(size, "1e19").s[0] == '\0');
}
END_TEST

Suite *units_suite(void);

Suite *
units_suite(void)
{
    Suite *suite = suite_create("units");
    TCase *all = tcase_create("units"), *comma = tcase_create("locale");

    tcase_add_loop_test(all, texts_give_exact_values, 0, sizeof accepted / sizeof *accepted);
    tcase_add_loop_test(all, every_kind_refuses_malformed_numbers, 0, P2P_RATE + 1);
    tcase_add_test(all, wrong_units_are_refused);
    tcase_add_loop_test(all, values_have_three_digits_and_a_fitting_unit, 0, sizeof printed / sizeof *printed);
    tcase_add_loop_test(all, the_parser_accepts_the_output, 0, P2P_RATE + 1);
    tcase_add_test(all, all_options_accept_the_units_of_their_kind);
    tcase_add_test(all, bounds_have_units);
    suite_add_tcase(suite, all);
    tcase_add_checked_fixture(comma, take_decimal_comma, leave_decimal_comma);
    tcase_add_loop_test(comma, texts_give_exact_values, 0, sizeof accepted / sizeof *accepted);
    tcase_add_loop_test(comma, values_have_three_digits_and_a_fitting_unit, 0, sizeof printed / sizeof *printed);
    suite_add_tcase(suite, comma);
    return suite;
}
