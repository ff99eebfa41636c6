/* src/core/base/os. A build with --enable-portable runs the same tests with the replacements. */
#include "core/base/os/os_descriptor.h"
#include "core/base/os/os_file.h"
#include "core/base/os/os_quota.h"
#include "core/base/os/os_wait.h"
#include "runner.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum { LONG_WAIT = 30000 /* milliseconds */ };

static int
is_readable(int fd, int milliseconds)
{
    return poll(&(struct pollfd){ fd, POLLIN, 0 }, 1, milliseconds) == 1;
}

static int
closes_on_exec(int fd)
{
    return fcntl(fd, F_GETFD) == FD_CLOEXEC;
}

/* If the event is implemented as a pipe, 10000 calls are enough to fill it. Setting it must not block even then. */
START_TEST(one_clear_undoes_any_number_of_sets)
{
    p2pi_os_event event;

    ck_assert(p2pi_os_event_open(&event) == 0 && closes_on_exec(event.fd) && closes_on_exec(event.writer));
    p2pi_os_event_clear(&event);
    ck_assert(!is_readable(event.fd, 0));
    for (int i = 0; i < 10000; i++)
        p2pi_os_event_set(&event);
    ck_assert(is_readable(event.fd, 0));
    p2pi_os_event_clear(&event);
    ck_assert(!is_readable(event.fd, 0));
    p2pi_os_event_close(&event);
    ck_assert_int_eq(event.fd, -1);
}
END_TEST

START_TEST(a_watch_reports_each_descriptor_until_it_is_read)
{
    p2pi_os_event events[2];
    p2pi_os_watch *watch;

    ck_assert(p2pi_os_event_open(&events[0]) == 0 && p2pi_os_event_open(&events[1]) == 0);
    ck_assert_ptr_nonnull(watch = p2pi_os_watch_new((int[]){ events[0].fd, events[1].fd }, 2));
    for (int i = 0; i < 4; i++) {
        ck_assert(!is_readable(p2pi_os_watch_fd(watch), 5));
        p2pi_os_event_set(&events[i % 2]);
        ck_assert(is_readable(p2pi_os_watch_fd(watch), LONG_WAIT));
        p2pi_os_watch_renew(watch);
        ck_assert(is_readable(p2pi_os_watch_fd(watch), LONG_WAIT));
        p2pi_os_event_clear(&events[i % 2]);
        p2pi_os_watch_renew(watch);
    }
    p2pi_os_watch_destroy(&watch);
    p2pi_os_event_close(&events[0]);
    p2pi_os_event_close(&events[1]);
}
END_TEST

START_TEST(a_new_connection_on_the_same_descriptor_has_another_id)
{
    struct sockaddr_in at = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
    const int listener = p2pi_os_socket(AF_INET, SOCK_STREAM);
    int clients[2], accepted[2];
    uint64_t first;

    ck_assert(bind(listener, (struct sockaddr *)&at, sizeof at) == 0 && !p2pi_os_is_listening(listener));
    ck_assert(listen(listener, 2) == 0 && p2pi_os_is_listening(listener));
    getsockname(listener, (struct sockaddr *)&at, &(socklen_t){ sizeof at });
    for (int i = 0; i < 2; i++) {
        clients[i] = p2pi_os_socket(AF_INET, SOCK_STREAM);
        ck_assert(connect(clients[i], (struct sockaddr *)&at, sizeof at) == 0 && closes_on_exec(clients[i]));
        ck_assert(closes_on_exec(accepted[i] = p2pi_os_accept(listener)));
    }
    ck_assert((first = p2pi_os_connection_id(accepted[0])) != 0 && p2pi_os_connection_id(accepted[0]) == first);
    dup2(accepted[1], accepted[0]);
    ck_assert(p2pi_os_connection_id(accepted[0]) != first && p2pi_os_connection_id(accepted[0]) != 0);
    for (int i = 0; i < 2; i++)
        ck_assert(close(clients[i]) == 0 && close(accepted[i]) == 0);
    ck_assert(p2pi_os_connection_id(accepted[0]) == 0);
    close(listener);
}
END_TEST

