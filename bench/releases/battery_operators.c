/*
 * Most operators are sums of terms, of which node i has the terms i, i + nodes, and so on. They need not vanish at the
 * solution, because battery_solve.c adds the constant that plants it.
 */
#include "battery_operators.h"

#include <complex.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

static double
error_at(const instance *self, const double *x, size_t k)
{
    return x[k] - self->variables[k].solution;
}

static double
weight_at(const instance *self, size_t k)
{
    return self->variables[k % self->dim].weight;
}

/* ---- linear models */

static double
identity(double s)
{
    return s;
}

static double
logistic(double s)
{
    return 1 / (1 + exp(-s)) - 0.5;
}

static double
poisson(double s)
{
    return exp(s / 4) - 1;
}

static double
pseudo_huber(double s)
{
    return s / sqrt(0.1 + s * s);
}

/* The design matrix is the sum of a sparse and a low-rank matrix, so that a gradient takes linear time. */
static void
linear_model(const instance *self, size_t rank, const double *x, double *g)
{
    const double ridge = 0.01;
    const size_t factors = self->family->is_text ? 0 : FACTORS;
    double projection[FACTORS] = { 0 }, factor_slope[FACTORS] = { 0 };

    for (size_t k = 0; k < self->dim; k++)
        for (size_t j = 0; j < factors; j++)
            projection[j] += self->variables[k].loading[j] * error_at(self, x, k);
    for (size_t r = rank; r < ROWS_PER_VARIABLE * self->dim; r += self->nodes) {
        const sample *row = &self->samples[r];
        double score = row->noise, slope;

        for (size_t j = 0; j < ROW_NONZEROS; j++)
            score += row->entry[j] * error_at(self, x, row->column[j]);
        for (size_t j = 0; j < factors; j++)
            score += row->factor[j] * projection[j];
        slope = self->family->response(score);
        for (size_t j = 0; j < ROW_NONZEROS; j++)
            g[row->column[j]] += row->entry[j] * slope;
        for (size_t j = 0; j < factors; j++)
            factor_slope[j] += row->factor[j] * slope;
    }
    for (size_t k = 0; k < self->dim; k++) {
        for (size_t j = 0; j < factors; j++)
            g[k] += self->variables[k].loading[j] * factor_slope[j];
        g[k] += ridge * x[k];
    }
}

/* ---- quadratics */

/* Separable and well conditioned. */
static void
easy(const instance *self, size_t rank, const double *x, double *g)
{
    for (size_t k = 0; k < self->dim; k++)
        g[k] = weight_at(self, k + rank) * (x[k] - (double)rank);
}

/* The Laplacian of a cycle with a small ridge, whose eigenvalues range from 0.001 to 4. */
static void
chain(const instance *self, size_t rank, const double *x, double *g)
{
    for (size_t k = rank; k < self->dim; k += self->nodes) {
        const size_t next = (k + 1) % self->dim;
        const double difference = error_at(self, x, k) - error_at(self, x, next);

        g[k] += difference + 1e-3 * error_at(self, x, k);
        g[next] -= difference;
    }
}

/* Shrinks the mean of the even entries by a factor of 1000, and that of the odd entries by 100. */
static void
shrink_means(size_t dim, double *v)
{
    const double removed[2] = { 0.999, 0.99 }, count = (double)dim / 2;
    double mean[2] = { 0 };

    for (size_t k = 0; k < dim; k++)
        mean[k % 2] += v[k] / count;
    for (size_t k = 0; k < dim; k++)
        v[k] -= mean[k % 2] * removed[k % 2];
}

/* Well conditioned, except for two dense directions with curvatures of 1e-6 and 1e-4. */
static void
flat(const instance *self, size_t rank, const double *x, double *g)
{
    for (size_t k = 0; k < self->dim; k++)
        g[k] = error_at(self, x, k);
    shrink_means(self->dim, g);
    for (size_t k = 0; k < self->dim; k++)
        g[k] *= weight_at(self, k + rank);
    shrink_means(self->dim, g);
}

/* ---- objectives whose curvature changes along the way */

/* The Hessian vanishes at the solution. */
static void
quartic(const instance *self, size_t rank, const double *x, double *g)
{
    for (size_t k = rank; k < self->dim; k += self->nodes) {
        const double e = error_at(self, x, k);

        g[k] = weight_at(self, k) * e * e * e;
    }
}

/* Springs with a cubic force join random pairs of variables. */
static void
springs(const instance *self, size_t rank, const double *x, double *g)
{
    for (size_t k = rank; k < self->dim; k += self->nodes) {
        const size_t other = self->samples[k].column[0];
        const double stretch = 5 * (error_at(self, x, k) - error_at(self, x, other));
        const double force = stretch * stretch * stretch;

        g[k] += force + 0.1 * error_at(self, x, k);
        g[other] -= force;
    }
}

