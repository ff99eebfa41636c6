/*
 * A synthetic quadratic with the known optimum x*, on which the parameter search tries a method (surrogate.h). Node i
 * has the gradient
 *
 *     g_i(x) = Q_i D_i Q_i (x - x*) + b_i,   sum_i b_i = 0
 *
 * D_i is diagonal, with eigenvalues between mu and L, and Q_i has one Householder reflection for each block of
 * entries. Even blocks are equal at all nodes, and odd blocks differ. For a variational inequality (VI), D_i has
 * 2 x 2 blocks with the eigenvalues a +- i w.
 */
#include "core/search/surrogate.h"

#include "core/base/arena.h"
#include "core/base/numeric/double_vectors.h"

#include <math.h>
#include <p2popt/random.h>

/* Relative accuracy of p2pi_surrogate_time. */
static const double TIME_TOLERANCE = 1e-3;
/* With one block, the length of the random change to each node's reflection vector. */
static const double PERTURBATION = 0.05;

typedef struct {
    p2pi_surrogate *all;
    p2p_problem *problem;
    double *normal;           /* of the reflections; its squared norm is 2 in each block */
    double *eigenvalue;       /* D_i */
    double *shift;            /* b_i */
    double *real, *imaginary; /* of the eigenvalues of a VI. `eigenvalue` is then L, and only weighs the error */
} term;

struct p2pi_surrogate {
    p2pi_surrogate_config is;
    p2pi_arena *arena;
    p2p_random random;
    size_t block, gradients;
    double *optimum, *share; /* share: of each eigenvector in the error of x_0 */
    double *work;
    term of[];
};

/* ---- gradient and error */

/* The last block also takes the entries that are left over. */
static size_t
end_of_block(const p2pi_surrogate *self, size_t first)
{
    return first + 2 * self->block <= self->is.dim ? first + self->block : self->is.dim;
}

/* v = Q_i v. */
static void
reflect(const term *t, double *v)
{
    for (size_t first = 0, end; first < t->all->is.dim; first = end) {
        double product = 0;

        end = end_of_block(t->all, first);
        for (size_t j = first; j < end; j++)
            product += t->normal[j] * v[j];
        for (size_t j = first; j < end; j++)
            v[j] -= product * t->normal[j];
    }
}

static p2p_vec
vector(const p2pi_surrogate *self, double *entries)
{
    return (p2p_vec){ entries, self->is.dim, P2P_F64 };
}

/* Returns Q_i (x - x*), in the work vector. */
static double *
coordinates(const term *t, p2p_view x)
{
    p2pi_surrogate *self = t->all;

    p2p_vec_convert(vector(self, self->work), x);
    p2p_vec_axpy(vector(self, self->work), -1, view(self->is.dim, self->optimum));
    reflect(t, self->work);
    return self->work;
}

/* v = D_i v for a VI. */
static void
rotate(const term *t, double *v)
{
    const size_t dim = t->all->is.dim;

    for (size_t j = 0; j + 1 < dim; j += 2) {
        const double a = t->real[j / 2], w = t->imaginary[j / 2], first = v[j];

        v[j] = a * first + w * v[j + 1];
        v[j + 1] = a * v[j + 1] - w * first;
    }
    if (dim % 2 == 1)
        v[dim - 1] *= t->all->is.smoothness;
}

static p2p_status
gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    const term *t = user;
    p2pi_surrogate *self = t->all;
    double *v = coordinates(t, x);

    (void)idx, (void)count;
    if (self->is.vi)
        rotate(t, v);
    for (size_t j = 0; j < x.dim && !self->is.vi; j++)
        v[j] *= t->eigenvalue[j];
    reflect(t, v);
    p2p_vec_axpy(vector(self, v), 1, view(self->is.dim, t->shift));
    p2p_vec_convert(g, view(self->is.dim, v));
    self->gradients++;
    return P2P_OK;
}

