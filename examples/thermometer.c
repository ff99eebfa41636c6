/*
 * A sensor in continuous mode, which keeps printing the current average temperature of all sensors.
 *
 *     p2popt init --nodes 3 --rounds never --output swarm
 *     thermometer swarm/swarm.yaml 0 swarm/node-0.cert_secret /sys/class/thermal/thermal_zone0/temp
 *
 * SIGTERM stops one sensor while the others continue. A restarted sensor resumes from its neighbours' value.
 */
#include <p2popt.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static volatile sig_atomic_t leaving;
static double average, gradient;

static void
on_signal(int number)
{
    leaving = number;
}

/* Reads the temperature, keeping the previous value if the file cannot be read. */
static void
measure(const char *path, double *value)
{
    FILE *file = fopen(path, "r");
    double number;

    if (file == NULL)
        return;
    if (fscanf(file, "%lf", &number) == 1)
        *value = number;
    fclose(file);
}

/* Each sensor minimises (average - measured)^2 / 2. The background thread replies to neighbours during the sleep. */
static p2p_status
follow_average(p2p_node *node, const char *path)
{
    p2p_event event = { .size = sizeof event };
    p2p_status st = P2P_OK;
    double measured = 0;

    while (!leaving && event.kind != P2P_EVENT_END) {
        st = p2p_node_next(node, 0.5, &event);
        if (st != P2P_OK && st != P2P_ETIMEDOUT)
            break;
        if (event.kind == P2P_EVENT_GRADIENT) {
            printf("%.2f\n", average);
            fflush(stdout);
            usleep(10000);
            measure(path, &measured);
            gradient = average - measured;
        }
    }
    return leaving ? P2P_OK : st;
}

int
main(int argc, char **argv)
{
    const p2p_own_loop own = { .size = sizeof own,
                               .x = { &average, 1, P2P_F64 },
                               .g = { &gradient, 1, P2P_F64 },
                               .smoothness = 1,
                               .convexity = 1 };
    p2p_identity identity;
    p2p_node_config config = { .size = sizeof config, .identity = &identity, .own = &own, .background = 1 };
    p2p_node *node = NULL;
    p2p_status st;

    if (argc != 5) {
        fprintf(stderr, "usage: thermometer SWARM-FILE RANK KEY-FILE TEMPERATURE-FILE\n");
        return EXIT_FAILURE;
    }
    signal(SIGTERM, on_signal);
    config.rank = strtoul(argv[2], NULL, 10);
    if ((st = p2p_swarm_read(&config.swarm, argv[1])) == P2P_OK &&
        (st = p2p_identity_read(&identity, argv[3])) == P2P_OK)
        st = p2p_node_new(&node, &config);
    p2p_identity_clear(&identity);
    if (st != P2P_OK || (st = follow_average(node, argv[4])) != P2P_OK)
        fprintf(stderr, "thermometer: %s\n", p2p_last_error());
    p2p_node_destroy(&node); /* a restarted process rejoins the run */
    p2p_swarm_destroy(&config.swarm);
    return st == P2P_OK ? EXIT_SUCCESS : EXIT_FAILURE;
}
