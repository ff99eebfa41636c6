/* The tool replaces the names of settings in the library's messages with its own command-line options. */
#include "runner.h"

#include "common/option_names.h"

static const char *const messages[][2] = {
    { "agree to this with `allow_disclosure`; see", "agree to this with --allow-disclosure; see" },
    { "`mixing` metropolis (`mixing` file keeps them)", "--mixing metropolis (--mixing file keeps them)" },
    { "too slow for `round-timeout`", "too slow for --round-timeout" },
    { "expected a join with the member `data`", "expected p2popt join TICKET FILE" },
    { "only `send` of a stage may call it", "only `send` of a stage may call it" },
    { "--resume, or limits", "--resume, or limits" },
};

START_TEST(a_setting_becomes_its_option)
{
    const option_text text = with_options(messages[_i][0]);

    ck_assert_str_eq(text.s, messages[_i][1]);
}
END_TEST

Suite *
option_names_suite(void)
{
    Suite *suite = suite_create("option_names");
    TCase *tc = tcase_create("messages");

    tcase_add_loop_test(tc, a_setting_becomes_its_option, 0, sizeof messages / sizeof *messages);
    suite_add_tcase(suite, tc);
    return suite;
}