/* For a consensus problem, node i starts at x* + b_i, so that the mean of the initial points is x*. */
static p2p_status
start_apart(void *user, p2p_vec x)
{
    const term *t = user;
    p2pi_surrogate *self = t->all;

    p2p_vec_combine(vector(self, self->work), 1, view(self->is.dim, self->optimum), 1, view(self->is.dim, t->shift));
    p2p_vec_convert(x, view(self->is.dim, self->work));
    return P2P_OK;
}

/* (x - x*)' Q_i D_i Q_i (x - x*), the squared error in the norm of the node's Hessian. */
double
p2pi_surrogate_error(p2pi_surrogate *self, size_t node, p2p_view x)
{
    const double *v = coordinates(&self->of[node], x);
    double sum = 0;

    for (size_t j = 0; j < x.dim; j++)
        sum += self->of[node].eigenvalue[j] * v[j] * v[j];
    return sum;
}

/*
 * Returns the time t at which the gradient flow has this error: sum_j share_j exp(-2 t eigenvalue_j / L) = error. The
 * logarithm of the error of the flow is convex in the time, so Newton's method approaches the time from below.
 */
double
p2pi_surrogate_time(const p2pi_surrogate *self, double error)
{
    double time = 0, change = 1;

    while (change > TIME_TOLERANCE * fabs(time)) {
        double value = 0, slope = 0;

        for (size_t j = 0; j < self->is.dim; j++) {
            const double rate = 2 * self->of->eigenvalue[j] / self->is.smoothness;
            const double rest = self->share[j] * exp(-rate * time);

            value += rest;
            slope += rate * rest;
        }
        change = log(value / error) * value / slope;
        time += change;
    }
    return time;
}

p2p_problem *
p2pi_surrogate_problem(const p2pi_surrogate *self, size_t node)
{
    return self->of[node].problem;
}

size_t
p2pi_surrogate_gradients(p2pi_surrogate *self)
{
    const size_t count = self->gradients;

    self->gradients = 0;
    return count;
}

/* ---- construction */

/* The entries have random signs, and their sizes differ by up to a factor of 3. */
static void
draw_unit_vector(p2pi_surrogate *self, size_t dim, double *v)
{
    p2p_random_uniform(&self->random, dim, v);
    for (size_t j = 0; j < dim; j++)
        v[j] += v[j] < 0.5 ? -0.75 : -0.25;
    p2p_vec_scale((p2p_vec){ v, dim, P2P_F64 }, 1 / p2p_vec_norm2((p2p_view){ v, dim, P2P_F64 }));
}

/* The reflection maps the first axis to a random direction. */
static void
draw_reflection(p2pi_surrogate *self, size_t dim, double *normal)
{
    draw_unit_vector(self, dim, normal);
    normal[0] = fabs(normal[0]) + 1;
    p2p_vec_scale((p2p_vec){ normal, dim, P2P_F64 }, 1 / sqrt(normal[0]));
}

/*
 * Draws node 0's Hessian. Each block has one eigenvalue L, and a golden-ratio sequence spreads the others upwards
 * from mu on a logarithmic scale. If the blocks have only one entry, every third gets a small eigenvalue.
 */
static void
draw_first_hessian(p2pi_surrogate *self)
{
    const double golden = 0.6180339887498949, mu = self->is.convexity, range = fmax(1, self->is.diagonal / 4 / mu);
    double small = 0;

    for (size_t first = 0, end; first < self->is.dim; first = end) {
        end = end_of_block(self, first);
        draw_reflection(self, end - first, self->of->normal + first);
        for (size_t j = first; j < end; j++) {
            const bool is_large = self->block > 1 ? j == first : j % 3 != 1;

            self->of->eigenvalue[j] = is_large ? self->is.smoothness : mu * pow(range, fmod(golden * small++, 1));
        }
    }
}

