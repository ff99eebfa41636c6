/* Every unit program lists its suites and returns run_suites(...). */
#ifndef RUNNER_H
#define RUNNER_H

#include <check.h>
#include <p2popt/status.h>
#include <p2popt/vector.h>
#include <string.h>

/** Run count suites; TAP on stdout when CK_TAP is set. Returns the exit status of the program. */
int run_suites(int count, Suite **suites);

/** Fail with the library's message unless the call succeeds. */
#define ck_ok(call)                                                                                                  \
    do {                                                                                                             \
        p2p_status ck_st = (call);                                                                                   \
        ck_assert_msg(ck_st == P2P_OK, "%s: %s: %s", #call, p2p_status_text(ck_st), p2p_last_error());               \
    } while (0)

/** Fail unless the call returns the status and the message contains text. */
#define ck_fails(call, status, text)                                                                                 \
    do {                                                                                                             \
        p2p_status ck_st = (call);                                                                                   \
        ck_assert_msg(ck_st == (status), "%s: got %s, expected %s", #call, p2p_status_text(ck_st),                   \
                      p2p_status_text(status));                                                                      \
        ck_assert_msg(strstr(p2p_last_error(), (text)) != NULL, "%s: message \"%s\" lacks \"%s\"", #call,            \
                      p2p_last_error(), (text));                                                                     \
    } while (0)

/** As ck_assert_str_eq and _ne, which would keep a pointer into a struct that a call has returned. */
#define ck_text_eq(a, b) ck_assert_msg(strcmp(a, b) == 0, "%s: \"%s\", expected \"%s\"", #a, a, b)
#define ck_text_ne(a, b) ck_assert_msg(strcmp(a, b) != 0, "%s: expected another text than \"%s\"", #a, b)

/** ||x - y|| / max(||y||, 1e-300) of count doubles. */
double relative_error(size_t count, const double *x, const double *y);

/** Fixture that switches to a locale in which one half is written 0,5. */
void take_decimal_comma(void);
void leave_decimal_comma(void);

/** Fixture of tests that write files: a fresh working folder, removed with what is in it. */
void enter_folder(void);
void leave_folder(void);
/** Create or overwrite a file, and fail the test on any error. */
void write_file(const char *name, const void *bytes, size_t len);
void write_text(const char *name, const char *text);

#endif
