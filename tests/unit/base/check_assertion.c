/* A false assertion ends a test program. tests/packaging/symbols.sh shows that the installed library cannot abort. */
#include "runner.h"

#include "core/base/assertion.h"
#include "core/compress/collective.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

/* Runs the function in a child process. Returns its wait status, and the text that it wrote to stderr. */
static int
status_of_child(void (*function)(void), char *text, size_t size)
{
    int ends[2], status;

    ck_assert_int_eq(pipe(ends), 0);
    const pid_t child = fork();

    ck_assert_int_ge(child, 0);
    if (child == 0) {
        setrlimit(RLIMIT_CORE, &(struct rlimit){ 0 });
        dup2(ends[1], STDERR_FILENO);
        function();
        _exit(0);
    }
    close(ends[1]);
    ck_assert_int_eq(waitpid(child, &status, 0), child);
    const ssize_t length = read(ends[0], text, size - 1);

    ck_assert_int_ge(length, 0);
    text[length] = '\0';
    close(ends[0]);
    return status;
}

enum { FALSE_LINE = __LINE__ + 5 };
static void
assert_true_then_false(void)
{
    P2PI_ASSERT(1 + 1 == 2);
    P2PI_ASSERT(2 + 2 == 5);
}

START_TEST(a_false_assertion_aborts_with_its_place_and_condition)
{
    char text[1000], expected[1000];
    const int status = status_of_child(assert_true_then_false, text, sizeof text);

    ck_assert(WIFSIGNALED(status));
    ck_assert_int_eq(WTERMSIG(status), SIGABRT);
    snprintf(expected, sizeof expected, "%s:%d: assertion failed: 2 + 2 == 5\n", __FILE__, FALSE_LINE);
    ck_assert_str_eq(text, expected);
}
END_TEST

/* Violates the precondition that a range of packed fields begins at a multiple of 8, by passing 3. */
static void
misuse_the_library(void)
{
    p2pi_stage_reduce(&(p2pi_stage){ .largest = 1 }, P2P_F64, 3, 0, NULL, NULL);
}

START_TEST(the_objects_of_the_library_have_their_assertions)
{
    char text[1000];
    const int status = status_of_child(misuse_the_library, text, sizeof text);

    ck_assert(WIFSIGNALED(status));
    ck_assert_int_eq(WTERMSIG(status), SIGABRT);
    ck_assert_ptr_nonnull(strstr(text, "compress/collective.c:"));
}
END_TEST

Suite *
assertion_suite(void)
{
    Suite *suite = suite_create("assertion");
    TCase *cases = tcase_create("assertion");

    tcase_add_test(cases, a_false_assertion_aborts_with_its_place_and_condition);
    tcase_add_test(cases, the_objects_of_the_library_have_their_assertions);
    suite_add_tcase(suite, cases);
    return suite;
}
