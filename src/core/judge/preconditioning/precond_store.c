/*
 * Holds the newest preconditioner of a site. A matrix is large, so it is allocated only when a preconditioner needs
 * one, and a site that lacks the memory makes all sites continue without it.
 */
#include "core/base/numeric/double_vectors.h"
#include "core/judge/preconditioning/check_precond.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* After a Hessian has been dropped, the next request waits until the run is this many times as long. */
enum { RETRY_FACTOR = 4 };

struct p2pi_precond_store {
    size_t capacity;        /* bytes allocated for the preconditioner */
    uint64_t matrix_due_at; /* after a node lacked the memory: hop before which no Hessian is requested */
    struct {                /* root: the preconditioner that was in use when a check found a stationary point */
        bool has_matrix;
        double *factor;
        uint64_t timestamp; /* the check that replaced it */
    } replaced;
};

struct p2pi_precond_store *
p2pi_precond_store_new(const p2pi_judge *self)
{
    struct p2pi_precond_store *store = p2pi_arena_take(self->arena, sizeof *store);

    if (store != NULL)
        store->capacity = p2pi_check_precond_capacity(self->precond.dim);
    return store;
}

const p2pi_precond *
p2pi_judge_stored_precond(const p2pi_judge *self)
{
    return &self->precond;
}

/* ---- memory */

/* Move the preconditioner to a new block of at least `bytes` bytes. */
static p2p_status
grow_precond(p2pi_judge *self, size_t bytes, bool fits_matrix)
{
    const size_t capacity = MAX(bytes, self->store->capacity);
    void *memory = p2pi_arena_try(self->arena, capacity);

    if (memory == NULL)
        return P2P_ENOMEM;
    memcpy(memory, self->precond.head, self->store->capacity);
    self->precond = p2pi_precond_in(memory, self->precond.dim, fits_matrix);
    self->store->capacity = capacity;
    return P2P_OK;
}

/* Allocate a Hessian, and enlarge the preconditioner to hold a matrix. */
static p2p_status
reserve_matrix(p2pi_judge *self)
{
    if (self->precond.factor != NULL)
        return P2P_OK;
    P2P_TRY(p2pi_curvature_probes_reserve_hessian(self->sums.probes, self->arena));
    return grow_precond(self, p2pi_precond_bytes(self->precond.dim, true), true);
}

size_t
p2pi_judge_precond_bytes(const p2pi_judge *self)
{
    const p2pi_precond_head *head = self->precond.head;

    return head->cycle != 0 ? p2pi_precond_bytes(self->precond.dim, head->asks_hessian) + head->sketch_bytes : 0;
}

/*
 * Get memory into which to load a preconditioner of *bytes bytes. A preconditioner with a sketch may happen to have
 * the size of one with a matrix; it then fits that memory too.
 */
p2p_status
p2pi_judge_precond_memory(p2pi_judge *self, size_t *bytes, void **out)
{
    const size_t dim = self->precond.dim;
    const size_t plain = p2pi_precond_bytes(dim, false);
    const bool measures = self->sums.probes != NULL;

    if (measures && *bytes == p2pi_precond_bytes(dim, true))
        P2P_TRY(reserve_matrix(self));
    else if (!measures || *bytes < plain || *bytes - plain > p2pi_sketch_bytes_max(dim))
        *bytes = plain;
    *out = self->precond.head;
    return P2P_OK;
}

/* ---- new versions */

bool
p2pi_check_matrix_is_postponed(const p2pi_judge *self)
{
    return self->facts.hops < self->store->matrix_due_at;
}

/*
 * Request no matrix until the run is several times as long, and clear the history of the checks, because residuals
 * replace the Newton steps.
 */
void
p2pi_check_postpone_matrix(p2pi_judge *self)
{
    self->store->matrix_due_at = RETRY_FACTOR * self->facts.hops;
    self->s->history = (p2pi_check_history){ 0 };
}

/*
 * Make all nodes continue without the current matrix, because this one lacks the memory to use it. Any node may
 * publish the next version with only the scales, which spreads like one from the root. It depends only on the current
 * version, so nodes that do this at the same time agree. Test: a_run_continues_without_its_matrix.
 */
void
p2pi_check_drop_matrix(p2pi_judge *self)
{
    p2pi_precond_head *head = self->precond.head;

    p2pi_check_log(self, P2P_LOG_WARNING,
                   "not enough memory for a dense Hessian of %zu parameters: the run continues without it",
                   self->dim);
    head->asks_hessian = head->has_matrix = false;
    head->damping = 0;
    p2pi_precond_seal(&self->precond, head->timestamp + 1, head->round);
    p2pi_check_postpone_matrix(self);
    self->has_new_precond = true;
}

void
p2pi_judge_drop_matrix(p2pi_judge *self, const p2pi_check_facts *facts)
{
    self->facts = *facts;
    p2pi_check_drop_matrix(self);
}

