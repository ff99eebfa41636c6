/*
 * Usage: fault_at_call kill|full|once NUMBER COMMAND...
 *
 * Runs a command, and counts the system calls with which it changes files: a write to a file below the working folder,
 * an fsync, a rename, a link, and the creation or removal of a name. At the call with this number, "kill" kills it,
 * "full" fills the disk for good, and "once" fails only that call. The last line of standard error is "reached CALL"
 * if there was such a call. LD_PRELOAD would miss the writes of stdio, so this uses seccomp_unotify(2).
 */
#define _GNU_SOURCE
#include <errno.h>
#include <limits.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <spawn.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

enum { UNSUPPORTED = 77 };

typedef struct {
    const char *name;
    int number;
    bool needs_space;
} call;

static const call calls[] = {
    { "write", SYS_write, true },     { "fsync", SYS_fsync, true },   { "rename", SYS_renameat2, true },
    { "link", SYS_linkat, true },     { "mkdir", SYS_mkdirat, true }, { "unlink", SYS_unlinkat, false },
#ifdef SYS_renameat
    { "rename", SYS_renameat, true },
#endif
#ifdef SYS_rename
    { "rename", SYS_rename, true },   { "mkdir", SYS_mkdir, true },   { "unlink", SYS_unlink, false },
    { "rmdir", SYS_rmdir, false },
#endif
};
enum { CALLS = sizeof calls / sizeof *calls };

static sem_t is_listening;
static int listener;
static const char *_Atomic reached;

/* The filter applies only to this thread and its children. The other thread shares the descriptor of its listener. */
static void *
run_command(void *words)
{
    struct sock_filter code[CALLS + 3] = { BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)) };
    const struct sock_fprog filter = { CALLS + 3, code };
    char **argv = words;
    pid_t child;
    int status;

    for (int i = 0; i < CALLS; i++)
        code[1 + i] = (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, calls[i].number, CALLS - i, 0);
    code[CALLS + 1] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW);
    code[CALLS + 2] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF);
    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    listener = (int)syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_NEW_LISTENER, &filter);
    if (listener < 0)
        _exit(UNSUPPORTED);
    sem_post(&is_listening);
    if (posix_spawnp(&child, argv[0], NULL, NULL, argv, environ) != 0 || waitpid(child, &status, 0) != child)
        _exit(UNSUPPORTED);
    if (reached != NULL)
        fprintf(stderr, "\nreached %s\n", reached);
    _exit(WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status));
}

/* A process that holds a key hides its descriptors from other users than root. Its writes to files then all count. */
static bool
writes_below_working_folder(const struct seccomp_notif *request)
{
    char link[64], target[PATH_MAX] = "", folder[PATH_MAX];

    snprintf(link, sizeof link, "/proc/%u/fd/%d", request->pid, (int)request->data.args[0]);
    if (readlink(link, target, sizeof target - 1) < 0)
        return (int)request->data.args[0] > STDERR_FILENO;
    return getcwd(folder, sizeof folder) != NULL && strncmp(target, folder, strlen(folder)) == 0;
}

static void
serve(const char *fault, long number)
{
    for (long count = 0;;) {
        struct seccomp_notif request = { 0 };
        const call *made = calls;

        if (ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &request) != 0)
            continue;
        while (made->number != request.data.nr)
            made++;
        const bool can_fail = made->needs_space || strcmp(fault, "kill") == 0;
        const bool counts = can_fail && (made->number != SYS_write || writes_below_working_folder(&request));
        const bool is_chosen = counts && ++count == number;
        const bool is_full = counts && count > number && strcmp(fault, "full") == 0;
        struct seccomp_notif_resp reply = { .id = request.id, .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE };

        if (is_chosen)
            reached = made->name;
        if (is_chosen && strcmp(fault, "kill") == 0) {
            kill((pid_t)request.pid, SIGKILL);
            continue;
        }
        if (is_chosen || is_full)
            reply = (struct seccomp_notif_resp){ .id = request.id, .error = -ENOSPC };
        ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &reply);
    }
}

int
main(int argc, char **argv)
{
    pthread_t thread;

    if (argc < 4 || sem_init(&is_listening, 0, 0) != 0 || pthread_create(&thread, NULL, run_command, argv + 3) != 0)
        return UNSUPPORTED;
    sem_wait(&is_listening);
    serve(argv[1], strtol(argv[2], NULL, 10));
}
