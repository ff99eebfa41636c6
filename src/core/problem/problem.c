/*
 * The problem object, and the construction of user-defined problems. The p2p_ functions are documented in
 * p2popt/problem.h and p2popt/internal/node_details.h.
 */
#include "core/problem/problems.h"

#include "core/base/fail.h"
#include "core/base/numeric/subvector.h"
#include "core/base/sized.h"

#include <p2popt/internal/node_details.h>
#include <p2popt/internal/problem_details.h>
#include <p2popt/unstable/method_details.h>
#include <stdckdint.h>
#include <stdlib.h>
#include <sys/param.h>

p2p_status
p2pi_problem_make_scratch(p2p_problem *self)
{
    if (self->samples > 0 &&
        (self->permutation = p2pi_arena_array(self->arena, self->samples, sizeof *self->permutation)) == NULL)
        return P2P_ENOMEM;
    if (self->type == P2P_F64 || self->vt == NULL)
        return P2P_OK;
    self->x = p2pi_arena_array(self->arena, self->dim, sizeof *self->x);
    self->g = p2pi_arena_array(self->arena, self->dim, sizeof *self->g);
    return self->x && self->g ? P2P_OK : P2P_ENOMEM;
}

enum {
    DEFINITION_FLAGS = P2P_PROBLEM_CONSENSUS | P2P_PROBLEM_PROX | P2P_PROBLEM_NEURAL_NETWORK |
                       P2P_PROBLEM_PSEUDO_GRADIENT | P2P_PROBLEM_NONCONVEX | P2P_PROBLEM_STRICTLY_CONVEX
};

/* Validate the vtable of a user-defined problem. Its layers must be contiguous, and their size must not overflow. */
static p2p_status
check_table(const p2p_problem_definition *table)
{
    size_t offset = 0;

    if (table->gradient == NULL || table->layers == NULL || table->layer_count == 0)
        return p2p_fail(P2P_EINVAL, "problem vtable: gradient and at least one layer are required");
    if (table->kind != P2P_MINIMISATION && table->kind != P2P_VARIATIONAL_INEQUALITY)
        return p2p_fail(P2P_EINVAL,
                        "problem vtable: kind %d: expected P2P_MINIMISATION or P2P_VARIATIONAL_INEQUALITY",
                        (int)table->kind);
    if (table->flags & ~(unsigned)DEFINITION_FLAGS)
        return p2p_fail(P2P_EINVAL, "problem vtable: flags %#x: expected only flags from p2popt/problem.h",
                        table->flags);
    if (table->set != NULL && table->prox != NULL)
        return p2p_fail(P2P_EINVAL, "problem vtable: set and prox: expected at most one of them");
    if ((table->lower != NULL || table->upper != NULL) && table->prox != NULL)
        return p2p_fail(P2P_EINVAL, "problem vtable: bounds and prox: expected at most one of them");
    for (size_t i = 0; i < table->layer_count; i++) {
        const p2p_layer *layer = &table->layers[i];
        size_t entries;
        const bool is_described =
            layer->name != NULL && layer->rows != 0 && layer->cols != 0 && layer->offset == offset;

        if (!is_described || ckd_mul(&entries, layer->rows, layer->cols) || ckd_add(&offset, offset, entries))
            return p2p_fail(P2P_EINVAL, "problem vtable: layer %zu: expected a name, rows and cols, and offset %zu",
                            i, offset);
    }
    if (offset > PTRDIFF_MAX / sizeof(double))
        return p2p_fail(P2P_EINVAL, "problem vtable: %zu entries: expected at most %zu", offset,
                        PTRDIFF_MAX / sizeof(double));
    return P2P_OK;
}

/* Bounds belong to a domain, so a vtable without a set gets the set "none". */
static p2p_status
open_set(p2p_problem *self, const p2p_problem_definition *table)
{
    P2P_TRY(p2pi_problem_set(self, table->set != NULL ? table->set : "none"));
    if (table->lower == NULL && table->upper == NULL)
        return P2P_OK;
    P2P_TRY(p2pi_domain_set_bounds(&self->domain, self->arena, table->lower, table->upper));
    self->flags |= self->domain.active ? P2P_PROBLEM_PROX : 0;
    return P2P_OK;
}

/* The layers and the set are copied, so the vtable's pointers to them are not used again. */
static p2p_status
open_table(p2p_problem *self, const p2p_problem_definition *table)
{
    self->flags = table->flags | (table->prox != NULL ? P2P_PROBLEM_PROX : 0) |
                  (table->kind == P2P_VARIATIONAL_INEQUALITY ? P2P_PROBLEM_VI : 0);
    self->samples = table->samples;
    self->smoothness = table->smoothness;
    self->convexity = table->strong_convexity;
    for (const p2p_layer *l = table->layers; l < table->layers + table->layer_count; l++) {
        const char *name = p2pi_arena_text(self->arena, l->name);

        if (name == NULL || p2pi_problem_layer(self, name, l->rows, l->cols, l->flags) != P2P_OK)
            return P2P_ENOMEM; /* check_table has excluded an overflow */
    }
    return open_set(self, table);
}