/* An exponential in each variable, plus the Laplacian of a cycle. */
static void
exponential(const instance *self, size_t rank, const double *x, double *g)
{
    for (size_t k = rank; k < self->dim; k += self->nodes) {
        const size_t next = (k + 1) % self->dim;
        const double difference = error_at(self, x, k) - error_at(self, x, next);

        g[k] += difference - exp(-3 * error_at(self, x, k));
        g[next] -= difference;
    }
}

/* The extended Rosenbrock function, which has independent pairs of variables. */
static void
rosenbrock(const instance *self, size_t rank, const double *x, double *g)
{
    for (size_t k = 2 * rank; k + 1 < self->dim; k += 2 * self->nodes) {
        const double wall = 100 * weight_at(self, k) * (x[k + 1] - x[k] * x[k]);

        g[k] = -2 * wall * x[k] + x[k] - 1;
        g[k + 1] = wall;
    }
}

static double
rosenbrock_start(size_t k)
{
    return k % 2 == 0 ? -1.2 : 1;
}

/* A non-convex valley in which the square of every variable equals the first variable. */
static void
valley(const instance *self, size_t rank, const double *x, double *g)
{
    for (size_t k = rank; k < self->dim; k += self->nodes) {
        const double wall = 4 * weight_at(self, k) * (x[k] * x[k] - x[0]);

        g[k] += 2 * wall * x[k] + x[k] - 1;
        g[0] -= wall;
    }
}

static double
valley_start(size_t k)
{
    (void)k;
    return 3 + drand48();
}

/* x + 1 / x, whose curvature grows by ten orders of magnitude on the way. It needs the variant `bounded`. */
static void
pole(const instance *self, size_t rank, const double *x, double *g)
{
    for (size_t k = 0; k < self->dim; k++)
        g[k] = weight_at(self, k + rank) - weight_at(self, k) / pow(x[k] + 1e-12, 2);
}

static double
pole_start(size_t k)
{
    (void)k;
    return 1500 * (1 + drand48());
}

/* Returns a point on a circle with unit spacing, displaced by entries k and k + 1 of the error. */
static double complex
on_circle(const instance *self, const double *x, size_t k, double angle, double radius)
{
    const double complex error = k < self->dim ? error_at(self, x, k) + I * error_at(self, x, k + 1) : 0;

    return -I * radius * cexp(I * angle) + error;
}

static void
add_force(const instance *self, double *g, size_t k, double complex force)
{
    if (k < self->dim) {
        g[k] += creal(force);
        g[k + 1] += cimag(force);
    }
}

/* A planar chain of stiff springs with fixed ends, which the planted load stretches into an arc. */
static void
cable(const instance *self, size_t rank, const double *x, double *g)
{
    const size_t links = self->dim / 2 + 1;
    const double radius = (double)links / 2;

    for (size_t i = rank; i < links; i += self->nodes) {
        const size_t from = i > 0 ? 2 * i - 2 : self->dim, to = 2 * i;
        const double complex link = on_circle(self, x, to, (double)(i + 1) / radius, radius) -
                                    on_circle(self, x, from, (double)i / radius, radius);
        const double complex force = 100 * weight_at(self, i) * (link - 0.99 * link / cabs(link));

        add_force(self, g, to, force);
        add_force(self, g, from, -force);
    }
}

static double
cable_start(size_t k)
{
    return 1 + 5 * (double)(k % 2) * sin((double)k / 200);
}

enum { LAP = 100, CLOSURE_SPACING = 5 };

/* A measurement between two poses on a circular track, with unequal weights. Pose 0 is fixed and has no entries. */
static void
add_pose_edge(const instance *self, size_t i, size_t j, const double *x, double *g)
{
    const double radius = LAP / (2 * M_PI), angle_i = (double)i / radius, angle_j = (double)j / radius;
    const size_t from = i > 0 ? 3 * i - 3 : self->dim, to = 3 * j - 3;
    const double turn = i > 0 ? error_at(self, x, from + 2) : 0;
    const double complex frame = cexp(I * (angle_i + turn));
    const double complex move =
        (on_circle(self, x, to, angle_j, radius) - on_circle(self, x, from, angle_i, radius)) / frame;
    const double complex error = move + I * radius * (cexp(I * (angle_j - angle_i)) - 1);
    const double complex force = creal(error) + 25 * I * cimag(error);
    const double torque = 2500 * (error_at(self, x, to + 2) - turn);

    add_force(self, g, to, frame * force);
    add_force(self, g, from, -frame * force);
    g[to + 2] += torque;
    if (i > 0)
        g[from + 2] += cimag(conj(force) * move) - torque;
}

