/* The SIGHUP handler can interrupt any code of a node, so it must preserve errno. */
#include "operate/log_file.h"
#include "runner.h"

#include <errno.h>
#include <signal.h>

START_TEST(the_handler_keeps_errno)
{
    errno = EAGAIN;
    log_file_reopen(SIGHUP);
    const int after = errno;

    ck_assert_int_eq(after, EAGAIN);
}
END_TEST

Suite *
log_file_suite(void)
{
    Suite *s = suite_create("log_file");
    TCase *t = tcase_create("signals");

    tcase_add_test(t, the_handler_keeps_errno);
    suite_add_tcase(s, t);
    return s;
}
