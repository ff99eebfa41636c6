/* A child runs two nodes. The parent searches its memory and its registers for keys. */
#include "config.h"

#include "runner.h"
#include "transport/zmq/imports.h"
#include "transport/zmq/zmq_secret.h"
#include "transport/zmq/zmq_socket.h"
#include "wire/signed_digest.h"

#include <dirent.h>
#include <dlfcn.h>
#include <elf.h>
#include <p2popt.h>
#include <pthread.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>
#include <zmq.h>

enum { KEY = 32, HALF = KEY / 2, KEYS_MOST = 64 };

/* The keys of the child, in memory that it shares with the parent. */
static struct {
    size_t count;
    uint8_t key[KEYS_MOST][KEY];
} * known;

static p2pi_function agree;

/* ---- the child */

/* Single bytes leave no key in a register. */
static void
note(const volatile void *key)
{
    uint8_t *copy = known->key[__atomic_fetch_add(&known->count, 1, __ATOMIC_RELAXED) % KEYS_MOST];

    for (size_t i = 0; i < KEY; i++)
        copy[i] = ((const volatile uint8_t *)key)[i];
}

static int
note_ephemeral(uint8_t *shared, const uint8_t *public_key, const uint8_t *secret)
{
    const int result = ((__typeof__(&note_ephemeral))agree)(shared, public_key, secret);

    note(shared);
    note(secret);
    return result;
}

static void
note_identity(const p2p_identity *identity)
{
    uint8_t secret[P2PI_SIGNING_SECRET], public_key[P2PI_SIGNING_PUBLIC];

    note(identity->secret_key);
    note(zmq_z85_decode(secret, identity->secret_key));
    ck_ok(p2pi_signing_keys(identity, secret, public_key));
    note(secret);
    sodium_memzero(secret, sizeof secret);
}

static void
open_nodes(p2p_node *nodes[2])
{
    static const char *const keys[][2] = { { "topology", "path" },
                                           { "problem", "quadratic:dim=4" },
                                           { "method", "dgd:step=0.01" },
                                           { "rounds", "10" },
                                           { "digest-every", "2" } };
    p2p_node_config config = { .size = sizeof config };
    p2p_identity identity[2];

    ck_ok(p2p_swarm_new(&config.swarm));
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        ck_ok(p2p_swarm_set(config.swarm, keys[i][0], keys[i][1]));
    for (size_t i = 0; i < 2; i++) {
        ck_ok(p2p_identity_new(&identity[i]));
        note_identity(&identity[i]);
        ck_ok(p2p_swarm_add_identity(config.swarm, i == 0 ? "ipc://a" : "ipc://b", &identity[i]));
    }
    for (; config.rank < 2; config.rank++) {
        config.identity = &identity[config.rank];
        ck_ok(p2p_node_new(&nodes[config.rank], &config));
        p2p_identity_clear(&identity[config.rank]);
    }
}

static void *
run_node(void *node)
{
    ck_ok(p2p_node_run(node));
    return NULL;
}

/* A thread that still encrypts has a key in its registers, so the last messages get some time. */
static void
run_child(int destroys)
{
    p2p_node *nodes[2];
    pthread_t thread;

    prctl(PR_SET_PDEATHSIG, SIGKILL);
    ck_assert(p2pi_import_redirect(p2pi_zmq_library(), "crypto_box_beforenm", (p2pi_function)note_ephemeral, &agree));
    open_nodes(nodes);
    ck_assert_int_eq(pthread_create(&thread, NULL, run_node, nodes[1]), 0);
    run_node(nodes[0]);
    pthread_join(thread, NULL);
    for (size_t i = 0; destroys && i < 2; i++)
        p2p_node_destroy(&nodes[i]);
    for (;; usleep(100000))
        raise(SIGSTOP);
}

/* ---- the parent */

/* Half a key counts, because free overwrites the beginning of a block. */
static size_t
count_in(const void *bytes, size_t len)
{
    size_t found = 0;

    for (size_t i = 0; i < 2 * known->count; i++)
        found += memmem(bytes, len, known->key[i / 2] + i % 2 * HALF, HALF) != NULL;
    return found;
}

static size_t
count_in_range(pid_t child, uintptr_t begin, uintptr_t end)
{
    const struct iovec here = { malloc(end - begin), end - begin }, there = { (void *)begin, end - begin };
    size_t found;

    ck_assert_int_eq(process_vm_readv(child, &here, 1, &there, 1, 0), end - begin);
    found = count_in(here.iov_base, here.iov_len);
    free(here.iov_base);
    return found;
}

/* The kernel writes no mapping with the flag dd to a core dump. */
static size_t
count_in_memory(pid_t child, int hidden)
{
    unsigned long begin = 0, end = 0, first, written = 0;
    char line[512];
    size_t found = 0;
    FILE *maps;

    snprintf(line, sizeof line, "/proc/%d/smaps", child);
    ck_assert_ptr_nonnull(maps = fopen(line, "r"));
    while (fgets(line, sizeof line, maps) != NULL)
        if (sscanf(line, "%lx-%lx", &first, &end) == 2)
            begin = first;
        else if (sscanf(line, "Anonymous: %lu", &written) != 1 && written > 0 &&
                 strstr(line, "VmFlags: rd wr") != NULL && (strstr(line, " dd") != NULL) == hidden)
            found += count_in_range(child, begin, end);
    fclose(maps);
    return found;
}