p2p_status
p2p_problem_new_custom(p2p_problem **out, const p2p_problem_definition *given, void *user, p2p_dtype type)
{
    p2p_problem_definition table;
    p2p_problem *self;
    p2p_status st;

    *out = NULL;
    P2P_TRY(p2pi_sized_read("problem vtable", given, P2PI_SIZE_WITH(p2p_problem_definition, upper), &table,
                            sizeof table));
    P2P_TRY(check_table(&table));
    if ((self = calloc(1, sizeof *self)) == NULL)
        return p2pi_fail_memory("problem", sizeof *self);
    *self = (p2p_problem){ .user = table, .user_data = user, .type = type, .weight = 1, .spec = "callback" };
    st = p2pi_arena_new(&self->arena);
    if (st == P2P_OK)
        st = open_table(self, &table);
    if (st == P2P_OK)
        st = p2pi_problem_make_scratch(self);
    if (st != P2P_OK)
        p2p_problem_destroy(&self);
    *out = self;
    return st;
}

p2p_problem *
p2p_problem_share(p2p_problem *self)
{
    self->other_owners++;
    return self;
}

void
p2p_problem_destroy(p2p_problem **self)
{
    if (*self != NULL && (*self)->other_owners-- == 0) {
        p2pi_arena_destroy(&(*self)->arena);
        free(*self);
    }
    *self = NULL;
}

/* A problem needs this function, but the gradient of a range depends on the entries outside it. */
static p2p_status
no_gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    (void)user, (void)x, (void)idx, (void)count, (void)g;
    return p2p_fail(P2P_ENOTSUP, "a subset of the layers has no separate gradient: use the point functions");
}

static p2p_optimiser_buffers
optimiser_of_range(const p2p_problem *whole, size_t from, size_t dim)
{
    p2p_optimiser_buffers range = whole->optimiser;

    range.dual = p2pi_subvector(range.dual, from, dim);
    if (range.second_moments.data != NULL)
        range.second_moments = p2pi_subvector(range.second_moments, from, dim);
    for (size_t i = 1; i < whole->layer_count && whole->layers[i].offset <= from; i++)
        range.learning_rates++;
    return range;
}

/*
 * Create a problem that describes `dim` entries starting at `from`. A partly covered layer becomes a single column.
 */
p2p_status
p2pi_problem_of_range(p2p_problem **out, const p2p_problem *whole, size_t from, size_t dim)
{
    p2p_layer *layers = malloc(whole->layer_count * sizeof *layers);
    p2p_problem_definition table = { .size = sizeof table,
                                     .layers = layers,
                                     .layer_count = 0,
                                     .samples = whole->samples,
                                     .kind = whole->flags & P2P_PROBLEM_VI ? P2P_VARIATIONAL_INEQUALITY
                                                                           : P2P_MINIMISATION,
                                     .flags = whole->flags & DEFINITION_FLAGS,
                                     .gradient = no_gradient };
    p2p_status st;

    if (layers == NULL)
        return p2pi_fail_memory("problem", whole->layer_count * sizeof *layers);
    for (const p2p_layer *l = whole->layers; l < whole->layers + whole->layer_count; l++) {
        const size_t first = MAX(l->offset, from), end = MIN(l->offset + l->rows * l->cols, from + dim);
        const size_t cols = end - first == l->rows * l->cols ? l->cols : 1;

        if (first < end)
            layers[table.layer_count++] = (p2p_layer){
                .name = l->name, .rows = (end - first) / cols, .cols = cols, .offset = first - from, .flags = l->flags
            };
    }
    st = p2p_problem_new_custom(out, &table, NULL, whole->type);
    free(layers);
    if (st == P2P_OK && whole->optimiser.size > 0)
        (*out)->optimiser = optimiser_of_range(whole, from, dim);
    return st;
}

/* ---- what it is */

bool
p2pi_problem_is_built_in(const p2p_problem *self)
{
    return self->vt != NULL;
}

void
p2p_problem_set_optimiser(p2p_problem *self, const p2p_optimiser_buffers *optimiser)
{
    self->optimiser = *optimiser;
}

const p2p_optimiser_buffers *
p2p_problem_optimiser(const p2p_problem *self)
{
    return self->optimiser.size > 0 ? &self->optimiser : NULL;
}

size_t
p2p_problem_dim(const p2p_problem *self)
{
    return self->dim;
}

p2p_dtype
p2p_problem_type(const p2p_problem *self)
{
    return self->type;
}

size_t
p2p_problem_samples(const p2p_problem *self)
{
    return self->samples;
}

unsigned
p2p_problem_flags(const p2p_problem *self)
{
    return self->flags;
}

const char *
p2p_problem_spec(const p2p_problem *self)
{
    return self->spec;
}

/* A classifier may have guessed its positive class. The tool prints this text, so that a user can check it. */
const char *
p2p_problem_notice(const p2p_problem *self)
{
    return self->notice != NULL ? self->notice : "";
}

const char *
p2p_problem_entry_name(const p2p_problem *self, size_t k)
{
    return self->entry_names != NULL && k < self->dim ? self->entry_names[k] : NULL;
}

int
p2p_problem_is_matrix(const p2p_problem *self)
{
    return self->data != NULL && (self->vt->traits & P2PI_PROBLEM_VALUES) && (self->flags & P2P_PROBLEM_VI);
}

void
p2p_problem_layers(const p2p_problem *self, size_t *count, const p2p_layer **layers)
{
    *count = self->layer_count;
    *layers = self->layers;
}

double
p2p_problem_noise_limit(const p2p_problem *self, p2p_view g)
{
    return p2pi_noise_limit(&self->noise, g);
}
