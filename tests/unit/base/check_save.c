/* Saves of one or several files. tests/fault/interrupted_saves.sh interrupts them at each system call. */
#include "core/base/file.h"
#include "runner.h"

#include <p2popt/internal/save.h>

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

static char folder[64];

static void
make_folder(void)
{
    strcpy(folder, "/tmp/p2popt-check-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(folder));
    ck_assert_int_eq(chdir(folder), 0);
    umask(022);
}

static void
remove_folder(void)
{
    unlink("result");
    unlink("second");
    ck_assert_int_eq(chdir("/"), 0);
    ck_assert_int_eq(rmdir(folder), 0); /* fails if a temporary file was left */
}

static p2p_status
add(p2p_save *save, const char *path, const char *text)
{
    return p2p_save_bytes(save, path, text, strlen(text));
}

static p2p_status
save_text(const char *path, const char *text)
{
    p2p_save save = { 0 };

    return p2p_save_finish(&save, add(&save, path, text));
}

static void
expect(const char *path, const char *text)
{
    uint8_t *bytes;
    size_t len;

    ck_ok(p2pi_file_read(path, 100, &bytes, &len));
    ck_assert_uint_eq(len, strlen(text));
    ck_assert_str_eq((char *)bytes, text);
    free(bytes);
}

static unsigned
mode_of(const char *path)
{
    struct stat about;

    ck_assert_int_eq(stat(path, &about), 0);
    return about.st_mode & 0777;
}

START_TEST(files_change_when_the_save_is_finished)
{
    p2p_save save = { 0 };
    uint8_t *bytes;
    size_t len;

    ck_ok(save_text("second", "old"));
    ck_ok(add(&save, "result", "all of it\n"));
    ck_ok(p2p_save_remove(&save, "second"));
    ck_assert_int_ne(access("result", F_OK), 0);
    expect("second", "old"); /* the reader leaves the save of a living process alone */
    ck_ok(p2p_save_finish(&save, P2P_OK));
    expect("result", "all of it\n");
    ck_assert_int_ne(access("second", F_OK), 0);
    ck_fails(p2pi_file_read("result", 9, &bytes, &len), P2P_EIO, "larger than the limit of 9 bytes");
}
END_TEST

static const struct {
    p2p_file_access access;
    unsigned first, chosen, second; /* the modes after the first save, after chmod, and after the second save */
} modes[] = {
    { P2P_FILE_PLAIN, 0644, 0600, 0600 },  { P2P_FILE_PLAIN, 0644, 0666, 0666 },
    { P2P_FILE_PLAIN, 0644, 0444, 0444 },  { P2P_FILE_PRIVATE, 0600, 0640, 0640 },
    { P2P_FILE_SECRET, 0600, 0644, 0600 }, { P2P_FILE_SECRET, 0600, 0400, 0400 },
};

START_TEST(a_replaced_file_keeps_its_mode_unless_that_reveals_a_secret)
{
    p2p_save save = { 0 };
    FILE *stream;

    ck_ok(p2p_save_finish(&save, p2p_save_open(&save, "result", modes[_i].access, &stream)));
    ck_assert_uint_eq(mode_of("result"), modes[_i].first);
    ck_assert_int_eq(chmod("result", modes[_i].chosen), 0);
    ck_ok(p2p_save_finish(&save, p2p_save_open(&save, "result", modes[_i].access, &stream)));
    ck_assert_uint_eq(mode_of("result"), modes[_i].second);
}
END_TEST

START_TEST(a_discarded_save_leaves_nothing)
{
    p2p_save save = { 0 };

    ck_ok(add(&save, "result", "half\n"));
    ck_assert_int_eq(p2p_save_finish(&save, P2P_EINVAL), P2P_EINVAL);
    ck_assert_int_ne(access("result", F_OK), 0);
}
END_TEST

/* In the second case, errno has changed between the failed write and the end of the save. */
START_TEST(a_full_disk_keeps_all_old_files)
{
    static const char *const reasons[] = { "second: cannot be written: No space left on device",
                                           "second: cannot be written: the file is incomplete: is the disk full?" };
    p2p_save save = { 0 };
    FILE *stream;

    ck_ok(save_text("result", "old\n"));
    ck_ok(add(&save, "result", "new\n"));
    ck_ok(p2p_save_open(&save, "second", P2P_FILE_PLAIN, &stream));
    ck_assert_ptr_nonnull(freopen("/dev/full", "w", stream));
    fputs("lost\n", stream);
    ck_assert(_i == 0 || fflush(stream) != 0);
    errno = EISDIR;
    ck_fails(p2p_save_finish(&save, P2P_OK), P2P_EIO, reasons[_i]);
    expect("result", "old\n");
}
END_TEST

START_TEST(the_next_save_removes_the_files_of_a_killed_one)
{
    const pid_t child = fork();
    int status;

    if (child == 0 && add(&(p2p_save){ 0 }, "second", "half") == P2P_OK)
        raise(SIGKILL);
    ck_assert(child > 0 && waitpid(child, &status, 0) == child && WIFSIGNALED(status));
    ck_ok(save_text("result", "whole"));
    ck_assert_int_ne(access("second", F_OK), 0);
}
END_TEST

/* Returns NULL after a failure. */
static void *
save_pairs(void *text)
{
    for (int i = 0; i < 50; i++) {
        p2p_save save = { 0 };
        const p2p_status st = add(&save, "result", text);

        if (p2p_save_finish(&save, st == P2P_OK ? add(&save, "second", text) : st) != P2P_OK) {
            fprintf(stderr, "%s\n", p2p_last_error());
            return NULL;
        }
    }
    return text;
}

START_TEST(concurrent_saves_do_not_mix)
{
    static char texts[][2] = { "a", "b", "c", "d" };
    pthread_t threads[4];
    uint8_t *winner;
    size_t len;

    for (size_t i = 0; i < 4; i++)
        ck_assert_int_eq(pthread_create(&threads[i], NULL, save_pairs, texts[i]), 0);
    for (size_t i = 0; i < 4; i++) {
        void *result;

        ck_assert(pthread_join(threads[i], &result) == 0 && result != NULL);
    }
    ck_ok(p2pi_file_read("result", 100, &winner, &len));
    expect("second", (char *)winner);
    free(winner);
}
END_TEST

START_TEST(a_copy_has_the_old_contents)
{
    p2p_save save = { 0 };

    ck_ok(save_text("result", "old"));
    for (int i = 0; i < 2; i++) /* the second copy is a link to the file that it replaces */
        ck_ok(p2p_save_finish(&save, p2p_save_copy(&save, "result", "second")));
    ck_ok(p2p_save_copy(&save, "result", "second"));
    ck_ok(p2p_save_copy(&save, "missing", "third"));
    ck_ok(p2p_save_finish(&save, add(&save, "result", "new")));
    expect("result", "new");
    expect("second", "old");
}
END_TEST

START_TEST(a_link_stays_a_link)
{
    struct stat info;

    ck_assert_int_eq(symlink("second", "result"), 0);
    ck_ok(save_text("second", ""));
    ck_ok(save_text("result", "behind it\n"));
    ck_assert_int_eq(lstat("result", &info), 0);
    ck_assert(S_ISLNK(info.st_mode));
    expect("second", "behind it\n");
}
END_TEST

START_TEST(the_standard_output_is_added_to)
{
    int kept = dup(STDOUT_FILENO), fd = open("result", O_CREAT | O_WRONLY, 0600);

    fflush(stdout);
    ck_assert_int_eq(dup2(fd, STDOUT_FILENO), STDOUT_FILENO);
    ck_assert_int_eq(write(STDOUT_FILENO, "before\n", 7), 7);
    ck_ok(save_text("/dev/stdout", "after\n"));
    ck_assert_int_eq(dup2(kept, STDOUT_FILENO), STDOUT_FILENO);
    close(kept);
    close(fd);
    expect("result", "before\nafter\n");
}
END_TEST

/* The test writes through a symbolic link, so that a mistaken rename would replace the link and not the device. */
START_TEST(a_device_is_written_and_stays)
{
    static const char *const devices[] = { "/dev/null", "/dev/full" };
    struct stat info;

    if (stat(devices[_i], &info) != 0 || !S_ISCHR(info.st_mode))
        return;
    ck_assert_int_eq(symlink(devices[_i], "result"), 0);
    if (_i == 0)
        ck_ok(save_text("result", "gone\n"));
    else
        ck_fails(save_text("result", "gone\n"), P2P_EIO, "No space left");
    ck_assert_int_eq(lstat("result", &info), 0);
    ck_assert(S_ISLNK(info.st_mode));
    ck_assert_int_eq(stat("result", &info), 0);
    ck_assert(S_ISCHR(info.st_mode));
}
END_TEST

START_TEST(an_obstacle_is_named)
{
    uint8_t *bytes;
    size_t len;

    ck_fails(save_text("none/result", ""), P2P_EIO, "none/result: cannot be written: No such file");
    ck_fails(save_text(folder, ""), P2P_EIO, "cannot be written: Is a directory");
    ck_fails(p2pi_file_read("none/result", 9, &bytes, &len), P2P_EIO, "none/result: cannot be read: No such file");
}
END_TEST

Suite *
save_suite(void)
{
    Suite *suite = suite_create("save");
    TCase *tc = tcase_create("replace");

    tcase_add_checked_fixture(tc, make_folder, remove_folder);
    tcase_add_test(tc, files_change_when_the_save_is_finished);
    tcase_add_loop_test(tc, a_replaced_file_keeps_its_mode_unless_that_reveals_a_secret, 0,
                        sizeof modes / sizeof *modes);
    tcase_add_test(tc, a_discarded_save_leaves_nothing);
    tcase_add_loop_test(tc, a_full_disk_keeps_all_old_files, 0, 2);
    tcase_add_test(tc, the_next_save_removes_the_files_of_a_killed_one);
    tcase_add_test(tc, concurrent_saves_do_not_mix);
    tcase_add_test(tc, a_copy_has_the_old_contents);
    tcase_add_test(tc, a_link_stays_a_link);
    tcase_add_test(tc, the_standard_output_is_added_to);
    tcase_add_loop_test(tc, a_device_is_written_and_stays, 0, 2);
    tcase_add_test(tc, an_obstacle_is_named);
    suite_add_tcase(suite, tc);
    return suite;
}