/* With one block, the nodes differ just enough that top-k selects different entries. */
static void
draw_other_hessian(p2pi_surrogate *self, term *t)
{
    p2p_vec_copy(vector(self, t->normal), view(self->is.dim, self->of->normal));
    p2p_vec_copy(vector(self, t->eigenvalue), view(self->is.dim, self->of->eigenvalue));
    if (self->is.one_block) {
        draw_unit_vector(self, self->is.dim, self->work);
        p2p_vec_axpy(vector(self, t->normal), PERTURBATION, view(self->is.dim, self->work));
        p2p_vec_scale(vector(self, t->normal), sqrt(2) / p2p_vec_norm2(view(self->is.dim, t->normal)));
    }
    for (size_t first = self->block; first + self->block <= self->is.dim; first += 2 * self->block) {
        double u;

        draw_reflection(self, end_of_block(self, first) - first, t->normal + first);
        p2p_random_uniform(&self->random, 1, &u);
        t->eigenvalue[first] = fmax(self->is.convexity, u * t->eigenvalue[first]);
    }
}

/*
 * The 2 x 2 blocks cycle through four kinds: the fastest rotation, a slower one, one whose direction differs between
 * the nodes, and no rotation.
 */
static void
draw_vi(p2pi_surrogate *self, term *t)
{
    const double golden = 0.6180339887498949, L = self->is.smoothness, mu = self->is.convexity;
    const double fastest = sqrt(L * L - mu * mu);

    for (size_t j = 0; j < self->is.dim; j++)
        t->eigenvalue[j] = L;
    for (size_t pair = 0; pair < self->is.dim / 2; pair++) {
        double own = 1;

        if (!self->is.one_block)
            p2p_random_uniform(&self->random, 1, &own);
        t->real[pair] = pair % 4 == 3 ? L : mu;
        t->imaginary[pair] =
            fastest * (double[]){ 1, fmod(golden * (double)pair, 1), own < 0.5 ? -1 : 1, 0 }[pair % 4];
    }
}

/* In an odd block, a flat direction of one node is a steep direction of other nodes. */
static double
curvature_at(const p2pi_surrogate *self, size_t j)
{
    const size_t blocks = self->is.dim / self->block, block = j / self->block < blocks ? j / self->block : blocks - 1;

    return self->block > 1 && block % 2 == 1 ? self->is.smoothness : self->of->eigenvalue[j];
}

/*
 * v = H^power u, for node 0's Hessian H and a random unit vector u. With one block, the only direction with the
 * eigenvalue L gets about half of |u|^2.
 */
static void
draw_scaled(p2pi_surrogate *self, double power, double *v)
{
    draw_unit_vector(self, self->is.dim, v);
    if (self->is.one_block) {
        v[0] *= sqrt((double)self->is.dim);
        p2p_vec_scale(vector(self, v), 1 / p2p_vec_norm2(view(self->is.dim, v)));
    }
    for (size_t j = 0; j < self->is.dim; j++)
        v[j] *= pow(power < 0 ? curvature_at(self, j) : self->of->eigenvalue[j], power);
    reflect(self->of, v);
}

/* Draw x* so that the mean error at x_0 = 0 is 1, and compute each eigenvector's share of it. */
static void
draw_optimum(p2pi_surrogate *self)
{
    const p2p_view zero = view(self->is.dim, self->share);
    double error = 0, total = 0;

    draw_scaled(self, -0.5, self->optimum);
    for (size_t i = 0; i < self->is.nodes; i++)
        error += p2pi_surrogate_error(self, i, zero) / (double)self->is.nodes;
    p2p_vec_scale(vector(self, self->optimum), 1 / sqrt(error));
    p2p_vec_copy(vector(self, self->share), view(self->is.dim, self->optimum));
    reflect(self->of, self->share);
    for (size_t j = 0; j < self->is.dim; j++) {
        self->share[j] *= self->share[j] * self->of->eigenvalue[j];
        total += self->share[j];
    }
    p2p_vec_scale(vector(self, self->share), 1 / total);
}

