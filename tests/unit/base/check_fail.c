/* The message of a failure is a line that a terminal can show, whatever was quoted. */
#include "core/base/fail.h"
#include "runner.h"

#include <string.h>

/*
 * Control characters could manipulate a terminal, so each becomes "?". The inputs contain ESC (\033), DEL (\177) and
 * the control sequence introducer U+009B (\302\233). The degree sign (\302\260) has the same first byte, but stays.
 */
START_TEST(controls_are_not_quoted)
{
    ck_assert_int_eq(p2p_fail(P2P_EINVAL, "file:3: \"%s\": unknown", "\033[2Jé\n\177x"), P2P_EINVAL);
    ck_assert_str_eq(p2p_last_error(), "file:3: \"?[2Jé??x\": unknown");
    ck_assert_int_eq(p2pi_fail_context(P2P_EIO, "%s", "a\tb"), P2P_EIO);
    ck_assert_str_eq(p2p_last_error(), "a?b: file:3: \"?[2Jé??x\": unknown");
    p2p_fail(P2P_EINVAL, "%s", "\302\2332J \302\260C");
    ck_assert_str_eq(p2p_last_error(), "?2J °C");
}
END_TEST

START_TEST(a_lack_of_memory_names_the_size)
{
    ck_fails(p2pi_fail_memory("topology", 4096), P2P_ENOMEM, "topology: no memory for 4096 bytes");
}
END_TEST

/* The buffer has 1024 bytes, including the terminator. */
START_TEST(a_long_message_is_cut)
{
    char text[4000];

    memset(text, 'x', sizeof text - 1);
    text[sizeof text - 1] = '\0';
    p2p_fail(P2P_EINVAL, "%s", text);
    ck_assert_uint_eq(strlen(p2p_last_error()), 1023);
}
END_TEST

Suite *
fail_suite(void)
{
    Suite *suite = suite_create("fail");
    TCase *tc = tcase_create("message");

    tcase_add_test(tc, controls_are_not_quoted);
    tcase_add_test(tc, a_lack_of_memory_names_the_size);
    tcase_add_test(tc, a_long_message_is_cut);
    suite_add_tcase(suite, tc);
    return suite;
}