/* A pose graph with loop closures between consecutive laps. Each node has one stretch of the track. */
static void
poses(const instance *self, size_t rank, const double *x, double *g)
{
    const size_t count = self->dim / 3;

    for (size_t j = rank * count / self->nodes + 1; j <= (rank + 1) * count / self->nodes; j++) {
        add_pose_edge(self, j - 1, j, x, g);
        if (j >= LAP && j % CLOSURE_SPACING == 0)
            add_pose_edge(self, j - LAP, j, x, g);
    }
}

static double
drifted_start(size_t k)
{
    return 1 + (k % 3 == 2 ? 5e-5 : 1e-3) * (double)k;
}

/* ---- variational inequalities */

static double
clipped(double e)
{
    return fmax(-0.3, fmin(0.3, e));
}

/* A zero-sum game between the two halves of x, with a sparse payoff matrix. */
static void
bilinear(const instance *self, size_t rank, const double *x, double *g)
{
    const size_t half = self->dim / 2, nonzeros = 3;

    for (size_t k = rank; k < half; k += self->nodes)
        for (size_t j = 0; j < nonzeros; j++) {
            const sample *row = &self->samples[k];
            const size_t opponent = half + (j == 0 ? k : row->column[j] % half);
            const double payoff = j == 0 ? weight_at(self, k) : row->entry[j] / 3;

            g[k] += payoff * error_at(self, x, opponent);
            g[opponent] -= payoff * error_at(self, x, k);
        }
}

static void
damped_bilinear(const instance *self, size_t rank, const double *x, double *g)
{
    bilinear(self, rank, x, g);
    for (size_t k = rank; k < self->dim; k += self->nodes)
        g[k] += 0.1 * self->family->response(error_at(self, x, k));
}

/* A Cournot market: each producer has a convex cost, and the price depends on the total output. */
static void
market(const instance *self, size_t rank, const double *x, double *g)
{
    double total = 0;

    for (size_t k = 0; k < self->dim; k++)
        total += error_at(self, x, k) / sqrt((double)self->dim);
    for (size_t k = rank; k < self->dim; k += self->nodes) {
        const double e = error_at(self, x, k);

        g[k] = weight_at(self, k) * (e + 0.1 * pow(e, 3)) + total;
    }
}

/* Each node has whole rows of a damped skew-symmetric matrix, so only the sum of the operators is monotone. */
static void
skew_rows(const instance *self, size_t rank, const double *x, double *g)
{
    const size_t offset = self->dim / 2 + 1;

    for (size_t k = rank; k < self->dim; k += self->nodes) {
        g[k] = 0.1 * error_at(self, x, k);
        if (k + offset < self->dim)
            g[k] += weight_at(self, k) * error_at(self, x, k + offset);
        if (k >= offset)
            g[k] -= weight_at(self, k - offset) * error_at(self, x, k - offset);
    }
}

static const family families[] = {
    { .name = "squares", .evaluate = linear_model, .response = identity },
    { .name = "logistic", .evaluate = linear_model, .response = logistic },
    { .name = "words", .evaluate = linear_model, .response = logistic, .is_text = true },
    { .name = "poisson", .evaluate = linear_model, .response = poisson },
    { .name = "huber", .evaluate = linear_model, .response = pseudo_huber },
    { .name = "easy", .evaluate = easy },
    { .name = "chain", .evaluate = chain },
    { .name = "flat", .evaluate = flat },
    { .name = "quartic", .evaluate = quartic },
    { .name = "springs", .evaluate = springs },
    { .name = "exp", .evaluate = exponential },
    { .name = "rosenbrock", .evaluate = rosenbrock, .start = rosenbrock_start },
    { .name = "valley", .evaluate = valley, .start = valley_start },
    { .name = "pole", .evaluate = pole, .start = pole_start },
    { .name = "cable", .evaluate = cable, .start = cable_start },
    { .name = "poses", .evaluate = poses, .start = drifted_start },
    { .name = "vi-bilinear", .evaluate = bilinear, .is_vi = true },
    { .name = "vi-saddle", .evaluate = damped_bilinear, .response = identity, .is_vi = true },
    { .name = "vi-clipped", .evaluate = damped_bilinear, .response = clipped, .is_vi = true },
    { .name = "vi-market", .evaluate = market, .is_vi = true },
    { .name = "vi-rows", .evaluate = skew_rows, .is_vi = true },
};

const family *
family_named(const char *name)
{
    for (size_t i = 0; i < sizeof families / sizeof *families; i++)
        if (strcmp(families[i].name, name) == 0)
            return &families[i];
    return NULL;
}
