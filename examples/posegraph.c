/*
 * Pose graph optimisation with 2,880 variables. A robot covers a field in parallel lanes. It measures each pose
 * relative to the previous one (odometry), and some relative to the previous lane (loop closures). Its wheels slip, so
 * the measurements are less precise forwards than sideways, and its gyroscope has a bias, so the odometry drifts. Each
 * of four nodes uses only the measurements from its own region, and together they find the least-squares trajectory.
 *
 * The problem is too ill-conditioned for gossip alone, but its Hessian is sparse. The library detects this from the
 * gradients and takes sparse Newton steps, which require a build with KLU; see p2popt-build(7).
 */
#include <complex.h>
#include <math.h>
#include <p2popt.h>
#include <stdio.h>
#include <stdlib.h>

enum { REGIONS = 4, LANES = 24, LANE_LENGTH = 40, CLOSURE_SPACING = 8 };
enum { POSES = LANES * LANE_LENGTH, DIM = 3 * POSES }; /* x holds east, north and heading of each pose */
/* The errors of a measurement, in metres and radians. The optimisation does not know the bias. */
static const double FORWARD_SIGMA = 0.05, SIDEWAYS_SIGMA = 0.01, HEADING_SIGMA = 0.002, HEADING_BIAS = 0.0005;

typedef struct {
    double complex position;
    double heading;
} pose;

typedef struct {
    size_t from, to;
    pose measured; /* pose `to` in the frame of pose `from` */
} edge;

typedef struct {
    edge edges[2 * POSES / REGIONS];
    size_t count;
} region;

static pose
pose_at(const double *x, size_t k)
{
    return (pose){ x[3 * k] + I * x[3 * k + 1], x[3 * k + 2] };
}

static void
add_at(double *x, size_t k, double complex position, double heading)
{
    x[3 * k] += creal(position);
    x[3 * k + 1] += cimag(position);
    x[3 * k + 2] += heading;
}

/* Divides each component of a position error, in the robot's frame, by its variance. */
static double complex
weigh(double complex error)
{
    return creal(error) / pow(FORWARD_SIGMA, 2) + I * cimag(error) / pow(SIDEWAYS_SIGMA, 2);
}

/* The gradient of half the sum of a region's squared residuals, each divided by its variance. */
static p2p_status
gradient(void *user, size_t rank, const double *x, double *g)
{
    const region *own = (const region *)user + rank;

    for (const edge *e = own->edges; e < own->edges + own->count; e++) {
        const pose from = pose_at(x, e->from), to = pose_at(x, e->to);
        const double complex frame = cexp(I * from.heading), move = conj(frame) * (to.position - from.position);
        const double complex force = weigh(move - e->measured.position);
        const double torque = (to.heading - from.heading - e->measured.heading) / pow(HEADING_SIGMA, 2);

        add_at(g, e->to, frame * force, torque);
        add_at(g, e->from, -frame * force, cimag(conj(force) * move) - torque);
    }
    /* Relative measurements allow the whole map to move, so a prior holds the first pose at the origin. */
    if (rank == 0)
        add_at(g, 0, weigh(pose_at(x, 0).position), pose_at(x, 0).heading / pow(HEADING_SIGMA, 2));
    return P2P_OK;
}

/* ---- the simulated robot */

static pose
true_pose(size_t k)
{
    const size_t lane = k / LANE_LENGTH, along = k % LANE_LENGTH;

    return lane % 2 == 0 ? (pose){ along + I * lane, 0 } : (pose){ LANE_LENGTH - 1 - along + I * lane, M_PI };
}

static double
noise(double sigma)
{
    return sqrt(12) * sigma * (drand48() - 0.5);
}

/* Adds a noisy measurement to a region, and returns it. */
static pose
measure(region *own, size_t from, size_t to)
{
    const pose a = true_pose(from), b = true_pose(to);
    pose measured = { cexp(-I * a.heading) * (b.position - a.position), b.heading - a.heading };

    measured.position += noise(FORWARD_SIGMA);
    measured.position += I * noise(SIDEWAYS_SIGMA);
    measured.heading += HEADING_BIAS + noise(HEADING_SIGMA);
    own->edges[own->count++] = (edge){ from, to, measured };
    return measured;
}

/* Takes all measurements. x is zero on entry, and receives the trajectory according to the odometry alone. */
static void
drive(region *regions, double *x)
{
    srand48(1);
    for (size_t k = 1; k < POSES; k++) {
        region *own = &regions[k * REGIONS / POSES];
        const pose last = pose_at(x, k - 1), move = measure(own, k - 1, k);

        add_at(x, k, last.position + cexp(I * last.heading) * move.position, last.heading + move.heading);
        if (k > LANE_LENGTH && (k + 1) % CLOSURE_SPACING == 0)
            measure(own, k - 2 * (k % LANE_LENGTH) - 1, k); /* from the adjacent pose in the previous lane */
    }
}

static double
mean_error(const double *x)
{
    double sum = 0;

    for (size_t k = 0; k < POSES; k++)
        sum += cabs(pose_at(x, k).position - true_pose(k).position);
    return sum / POSES;
}

int
main(void)
{
    static region regions[REGIONS];
    static double x[DIM];
    const p2p_solve_config problem = {
        .size = sizeof problem, .dim = DIM, .gradient = gradient, .user = regions, .settings = "rounds=1000"
    };
    p2p_verdict verdict = { .size = sizeof verdict };
    double drift;

    drive(regions, x);
    drift = mean_error(x);
    if (p2p_solve_in_process(&problem, REGIONS, x, &verdict) != P2P_OK) {
        fprintf(stderr, "posegraph: %s\n", p2p_last_error());
        return 1;
    }
    printf("mean position error: %.3f m from odometry, %.3f m after optimisation\n", drift, mean_error(x));
    printf("%u rounds, %s\n", (unsigned)verdict.rounds, verdict.message);
    return verdict.success && mean_error(x) < drift ? 0 : 1;
}