/* Draws the b_i, centres them so that they sum to 0, and scales them by the spread between the nodes. */
static void
draw_shifts(p2pi_surrogate *self)
{
    const double size = self->is.consensus ? 1 : self->is.spread;
    const p2p_vec mean = vector(self, self->work);

    p2p_vec_zero(mean);
    for (size_t i = 0; i < self->is.nodes; i++) {
        draw_scaled(self, 0.5, self->of[i].shift);
        p2p_vec_axpy(mean, 1 / (double)self->is.nodes, view(self->is.dim, self->of[i].shift));
    }
    for (size_t i = 0; i < self->is.nodes; i++)
        p2p_vec_axpby(vector(self, self->of[i].shift), -size, p2p_view_of(mean), size);
}

static void
draw_problem(p2pi_surrogate *self)
{
    self->random = p2p_random_open(self->is.seed, P2P_NODE_SHARED, 0, P2P_STREAM_DATA);
    self->block = (size_t)fmax(1, fmin(self->is.smoothness / self->is.diagonal, (double)self->is.dim / 2));
    if (self->is.one_block)
        self->block = self->is.dim;
    draw_first_hessian(self);
    for (size_t i = 1; i < self->is.nodes; i++)
        draw_other_hessian(self, &self->of[i]);
    for (size_t i = 0; i < self->is.nodes && self->is.vi; i++)
        draw_vi(self, &self->of[i]);
    draw_optimum(self);
    draw_shifts(self);
}

static double *
new_entries(p2pi_surrogate *self)
{
    return p2pi_arena_array(self->arena, self->is.dim, sizeof(double));
}

static p2p_status
allocate(p2pi_surrogate *self)
{
    const bool is_vi = self->is.vi && !self->is.consensus;
    const p2p_problem_definition table = { .size = sizeof table,
                                           .layers = self->is.layers,
                                           .layer_count = self->is.layer_count,
                                           .kind = is_vi ? P2P_VARIATIONAL_INEQUALITY : P2P_MINIMISATION,
                                           .flags = self->is.consensus ? P2P_PROBLEM_CONSENSUS : 0,
                                           .gradient = gradient,
                                           .start = self->is.consensus ? start_apart : NULL };

    self->optimum = new_entries(self);
    self->share = new_entries(self);
    self->work = new_entries(self);
    for (size_t i = 0; i < self->is.nodes; i++) {
        self->of[i] = (term){ .all = self,
                              .problem = NULL,
                              .normal = new_entries(self),
                              .eigenvalue = new_entries(self),
                              .shift = new_entries(self),
                              .real = NULL,
                              .imaginary = NULL };
        if (self->is.vi) {
            self->of[i].real = new_entries(self);
            self->of[i].imaginary = new_entries(self);
        }
        P2P_TRY(p2p_problem_new_custom(&self->of[i].problem, &table, &self->of[i], self->is.type));
    }
    return p2pi_arena_status(self->arena);
}

p2p_status
p2pi_surrogate_new(p2pi_surrogate **out, const p2pi_surrogate_config *config)
{
    p2pi_arena *arena;
    p2p_status st;

    *out = NULL;
    P2P_TRY(p2pi_arena_new(&arena));
    *out = p2pi_arena_take(arena, sizeof **out + config->nodes * sizeof(term));
    if (*out == NULL) {
        p2pi_arena_destroy(&arena);
        return P2P_ENOMEM;
    }
    (*out)->is = *config;
    (*out)->arena = arena;
    st = allocate(*out);
    if (st == P2P_OK)
        draw_problem(*out);
    else
        p2pi_surrogate_destroy(out);
    return st;
}

void
p2pi_surrogate_destroy(p2pi_surrogate **self)
{
    p2pi_arena *arena;

    if (*self == NULL)
        return;
    for (size_t i = 0; i < (*self)->is.nodes; i++)
        p2p_problem_destroy(&(*self)->of[i].problem);
    arena = (*self)->arena;
    p2pi_arena_destroy(&arena);
    *self = NULL;
}
