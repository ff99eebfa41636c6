/*
 * A node driven by a poll loop. Each node reads numbers from stdin, and the swarm tracks the mean of the latest ones.
 * After "p2popt init --nodes 3 --rounds unlimited --output swarm",
 * run "listen swarm/swarm.yaml swarm/node-0.cert_secret".
 */
#include <err.h>
#include <p2popt.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static double x, g, input;

/* Assumes that each read returns one whole line, as on a terminal. Returns 0 at end of input. */
static int
read_input(void)
{
    char line[64] = "";

    if (read(STDIN_FILENO, line, sizeof line - 1) <= 0)
        return 0;
    input = strtod(line, NULL);
    return 1;
}

static void
run(p2p_node *node, p2p_event *event)
{
    struct pollfd fds[] = { { STDIN_FILENO, POLLIN, 0 }, { p2p_node_fd(node), POLLIN, 0 } };

    while (p2p_node_step(node, event) == P2P_OK && event->kind != P2P_EVENT_END) {
        if (event->kind == P2P_EVENT_GRADIENT) {
            g = x - input;
            p2p_node_submit_layer(node, P2P_ALL_LAYERS);
        }
        if (event->kind == P2P_EVENT_ROUND)
            dprintf(STDOUT_FILENO, "%.3f\n", p2p_vec_get(event->x, 0));
        poll(fds, 2, event->kind == P2P_EVENT_WAIT ? event->wait : 0);
        if (fds[0].revents != 0 && !read_input()) {
            p2p_node_leave(node, P2P_LEAVE_TO_REJOIN);
            fds[0].fd = -1;
        }
    }
}

int
main(int argc, char **argv)
{
    const p2p_loop_config own = {
        .size = sizeof own, .x = { &x, 1, P2P_F64 }, .g = { &g, 1, P2P_F64 }, .smoothness = 1, .strong_convexity = 1
    };
    p2p_identity key;
    p2p_node_config config = { .size = sizeof config, .identity = &key, .loop = &own };
    p2p_event event = { .size = sizeof event };
    p2p_node *node;

    if (argc != 3)
        errx(2, "usage: listen SWARM-FILE KEY-FILE");
    if (p2p_swarm_read(&config.swarm, argv[1]) || p2p_identity_read(&key, argv[2]))
        errx(1, "%s", p2p_last_error());
    if (p2p_swarm_rank_of(config.swarm, key.public_key, &config.rank) || p2p_node_new(&node, &config))
        errx(1, "%s", p2p_last_error());
    p2p_identity_clear(&key);
    run(node, &event);
    if (event.end == P2P_END_FAILED)
        warnx("%s", event.message);
    p2p_node_destroy(&node);
    p2p_swarm_destroy(&config.swarm);
    return event.end == P2P_END_FAILED;
}