bool
p2pi_judge_allows_matrix(const p2pi_judge *self)
{
    return self->sums.probes != NULL && p2pi_check_may_use(self, P2PI_SECOND_ORDER);
}

/* A site would answer a request with its Hessian, which a variational inequality lacks. Test: a_request_for_the_hessian_is_refused. */
bool
p2pi_judge_accepts_precond(const p2pi_judge *self, const void *bytes, bool has_matrix)
{
    if (p2pi_precond_head_in(bytes).asks_hessian &&
        (!p2pi_check_may_use(self, P2PI_SECOND_ORDER) || self->vi != NULL))
        return false;
    return p2pi_precond_is_valid(bytes, self->dim, has_matrix);
}

/* Returns false if the matrix had to be dropped. */
static bool
install(p2pi_judge *self, const void *bytes)
{
    const p2pi_precond_head head = p2pi_precond_head_in(bytes);

    if (bytes != self->precond.head)
        p2pi_best_compare_origin(self);
    if (head.asks_hessian && reserve_matrix(self) != P2P_OK) {
        memmove(self->precond.head, bytes, p2pi_precond_bytes(self->dim, false));
        p2pi_check_drop_matrix(self);
        return false;
    }
    if (self->precond.head->asks_hessian && !head.asks_hessian && head.timestamp == self->precond.head->timestamp + 1)
        p2pi_check_postpone_matrix(self); /* another node has dropped it */
    P2PI_ASSERT(p2pi_precond_length(self->dim, head) <= self->store->capacity);
    memmove(self->precond.head, bytes, p2pi_precond_length(self->dim, head));
    return true;
}

bool
p2pi_judge_adopt_precond(p2pi_judge *self, const p2pi_check_facts *facts, const void *bytes)
{
    self->facts = *facts;
    return install(self, bytes);
}

bool
p2pi_judge_adopt_scales(p2pi_judge *self, const p2pi_check_facts *facts, const void *bytes)
{
    const size_t len = p2pi_precond_bytes(self->dim, false);
    void *copy = malloc(len);
    p2pi_precond_head *head = copy;

    if (copy == NULL)
        return false;
    memcpy(copy, bytes, len);
    head->has_matrix = false;
    const bool is_usable = head->asks_hessian && p2pi_precond_is_valid(copy, self->dim, false) &&
                           p2pi_precond_is_newer(*head, *self->precond.head);

    if (is_usable) {
        memcpy(self->precond.head, copy, len);
        p2pi_judge_drop_matrix(self, facts);
    }
    free(copy);
    return is_usable;
}

/*
 * Root only. Give `next` a new version, and install it if it is valid. The version is the time of the
 * check, raised if necessary so that it exceeds the current version.
 */
void
p2pi_check_publish_precond(p2pi_judge *self, const p2pi_precond *next)
{
    const uint64_t after_last = self->precond.head->timestamp + 1;

    p2pi_precond_seal(next, self->facts.timestamp > after_last ? self->facts.timestamp : after_last,
                      self->facts.round);
    if (!p2pi_precond_is_valid((const void *)next->head, next->dim, next->head->has_matrix))
        return;
    install(self, next->head);
    self->has_new_precond = true;
}

/* ---- the matrix of the result */

/* At the root, save the current matrix for p2pi_judge_hessian before a check replaces it. */
void
p2pi_check_save_matrix(p2pi_judge *self)
{
    const size_t entries = p2pi_triangle(self->dim);

    if (self->precond.head->has_matrix && self->store->replaced.factor == NULL)
        self->store->replaced.factor = p2pi_arena_try(self->arena, entries * sizeof(double));
    self->store->replaced.timestamp = self->facts.timestamp;
    self->store->replaced.has_matrix = self->precond.head->has_matrix && self->store->replaced.factor != NULL;
    if (self->store->replaced.has_matrix)
        memcpy(self->store->replaced.factor, self->precond.factor, entries * sizeof(double));
}

bool
p2pi_judge_has_replaced_precond(const p2pi_judge *self, uint64_t timestamp)
{
    return timestamp != 0 && self->store->replaced.timestamp == timestamp;
}

double *
p2pi_judge_hessian(const p2pi_judge *self, bool of_replaced)
{
    const bool has_matrix = of_replaced ? self->store->replaced.has_matrix : self->precond.head->has_matrix != 0;
    const double *r = of_replaced ? self->store->replaced.factor : self->precond.factor;
    const size_t n = self->precond.dim;
    double *hessian = has_matrix ? calloc(n * n, sizeof *hessian) : NULL;

    for (size_t i = 0; hessian != NULL && i < n; i++)
        for (size_t j = i; j < n; j++)
            p2p_vec_axpy(vec(n - i, hessian + j * n + i), r[p2pi_triangle_at(n, i, j)],
                         view(n - i, r + p2pi_triangle_at(n, i, i)));
    return hessian;
}
