#include "core/certificate/error_bound.h"

#include "core/base/arena.h"
#include "core/base/assertion.h"
#include "core/base/fail.h"
#include "core/base/numeric/double_vectors.h"
#include "core/certificate/hessian_factor.h"
#include "core/certificate/loss_test.h"
#include "core/certificate/set_error.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

enum {
    SITES_MOST = 64,  /* bits of a site_mask */
    SETS_MOST = 20000 /* 16 sites with f = 3 have 14,893 sets, and 20 sites with f = 2 have 6,196 */
};
/*
 * Limit on sets * dim^3. A set costs about 4 dim^3 operations, so this allows a few seconds: 1024 sets at dim = 128.
 */
static const double WORK_MOST = 0x1p31;

typedef uint64_t site_mask; /* a bit for each site that a set omits */

typedef struct {
    site_mask omitted;
    double error;
} rated_set;

/*
 * State of a depth-first enumeration of the subsets that omit a few sites. Prefix and suffix sums of the sites'
 * matrices reduce the cost to two matrix additions per subset.
 */
typedef struct {
    const p2pi_all_stats *all;
    const double **all_stats; /* by site; NULL: not in the current set */
    size_t size;              /* entries of a matrix */
    double *tails;            /* suffix sums: matrix i is the sum over sites i and above */
    double *heads;            /* prefix sums over the included sites, one per recursion level */
    double *matrix, *work;
    rated_set *sets; /* the results */
    double *steps;   /* the Newton step of each entry of `sets`; NULL: not wanted */
    size_t count;    /* sets evaluated so far */
    p2pi_arena *arena;
} set_walk;

/* Returns the number of sets that omit at most `most` sites. */
static double
count_sets(size_t sites, size_t most)
{
    double sum = 1, of_size = 1;

    for (size_t k = 0; k < most; k++) {
        of_size = of_size * (double)(sites - k) / (double)(k + 1);
        sum += of_size;
    }
    return sum;
}

/* The covered set omits up to f sites, and its bound removes up to f more, hence 2 f. */
bool
p2pi_error_bound_has_too_many_sets(size_t sites, size_t f, size_t dim)
{
    const double sets = sites <= SITES_MOST ? count_sets(sites, 2 * f) : INFINITY;

    return sets > SETS_MOST || sets * (double)dim * (double)dim * (double)dim > WORK_MOST;
}

/* ---- the errors of the sets */

/* Jacobians are added entry by entry. Hessians are stored as Cholesky factors, which need a factor update. */
static void
add_matrix(const set_walk *self, double *to, const double *from)
{
    if (self->all->shape->kind == P2PI_BY_JACOBIAN)
        p2p_vec_axpy(vec(self->size, to), 1, view(self->size, from));
    else
        p2pi_factor_add(self->all->shape->dim, to, from, self->work);
}

/*
 * Sums are built by addition only. Subtracting a huge forged matrix would wipe out the honest ones through
 * cancellation.
 */
static void
add_site(const set_walk *self, double *to, size_t site)
{
    if (self->all_stats[site] != NULL)
        add_matrix(self, to, self->all_stats[site] + p2pi_site_stats_matrix_at(self->all->shape));
}

/*
 * Evaluate the current set and, recursively, those that omit up to `more` further sites from `next` onwards. `head`
 * holds the sum over the included sites before `next`, and is overwritten.
 */
static void
visit(set_walk *self, double *head, size_t next, site_mask omitted, size_t more)
{
    const p2pi_all_stats *all = self->all;
    const p2pi_site_set set = { all->shape, all->x, self->all_stats, all->sites, self->matrix };
    double *step = self->steps != NULL ? self->steps + self->count * all->shape->dim : NULL;

    memcpy(self->matrix, head, self->size * sizeof *head);
    add_matrix(self, self->matrix, self->tails + next * self->size);
    self->sets[self->count++] = (rated_set){ omitted, p2pi_set_error(&set, self->work, step) };
    for (size_t site = next; site < all->sites && more > 0; site++) {
        const double *stats = self->all_stats[site];

        if (stats == NULL)
            continue;
        self->all_stats[site] = NULL;
        memcpy(head + self->size, head, self->size * sizeof *head);
        visit(self, head + self->size, site + 1, omitted | (site_mask)1 << site, more - 1);
        self->all_stats[site] = stats;
        add_site(self, head, site);
    }
}

/*
 * Evaluate all sets that omit at most `most` of the given sites. The caller destroys self->arena, even after a
 * failure.
 */
