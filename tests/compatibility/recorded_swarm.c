/*
 * For compatibility.sh: `recorded_swarm begin|resume CONFIGURATION ROUNDS FOLDER` simulates a swarm that has its
 * checkpoints in FOLDER. The lines of the output begin with these words:
 *
 *     handshake   the swarm code, and each field of the first hello
 *     report      the round of each report of node 0
 *     iterate     round, index and value of each entry of node 0's iterates before the end
 *     solution    rank, index and value of each entry of the last iterates
 */
#include "core/wire/hello.h"

#include <p2popt/internal/all.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The linker passes the calls of the library to these functions. */
typeof(p2p_random_normal) __real_p2p_random_normal, __wrap_p2p_random_normal;
typeof(p2pi_hello_compare) __real_p2pi_hello_compare, __wrap_p2pi_hello_compare;

/* Handshakes and checkpoints have a hash of normal draws. Without their last digits, the hash fits every libm. */
void
__wrap_p2p_random_normal(p2p_random *random, size_t count, double *out)
{
    __real_p2p_random_normal(random, count, out);
    for (size_t i = 0; i < count; i++)
        out[i] = (float)out[i];
}

/* This function repeats the layout of wire/hello.h, so that a change of the layout changes the output. */
static void
print_hello(const uint8_t *at, const uint8_t *end)
{
    for (int fields = *at++; fields > 0; fields--) {
        const int key = at[0], value = at[key + 1] | at[key + 2] << 8;

        printf("handshake %.*s: %.*s\n", key, (const char *)at + 1, value, (const char *)at + key + 3);
        at += key + 3 + value;
    }
    fputs("handshake columns: ", stdout);
    while (at < end)
        printf("%02x", *at++);
    putchar('\n');
}

p2p_status
__wrap_p2pi_hello_compare(const uint8_t *ours, size_t ours_len, const char *const *names, const char *us,
                          const uint8_t *theirs, size_t theirs_len, const char *them)
{
    static int hellos;

    if (hellos++ == 0)
        print_hello(theirs, theirs + theirs_len);
    return __real_p2pi_hello_compare(ours, ours_len, names, us, theirs, theirs_len, them);
}

static void
print_report(void *user, const p2p_report *report)
{
    (void)user;
    if (report->rank == 0)
        printf("report %u\n", (unsigned)report->round);
    for (size_t i = 0; report->rank == 0 && report->end == P2P_END_NONE && i < report->x.dim; i++)
        printf("iterate %u %zu %.17g\n", (unsigned)report->round, i, p2p_vec_get(report->x, i));
    for (size_t i = 0; report->end != P2P_END_NONE && i < report->x.dim; i++)
        printf("solution %zu %zu %.17g\n", (size_t)report->rank, i, p2p_vec_get(report->x, i));
}

static p2p_status
run(int resume, const char *swarm_file, const char *rounds, const char *folder)
{
    p2p_node_config config = { .size = sizeof config,
                               .report_every = 1,
                               .checkpoint = folder,
                               .checkpoint_every = UINT32_MAX,
                               .resume = resume,
                               .on_report = print_report };
    p2p_status st = p2p_swarm_read(&config.swarm, swarm_file);

    if (st != P2P_OK)
        return st;
    printf("handshake swarm code: %s\n", p2p_swarm_code(config.swarm).s);
    if ((st = p2p_swarm_set(config.swarm, "rounds", rounds)) == P2P_OK &&
        (st = p2p_swarm_set(config.swarm, "tolerance", "0")) == P2P_OK)
        st = p2p_swarm_run(&config, "sim", NULL, NULL);
    p2p_swarm_destroy(&config.swarm);
    return st;
}

int
main(int argc, char **argv)
{
    if (argc != 5) {
        fputs("usage: recorded_swarm begin|resume CONFIGURATION ROUNDS FOLDER\n", stderr);
        return 2;
    }
    if (run(strcmp(argv[1], "resume") == 0 ? P2P_RESUME : 0, argv[2], argv[3], argv[4]) == P2P_OK)
        return EXIT_SUCCESS;
    fprintf(stderr, "recorded_swarm: %s\n", p2p_last_error());
    return EXIT_FAILURE;
}