START_TEST(each_reader_of_a_shared_file_begins_at_its_start)
{
    char path[4096], bytes[4];
    const int fd = p2pi_os_shared_file(path, sizeof path);

    ck_assert(closes_on_exec(fd) && write(fd, "abc", 3) == 3);
    for (int i = 0; i < 2; i++) {
        const int reader = open(path, O_RDONLY);

        ck_assert_int_eq(read(reader, bytes, sizeof bytes), 3);
        close(reader);
    }
    p2pi_os_shared_file_close(fd, path);
    ck_assert(access(path, F_OK) != 0);
}
END_TEST

/* A POSIX record lock would admit its own process, and would end with any descriptor of the file. */
START_TEST(a_lock_belongs_to_its_descriptor)
{
    char path[] = "/tmp/p2popt-lock-XXXXXX";
    const int first = mkstemp(path), second = open(path, O_RDWR);

    ck_assert(p2pi_os_try_lock(first));
    close(open(path, O_RDONLY));
    ck_assert(!p2pi_os_try_lock(second) && errno == EWOULDBLOCK);
    ck_assert(close(first) == 0 && p2pi_os_try_lock(second));
    ck_assert(close(second) == 0 && unlink(path) == 0);
}
END_TEST

/* A mock of the control groups. A row without a text is a folder. */
static const struct {
    const char *path, *text;
} groups[] = {
    { "free", NULL },
    { "free/cpu.max", "max 100000\n" },
    { "pod", NULL },
    { "pod/cpu.max", "250000 100000\n" },
    { "pod/small", NULL },
    { "pod/small/cpu.max", "5000 10000\n" },
    { "pod/large", NULL },
    { "pod/large/cpu.max", "800000 100000\n" },
    { "cpu", NULL },
    { "cpu/cpu.cfs_quota_us", "200000\n" },
    { "cpu/cpu.cfs_period_us", "100000\n" },
    { "cpu/free", NULL },
    { "cpu/free/cpu.cfs_quota_us", "-1\n" },
};

static const struct {
    const char *membership;
    size_t quota;
} quotas[] = {
    { "0::/free\n", SIZE_MAX },
    { "0::/pod/small\n", 1 },
    { "0::/pod/large\n", 3 },
    { "3:cpuset:/\n2:cpuacct:/\n", SIZE_MAX },
    { "4:memory:/pod/small\n3:cpu,cpuacct:/free\n0::/\n", 2 },
    { "1:cpu:/docker/invisible\n", 2 },
    { "nonsense\n", SIZE_MAX },
};

static const char *
inside(const char *folder, const char *name)
{
    static char path[128];

    snprintf(path, sizeof path, "%s/%s", folder, name);
    return path;
}

static bool
create(const char *path, const char *text)
{
    if (text == NULL)
        return mkdir(path, 0700) == 0;
    FILE *file = fopen(path, "w");

    return file != NULL && fputs(text, file) >= 0 && fclose(file) == 0;
}

START_TEST(the_smallest_quota_of_a_group_and_its_ancestors_counts)
{
    char folder[] = "/tmp/p2popt-quota-XXXXXX";
    size_t count = 0;

    ck_assert(mkdtemp(folder) != NULL && create(inside(folder, "own"), quotas[_i].membership));
    for (; count < sizeof groups / sizeof *groups; count++)
        ck_assert(create(inside(folder, groups[count].path), groups[count].text));
    const size_t quota = p2pi_os_quota(inside(folder, "own"), folder);

    while (count > 0)
        remove(inside(folder, groups[--count].path));
    ck_assert(remove(inside(folder, "own")) == 0 && rmdir(folder) == 0);
    ck_assert_uint_eq(quota, quotas[_i].quota);
}
END_TEST

Suite *
os_suite(void)
{
    Suite *suite = suite_create("os");
    TCase *tc = tcase_create("os");

    tcase_add_test(tc, one_clear_undoes_any_number_of_sets);
    tcase_add_test(tc, a_watch_reports_each_descriptor_until_it_is_read);
    tcase_add_test(tc, a_new_connection_on_the_same_descriptor_has_another_id);
    tcase_add_test(tc, each_reader_of_a_shared_file_begins_at_its_start);
    tcase_add_loop_test(tc, the_smallest_quota_of_a_group_and_its_ancestors_counts, 0,
                        sizeof quotas / sizeof *quotas);
    tcase_add_test(tc, a_lock_belongs_to_its_descriptor);
    suite_add_tcase(suite, tc);
    return suite;
}