static size_t
count_in_thread(pid_t thread)
{
    static uint8_t state[1 << 14];
    struct iovec registers = { state, sizeof state };

    ck_assert(ptrace(PTRACE_SEIZE, thread, NULL, NULL) == 0 && waitpid(thread, NULL, __WALL) == thread);
    ck_assert(ptrace(PTRACE_GETREGSET, thread, (long)NT_X86_XSTATE, &registers) == 0 ||
              ptrace(PTRACE_GETREGSET, thread, (long)NT_PRFPREG, &registers) == 0);
    ptrace(PTRACE_DETACH, thread, NULL, NULL);
    return count_in(state, registers.iov_len);
}

static size_t
count_in_dump(pid_t child)
{
    size_t found;
    char path[64];
    int status;
    DIR *threads;

    ck_assert(waitpid(child, &status, WUNTRACED) == child && WIFSTOPPED(status));
    ck_assert(known->count >= 2 * 3 + 4 * 2 && known->count <= KEYS_MOST);
    found = count_in_memory(child, 0);
    snprintf(path, sizeof path, "/proc/%d/task", child);
    ck_assert_ptr_nonnull(threads = opendir(path));
    for (const struct dirent *e; (e = readdir(threads)) != NULL;)
        found += atoi(e->d_name) > 0 ? count_in_thread(atoi(e->d_name)) : 0;
    closedir(threads);
    return found;
}

/* _i: the child has destroyed its nodes. Before that, the search must find keys in the hidden pages. */
START_TEST(keys_are_not_dumped_and_are_erased)
{
    size_t dumped;
    pid_t child;

    known = mmap(NULL, sizeof *known, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if ((child = fork()) == 0)
        run_child(_i);
    for (int tries = 0; (dumped = count_in_dump(child)) > 0 && tries < 3; tries++)
        kill(child, SIGCONT);
    ck_assert_uint_eq(dumped, 0);
    ck_assert_int_eq(count_in_memory(child, 1) == 0, _i);
    kill(child, SIGKILL);
    waitpid(child, NULL, 0);
}
END_TEST

/* One socket has a handle, and the other has its real key. _i: the server has the handle. */
START_TEST(sockets_of_the_program_keep_their_keys)
{
    void *context = zmq_ctx_new(), *s[] = { zmq_socket(context, ZMQ_PUSH), zmq_socket(context, ZMQ_PULL) };
    p2p_identity identity[2];
    p2pi_zmq_secret *secret;
    char byte;

    ck_ok(p2p_identity_new(&identity[0]));
    ck_ok(p2p_identity_new(&identity[1]));
    ck_ok(p2pi_zmq_secret_new(&secret, &identity[_i]));
    ck_assert(p2pi_zmq_secret_lend(secret, s[_i]));
    zmq_setsockopt(s[!_i], ZMQ_CURVE_PUBLICKEY, identity[!_i].public_key, 41);
    zmq_setsockopt(s[!_i], ZMQ_CURVE_SECRETKEY, identity[!_i].secret_key, 41);
    zmq_setsockopt(s[0], ZMQ_CURVE_SERVERKEY, identity[1].public_key, 41);
    zmq_setsockopt(s[1], ZMQ_CURVE_SERVER, &(int){ 1 }, sizeof(int));
    ck_assert(zmq_bind(s[1], "ipc://a") == 0 && zmq_connect(s[0], "ipc://a") == 0);
    ck_assert(zmq_send(s[0], "x", 1, 0) == 1 && zmq_recv(s[1], &byte, 1, 0) == 1 && byte == 'x');
    zmq_close(s[0]);
    zmq_close(s[1]);
    zmq_ctx_term(context);
    p2pi_zmq_secret_destroy(&secret);
}
END_TEST

static TCase *
add_case(Suite *suite, const char *name, const char *tags)
{
    TCase *tc = tcase_create(name);

    tcase_set_timeout(tc, 60);
    tcase_set_tags(tc, tags);
    tcase_add_checked_fixture(tc, enter_folder, leave_folder);
    suite_add_tcase(suite, tc);
    return tc;
}

/* The shadow memory of valgrind and of the sanitizers is too large for a search. */
Suite *
secrets_suite(void)
{
    Suite *suite = suite_create("secrets");

    tcase_add_loop_test(add_case(suite, "handles", NULL), sockets_of_the_program_keep_their_keys, 0, 2);
    if (getenv("UNDER_VALGRIND") == NULL && dlsym(RTLD_DEFAULT, "__asan_init") == NULL)
        tcase_add_loop_test(add_case(suite, "memory", "once"), keys_are_not_dumped_and_are_erased, 0, 2);
    return suite;
}
