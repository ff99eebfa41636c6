/* Sums a gradient over many rows on several threads (row_slices.h). */
#include "tables/problems/row_slices.h"

#include "core/base/thread_pool.h"

#include <string.h>
#include <sys/param.h>

/* The first three constants determine the order of summation, so changing them changes the last bits of results. */
enum {
    SLICES_MAX = 16,        /* bounds the memory of the partial sums */
    PRODUCTS_MIN = 1 << 18, /* multiplications in the scores of a slice; they take far longer than waking a thread */
    /*
     * Stored entries of a slice per column. Clearing and adding a partial sum costs at most about as much as one
     * entry per column, so this limits the overhead to a few per cent, and leaves very wide sparse data in one slice.
     */
    ENTRIES_PER_COLUMN_MIN = 16,
    CACHE_LINE = 16 /* doubles in the longest common cache line, which two threads should not share */
};

struct p2pi_row_slices {
    const p2p_problem *problem;
    /* Without threads, the second pair serves all later slices too, so the pages of the others are never touched. */
    struct {
        double *sum, *scratch; /* the first slice uses the caller's vector as its sum */
    } buffers[SLICES_MAX];
};

/* Returns a power of two, so that the usual numbers of threads get equal shares. */
static size_t
count_slices(const p2pi_rows *a, size_t scores)
{
    const size_t entries = a->columns != NULL ? a->starts[a->rows] : a->rows * a->cols;
    const size_t entries_min = MAX(PRODUCTS_MIN / scores, ENTRIES_PER_COLUMN_MIN * a->cols);
    size_t count = SLICES_MAX;

    while (count > 1 && entries / count < entries_min)
        count /= 2;
    return count;
}

p2p_status
p2pi_row_slices_new(p2pi_row_slices **out, p2p_problem *problem, const p2pi_rows *a, size_t scores, size_t scratch)
{
    p2pi_row_slices *self = *out = p2pi_arena_take(problem->arena, sizeof *self);

    if (self == NULL)
        return P2P_ENOMEM;
    self->problem = problem;
    problem->slices = count_slices(a, scores);
    for (size_t i = 0; i < problem->slices; i++) {
        if (i > 0)
            self->buffers[i].sum = p2pi_arena_array(problem->arena, problem->dim + CACHE_LINE, sizeof(double));
        if (scratch > 0)
            self->buffers[i].scratch = p2pi_arena_array(problem->arena, scratch + CACHE_LINE, sizeof(double));
    }
    return p2pi_arena_status(problem->arena);
}

typedef struct {
    p2pi_slice_fn *add;
    const void *pass;
    size_t dim;
    const p2pi_row_slice *slices;
} slice_jobs;

static p2p_status
sum_slice(const void *context, size_t i)
{
    const slice_jobs *jobs = context;

    memset(jobs->slices[i].sum, 0, jobs->dim * sizeof(double));
    jobs->add(jobs->pass, &jobs->slices[i]);
    return P2P_OK;
}

void
p2pi_row_slices_sum(const p2pi_row_slices *self, p2pi_slice_fn *add, const void *pass, const size_t *idx, size_t m,
                    double *sum)
{
    p2pi_thread_pool *threads = self->problem->thread_pool;
    const size_t count = idx == NULL ? self->problem->slices : 1, dim = self->problem->dim;
    p2pi_row_slice slices[SLICES_MAX];
    const slice_jobs jobs = { .add = add, .pass = pass, .dim = dim, .slices = slices };

    for (size_t i = 0; i < count; i++) {
        const size_t buffer = threads != NULL ? i : MIN(i, 1);

        slices[i] = (p2pi_row_slice){ .start = { idx, m * i / count, 0 },
                                      .end = m * (i + 1) / count,
                                      .sum = i == 0 ? sum : self->buffers[buffer].sum,
                                      .scratch = self->buffers[buffer].scratch };
    }
    if (threads != NULL)
        p2pi_thread_pool_run(threads, sum_slice, &jobs, count);
    for (size_t i = 0; i < count; i++) {
        if (threads == NULL)
            sum_slice(&jobs, i);
        if (i > 0)
            p2p_vec_axpy((p2p_vec){ sum, dim, P2P_F64 }, 1, (p2p_view){ slices[i].sum, dim, P2P_F64 });
    }
}
