/* Output folders, and the history that grows in them. */
#include "common/output_file.h"
#include "run/history_file.h"
#include "runner.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static char folder[64];

static void
make_folder(void)
{
    strcpy(folder, "/tmp/p2popt-check-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(folder));
    ck_assert_int_eq(chdir(folder), 0);
}

static void
remove_folder(void)
{
    unlink("out/result");
    rmdir("out");
    ck_assert_int_eq(chdir("/"), 0);
    ck_assert_int_eq(rmdir(folder), 0); /* fails if a temporary .part file was left */
}

START_TEST(a_file_appears_when_it_is_committed)
{
    p2p_save save = { 0 };
    history_file f;

    ck_ok(output_folder("out"));
    ck_ok(output_folder("out"));
    ck_ok(history_file_open(&f, "out", "result"));
    fputs("whole", f.stream);
    ck_assert_int_ne(access("out/result", F_OK), 0);
    ck_ok(history_file_close(&f));
    ck_ok(p2p_save_finish(&save, history_file_save(&f, &save, f.path)));
    ck_assert_int_eq(access("out/result", F_OK), 0);
    history_file_discard(&f);
    ck_assert_int_eq(access("out/result", F_OK), 0);
}
END_TEST

START_TEST(an_abandoned_file_leaves_nothing)
{
    history_file f;

    ck_ok(output_folder("out"));
    ck_ok(history_file_open(&f, "out", "result"));
    history_file_discard(&f);
    history_file_discard(&f);
    ck_assert_int_eq(rmdir("out"), 0);
}
END_TEST

START_TEST(a_full_disk_is_told)
{
    history_file f;
    FILE *full = fopen("/dev/full", "w");

    if (full == NULL)
        return; /* a machine without it */
    ck_ok(output_folder("out"));
    ck_ok(history_file_open(&f, "out", "result"));
    fclose(f.stream);
    f.stream = full;
    fputs("does not fit", f.stream);
    ck_fails(history_file_close(&f), P2P_EIO, "out/result: No space left on device");
    ck_assert_int_ne(access("out/result", F_OK), 0);
}
END_TEST

/* When the file is closed, errno no longer holds the error of the failed write. */
START_TEST(a_disk_that_was_full_before_is_told)
{
    history_file f;
    FILE *full = fopen("/dev/full", "w");

    if (full == NULL)
        return;
    ck_ok(history_file_open(&f, ".", "result"));
    fclose(f.stream);
    f.stream = full;
    fputs("lost\n", f.stream);
    ck_assert_int_ne(fflush(f.stream), 0);
    errno = EISDIR;
    ck_fails(history_file_close(&f), P2P_EIO, "result: the file is incomplete: is the disk full?");
}
END_TEST

START_TEST(parents_are_made_too)
{
    ck_ok(output_folder("a/b//c/"));
    ck_assert_int_eq(rmdir("a/b/c"), 0);
    ck_assert_int_eq(rmdir("a/b"), 0);
    ck_assert_int_eq(rmdir("a"), 0);
}
END_TEST

START_TEST(what_cannot_be_made_is_named)
{
    history_file f;

    ck_fails(output_folder("/dev/null/out"), P2P_EIO, "/dev/null/out: Not a directory");
    ck_fails(history_file_open(&f, "absent", "result"), P2P_EIO, "absent/result.part: No such file");
    ck_fails(output_folder("/dev/null"), P2P_EIO, "/dev/null: not a folder");
}
END_TEST

/* Root can write to any folder, so a test that runs as root switches to the user `nobody`. */
START_TEST(a_read_only_folder_is_named)
{
    const uid_t nobody = 65534, before = geteuid();

    ck_assert_int_eq(mkdir("out", 0555), 0);
    ck_assert_int_eq(chmod(".", 0755), 0);
    if (before == 0)
        ck_assert_int_eq(seteuid(nobody), 0);
    ck_fails(output_folder("out"), P2P_EIO, "out: cannot create files there: Permission denied");
    ck_assert_int_eq(seteuid(before), 0);
}
END_TEST

Suite *
output_file_suite(void)
{
    Suite *s = suite_create("output_file");
    TCase *t = tcase_create("files");

    tcase_add_checked_fixture(t, make_folder, remove_folder);
    tcase_add_test(t, a_file_appears_when_it_is_committed);
    tcase_add_test(t, an_abandoned_file_leaves_nothing);
    tcase_add_test(t, a_full_disk_is_told);
    tcase_add_test(t, a_disk_that_was_full_before_is_told);
    tcase_add_test(t, parents_are_made_too);
    tcase_add_test(t, what_cannot_be_made_is_named);
    tcase_add_test(t, a_read_only_folder_is_named);
    suite_add_tcase(s, t);
    return s;
}
