/*
 * A sensor in continuous mode, which keeps printing the current average temperature of all sensors.
 *
 *     p2popt init --nodes 3 --rounds unlimited --output swarm
 *     thermometer swarm/swarm.yaml 0 swarm/node-0.cert_secret /sys/class/thermal/thermal_zone0/temp
 *
 * A sensor that has had no reading for two seconds drops out of the average, but still prints and relays it.
 * SIGTERM stops one sensor while the others continue. A restarted sensor resumes from its neighbours' value.
 */
#include <math.h>
#include <p2popt.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

enum { STALE_SECONDS = 2 };

static volatile sig_atomic_t leaving;
static double point, gradient; /* the node asks for the gradient at this point, which need not be the average */

static void
on_signal(int number)
{
    leaving = number;
}

/* Reads the temperature, and returns 0 if there is no recent one. A brief failure keeps the previous value. */
static int
measure(const char *path, double *value)
{
    static time_t read_at;
    FILE *file = fopen(path, "r");
    double number;

    if (file != NULL && fscanf(file, "%lf", &number) == 1 && isfinite(number)) {
        *value = number;
        read_at = time(NULL);
    }
    if (file != NULL)
        fclose(file);
    return time(NULL) - read_at <= STALE_SECONDS;
}

/*
 * Each sensor minimises (average - measured)^2 / 2, or the function 0 while it has no reading. The background thread
 * replies to neighbours during the sleep.
 */
static p2p_status
follow_average(p2p_node *node, const char *path)
{
    p2p_event event = { .size = sizeof event };
    p2p_status st = P2P_OK;
    double measured = 0, average;

    while (!leaving && event.kind != P2P_EVENT_END) {
        st = p2p_node_next(node, 0.5, &event);
        if (st != P2P_OK && st != P2P_EAGAIN)
            break;
        if (event.kind != P2P_EVENT_GRADIENT)
            continue;
        if (p2p_node_copy_iterate(node, (p2p_vec){ &average, 1, P2P_F64 }, NULL) == P2P_OK) {
            printf("%.2f\n", average);
            fflush(stdout);
        }
        usleep(10000);
        gradient = measure(path, &measured) ? point - measured : 0;
    }
    return leaving ? P2P_OK : st;
}

int
main(int argc, char **argv)
{
    /* No `convexity` is declared, because the function of a sensor without a reading is not strongly convex. */
    const p2p_loop_config own = {
        .size = sizeof own, .x = { &point, 1, P2P_F64 }, .g = { &gradient, 1, P2P_F64 }, .smoothness = 1
    };
    p2p_identity identity;
    p2p_node_config config = { .size = sizeof config, .identity = &identity, .loop = &own, .background = 1 };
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