static p2p_status
walk(set_walk *self, const p2pi_all_stats *all, const bool *is_given, size_t most, double *steps)
{
    *self = (set_walk){ .all = all, .size = p2pi_site_stats_matrix_size(all->shape), .steps = steps };
    P2P_TRY(p2pi_arena_new(&self->arena));
    self->all_stats = p2pi_arena_array(self->arena, all->sites, sizeof *self->all_stats);
    self->tails = p2pi_arena_array(self->arena, (all->sites + 1) * self->size, sizeof(double));
    self->heads = p2pi_arena_array(self->arena, (most + 1) * self->size, sizeof(double));
    self->matrix = p2pi_arena_array(self->arena, self->size, sizeof(double));
    self->work = p2pi_arena_array(self->arena, p2pi_set_error_work(all->shape), sizeof(double));
    self->sets = p2pi_arena_array(self->arena, (size_t)count_sets(all->sites, most), sizeof *self->sets);
    P2P_TRY(p2pi_arena_status(self->arena));
    for (size_t site = all->sites; site-- > 0;) {
        double *tail = self->tails + site * self->size;

        self->all_stats[site] = is_given[site] ? all->all_stats[site] : NULL;
        memcpy(tail, tail + self->size, self->size * sizeof *tail);
        add_site(self, tail, site);
    }
    visit(self, self->heads, 0, 0, most);
    return P2P_OK;
}

/* ---- choosing the covered sites */

static size_t
count_sites(site_mask mask)
{
    return (size_t)__builtin_popcountll(mask);
}

/* Returns the bound for the set without `omitted`: the largest error after removing up to f further sites. */
static double
error_bound_without(const set_walk *self, site_mask omitted)
{
    double error_bound = 0;

    for (const rated_set *set = self->sets; set < self->sets + self->count; set++)
        if ((set->omitted & omitted) == omitted && count_sites(set->omitted & ~omitted) <= self->all->f)
            error_bound = fmax(error_bound, set->error);
    return error_bound;
}

/*
 * Compute the bound for every way of omitting exactly `count` sites, and keep the smallest in *best if it improves on
 * it.
 */
static p2p_status
try_omissions(const p2pi_all_stats *all, const bool *has_stats, size_t count, rated_set *best)
{
    set_walk errors;
    const p2p_status st = walk(&errors, all, has_stats, count + all->f, NULL);

    for (size_t k = 0; k < errors.count; k++) {
        const site_mask omitted = errors.sets[k].omitted;
        const double error_bound = count_sites(omitted) == count ? error_bound_without(&errors, omitted) : INFINITY;

        if (error_bound < best->error)
            *best = (rated_set){ omitted, error_bound };
    }
    p2pi_arena_destroy(&errors.arena);
    return st;
}

/* Omit 0, 1, 2, ... sites until the tolerance is met. Missing sites count towards the limit of f omissions. */
p2p_status
p2pi_error_bound_find(const p2pi_all_stats *all, double *error_bound, bool *is_covered)
{
    rated_set best = { 0, INFINITY };
    size_t missing = 0;

    P2PI_ASSERT(all->sites > 3 * all->f);
    *error_bound = NAN;
    for (size_t site = 0; site < all->sites; site++)
        missing += all->all_stats[site] == NULL;
    for (size_t site = 0; site < all->sites; site++)
        is_covered[site] = all->all_stats[site] != NULL && missing <= all->f;
    if (missing > all->f)
        return P2P_OK;
    /* These statistics contain no derivatives. */
    if (all->shape->kind == P2PI_BY_LOSSES)
        return p2pi_loss_test(all, all->f - missing, error_bound, is_covered);
    P2PI_ASSERT(!p2pi_error_bound_has_too_many_sets(all->sites, all->f, all->shape->dim));
    for (size_t count = 0; count + missing <= all->f && !p2pi_error_bound_meets(all, best.error); count++)
        P2P_TRY(try_omissions(all, is_covered, count, &best));
    for (size_t site = 0; site < all->sites; site++)
        is_covered[site] &= !(best.omitted >> site & 1);
    *error_bound = best.error;
    return P2P_OK;
}

p2p_status
p2pi_error_bound_steps(const p2pi_all_stats *all, const bool *is_covered, size_t site, double **steps, size_t *count)
{
    const size_t dim = all->shape->dim, bytes = (size_t)count_sets(all->sites, all->f) * dim * sizeof **steps;
    set_walk errors;

    *count = 0;
    if ((*steps = malloc(bytes)) == NULL)
        return p2pi_fail_memory("Newton steps", bytes);
    const p2p_status st = walk(&errors, all, is_covered, all->f, *steps);

    for (size_t k = 0; k < errors.count; k++)
        if (!(errors.sets[k].omitted >> site & 1))
            memmove(*steps + (*count)++ * dim, *steps + k * dim, dim * sizeof **steps);
    p2pi_arena_destroy(&errors.arena);
    return st;
}
