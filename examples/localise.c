/*
 * Cooperative localisation. Each robot measures its offsets to the robots in radio range, and robot 0 (the anchor)
 * knows where it is. A robot's variables are its position and copies of its neighbours' positions; see p2popt-coupled(7).
 *
 * The program simulates all robots and prints their least-squares positions.
 */
#include <math.h>
#include <p2popt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { ROBOTS = 25, NEIGHBOURS_MAX = 8, WIDTH = 2 + 2 * NEIGHBOURS_MAX };

typedef struct {
    int is_anchor;
    size_t dim;             /* x holds this robot's position, followed by those of its neighbours */
    double measured[WIDTH]; /* laid out like x: the anchor's known position, then the offsets */
    double found[2];
} robot;

static robot robots[ROBOTS];
static p2p_topology *radio;
static int converged;

/* The true positions in metres, which only the simulation knows. */
static double
truth(size_t i, size_t axis)
{
    return (double)(axis == 0 ? 10 * (i % 5) + i * i % 3 : 10 * (i / 5) + i * 7 % 4);
}

static double
measure(size_t i, size_t j, size_t axis)
{
    return truth(j, axis) - truth(i, axis) + 0.1 * sin((double)(17 * i + 31 * j + 7 * axis));
}

/*
 * With p the robot's position, its cost is the sum of (copy - p - offset)^2 / 2, plus (p - known)^2 / 2 at the anchor.
 * For a fixed p, each optimal copy is a weighted mean, so eliminating the copies leaves one linear equation per axis.
 */
static p2p_status
solve(void *user, const double *w, const double *t, double *x)
{
    const robot *r = user;

    for (size_t axis = 0; axis < 2; axis++) {
        double weight = w[axis] + r->is_anchor, sum = w[axis] * t[axis] + r->is_anchor * r->measured[axis];

        for (size_t k = 2 + axis; k < r->dim; k += 2) {
            weight += w[k] / (1 + w[k]);
            sum += w[k] / (1 + w[k]) * (t[k] - r->measured[k]);
        }
        x[axis] = sum / weight;
        for (size_t k = 2 + axis; k < r->dim; k += 2)
            x[k] = (x[axis] + r->measured[k] + w[k] * t[k]) / (1 + w[k]);
    }
    return P2P_OK;
}

static p2p_status
problem_of(void *user, size_t rank, p2p_problem **out)
{
    const p2p_neighbourhood near = p2p_topology_at(radio, rank);
    p2p_consensus_constraint copies[WIDTH];
    p2p_coupled_definition f = { .size = sizeof f, .width = WIDTH, .copies = copies, .solve = solve };
    robot *r = &robots[rank];

    (void)user;
    if (near.degree > NEIGHBOURS_MAX)
        return p2p_fail(P2P_EUSER, "%zu neighbours: expected at most %d", near.degree, NEIGHBOURS_MAX);
    *r = (robot){ .is_anchor = rank == 0, .dim = 2 + 2 * near.degree, .measured = { truth(0, 0), truth(0, 1) } };
    for (size_t k = 2; k < r->dim; k++) {
        const size_t neighbour = near.peers[k / 2 - 1], axis = k % 2;

        copies[f.copy_count++] = (p2p_consensus_constraint){ .entry = k, .node = neighbour, .source = axis };
        r->measured[k] = measure(rank, neighbour, axis);
    }
    f.dim = f.shared_count = r->dim;
    return p2p_problem_new_coupled(out, &f, r);
}

static void
report(void *user, const p2p_report *r)
{
    (void)user;
    if (r->end != P2P_END_TOLERANCE)
        return;
    memcpy(robots[r->rank].found, r->x.data, sizeof robots->found);
    if (converged++ == 0)
        fprintf(stderr, "%u rounds, %.1f kB of payload\n", (unsigned)r->round, r->statistics->bits_sent / 8000.0);
}

/* The method (admm), the compressor and the tolerance keep their defaults. */
static p2p_status
describe(p2p_swarm **swarm)
{
    char spec[256] = "geometric:range=13.5,positions=";
    p2p_status st = p2p_swarm_new(swarm);

    for (size_t i = 0; i < ROBOTS && st == P2P_OK; i++) {
        const size_t used = strlen(spec);

        snprintf(spec + used, sizeof spec - used, "%s%g:%g", i > 0 ? "/" : "", truth(i, 0), truth(i, 1));
        st = p2p_swarm_add(*swarm, NULL, NULL);
    }
    if (st == P2P_OK)
        st = p2p_swarm_set(*swarm, "topology", spec);
    return st == P2P_OK ? p2p_topology_new(&radio, spec, NULL, ROBOTS, 0) : st;
}

int
main(void)
{
    p2p_node_config config = { .size = sizeof config, .on_report = report };
    p2p_status st = describe(&config.swarm);

    if (st == P2P_OK)
        st = p2p_swarm_run(&config, "sim", problem_of, NULL);
    if (st == P2P_OK && converged < ROBOTS)
        st = p2p_fail(P2P_EUSER, "the robots have not converged");
    for (size_t i = 0; i < ROBOTS && st == P2P_OK; i++)
        printf("robot %zu is at %.6f %.6f\n", i, robots[i].found[0], robots[i].found[1]);
    if (st != P2P_OK)
        fprintf(stderr, "localise: %s\n", p2p_last_error());
    p2p_topology_destroy(&radio);
    p2p_swarm_destroy(&config.swarm);
    return st == P2P_OK ? EXIT_SUCCESS : EXIT_FAILURE;
}
