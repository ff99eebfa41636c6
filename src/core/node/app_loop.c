/*
 * The buffers of an application-driven loop, in which the application receives a point and later reports the gradient
 * there, possibly layer by layer (reverse communication). See app_loop.h.
 */
#include "core/node/app_loop.h"

#include "core/base/fail.h"
#include "core/base/numeric/subvector.h"
#include "core/base/sized.h"

#include <p2popt/internal/problem_details.h>
#include <stdlib.h>
#include <string.h>

/* Placeholder for the mandatory gradient callback, which an application-driven loop does not have. */
static p2p_status
refuse_gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    (void)user, (void)x, (void)idx, (void)count, (void)g;
    return p2p_fail(P2P_ENOTSUP,
                    "the method calls the problem directly, so it cannot run in an application-driven loop");
}

static p2p_status
check_vectors(p2p_vec x, p2p_vec g)
{
    const uintptr_t a = (uintptr_t)x.data, b = (uintptr_t)g.data;

    if (x.data == NULL || x.dim == 0 || (x.type != P2P_F32 && x.type != P2P_F64))
        return p2p_fail(P2P_EINVAL, "application-driven loop: x is not set: expected a vector of f32 or f64");
    if (g.data != NULL && (g.dim != x.dim || g.type != x.type))
        return p2p_fail(P2P_EINVAL, "application-driven loop: g does not match x: expected %zu entries of %s", x.dim,
                        p2p_dtype_name(x.type));
    if (g.data != NULL && (a > b ? a - b : b - a) / p2p_dtype_size(x.type) < x.dim)
        return p2p_fail(P2P_EINVAL, "application-driven loop: x and g overlap: expected separate memory");
    return P2P_OK;
}

/* Build the problem that the engine needs, describing only the layers, the constants and the feasible set. */
static p2p_status
make_problem(p2pi_app_loop *self, const p2p_loop_config *own)
{
    const p2p_layer whole = { .name = "x", .rows = own->x.dim, .cols = 1, .offset = 0, .flags = 0 };
    /* Without a gradient buffer, the application updates x in place (P2P_PROBLEM_PSEUDO_GRADIENT). */
    const unsigned flags = own->g.data == NULL ? P2P_PROBLEM_PSEUDO_GRADIENT : 0;
    const p2p_problem_definition table = { .size = sizeof table,
                                           .layers = own->layer_count > 0 ? own->layers : &whole,
                                           .layer_count = own->layer_count > 0 ? own->layer_count : 1,
                                           .kind = own->kind,
                                           .flags = flags,
                                           .gradient = refuse_gradient,
                                           .smoothness = own->smoothness,
                                           .strong_convexity = own->strong_convexity,
                                           .set = own->set,
                                           .lower = own->lower,
                                           .upper = own->upper };
    size_t entries = 0;
    p2p_status st;

    /* Check the size first, because creating the problem reads one bound for each entry of the layers. */
    for (size_t i = 0; table.layers != NULL && i < table.layer_count; i++)
        entries += table.layers[i].rows * table.layers[i].cols;
    if (table.layers != NULL && entries != own->x.dim)
        return p2p_fail(P2P_EINVAL,
                        "application-driven loop: the layers have %zu entries: expected %zu, the size of x", entries,
                        own->x.dim);
    st = p2p_problem_new_custom(&self->problem, &table, NULL, own->x.type);
    if (st != P2P_OK)
        return p2pi_fail_context(st, "application-driven loop");
    p2p_problem_layers(self->problem, &self->layer_count, &self->layers);
    return P2P_OK;
}

static bool
is_like(p2p_vec v, p2p_vec x)
{
    return v.data != NULL && v.dim == x.dim && v.type == x.type;
}

/*
 * Validate the buffers that an application's optimiser shares with the method, and attach them to the problem. They
 * apply only to in-place updates.
 */
static p2p_status
take_optimiser(p2p_problem *problem, const p2p_loop_config *own)
{
    p2p_optimiser_buffers o;

    P2P_TRY(p2pi_sized_read("p2p_optimiser_buffers", own->optimiser,
                            P2PI_SIZE_WITH(p2p_optimiser_buffers, uses_second_moments), &o, sizeof o));
    if (own->g.data != NULL)
        return p2p_fail(P2P_EINVAL, "application-driven loop: g and optimiser are both set: expected one of them");
    if (o.learning_rates == NULL)
        return p2p_fail(
            P2P_EINVAL,
            "application-driven loop: optimiser->learning_rates is NULL: expected one number for each layer");
    if (!is_like(o.dual, own->x) || (o.second_moments.data != NULL && !is_like(o.second_moments, own->x)))
        return p2p_fail(P2P_EINVAL,
                        "application-driven loop: optimiser->%s does not match x: expected %zu entries of %s",
                        is_like(o.dual, own->x) ? "second_moments" : "dual", own->x.dim, p2p_dtype_name(own->x.type));
    p2p_problem_set_optimiser(problem, &o);
    return P2P_OK;
}

p2p_status
p2pi_app_loop_init(p2pi_app_loop *self, const p2p_loop_config *given)
{
    p2p_loop_config own;

    P2P_TRY(p2pi_sized_read("p2p_loop_config", given, P2PI_SIZE_WITH(p2p_loop_config, optimiser), &own, sizeof own));
    P2P_TRY(check_vectors(own.x, own.g));
    P2P_TRY(make_problem(self, &own));
    if (own.optimiser != NULL)
        P2P_TRY(take_optimiser(self->problem, &own));
    self->x = self->g = self->point = own.x;
    self->common_app_state = own.common_app_state;
    self->point.data = calloc(own.x.dim, p2p_dtype_size(own.x.type));
    self->g.data = own.g.data != NULL ? own.g.data : self->point.data;
    self->awaited = calloc(self->layer_count, 1);
    if (self->point.data == NULL || self->awaited == NULL)
        return p2pi_fail_memory("application-driven loop", own.x.dim * p2p_dtype_size(own.x.type));
    p2p_vec_copy(self->point, p2p_view_of(own.x));
    /* A prox step of size 0 projects x_0 onto the feasible set. */
    return p2p_problem_prox(self->problem, 0, self->point);
}

void
p2pi_app_loop_clear(p2pi_app_loop *self)
{
    p2p_problem_destroy(&self->problem);
    free(self->point.data);
    free(self->awaited);
}

p2p_view
p2pi_app_loop_give_point(p2pi_app_loop *self)
{
    p2p_vec_copy(self->x, p2p_view_of(self->point));
    memset(self->awaited, 1, self->layer_count);
    return p2p_view_of(self->point);
}

bool
p2pi_app_loop_awaits_all(const p2pi_app_loop *self)
{
    return self->problem != NULL && memchr(self->awaited, 0, self->layer_count) == NULL;
}

bool
p2pi_app_loop_is_partial(const p2pi_app_loop *self)
{
    return memchr(self->awaited, 0, self->layer_count) != NULL && memchr(self->awaited, 1, self->layer_count) != NULL;
}

static p2p_vec
layer_of(p2p_vec v, const p2p_layer *layer)
{
    return p2pi_subvector(v, layer->offset, layer->rows * layer->cols);
}

/* Returns true if the application updates x itself. The gradient is then the point minus the new x. */
static bool
is_in_place(const p2pi_app_loop *self)
{
    return self->g.data == self->point.data;
}

/* Refuse a gradient that is not finite before the method can send it to the neighbours. */
static p2p_status
check_layer(const p2pi_app_loop *self, const p2p_layer *layer)
{
    const p2p_view given = p2p_view_of(layer_of(is_in_place(self) ? self->x : self->g, layer));
    const size_t bad = p2p_vec_first_nonfinite(given);

    if (bad == given.dim)
        return P2P_OK;
    return p2p_fail(P2P_ENONFINITE, "application-driven loop: the gradient is not finite in layer %s, entry %zu",
                    layer->name, bad);
}

static void
pass_layer(p2pi_app_loop *self, size_t i, p2pi_machine *machine)
{
    const p2p_vec g = layer_of(self->g, &self->layers[i]);
    const p2p_view x = p2p_view_of(layer_of(self->x, &self->layers[i]));

    if (is_in_place(self))
        p2p_vec_sub(g, p2p_view_of(g), x);
    self->awaited[i] = 0;
    p2pi_machine_gradient(machine, i);
}

/* Fast path that takes the whole gradient in one pass. Returns false if the layers must be taken one by one. */
static bool
take_whole(p2pi_app_loop *self, p2pi_machine *machine)
{
    const p2p_view given = p2p_view_of(is_in_place(self) ? self->x : self->g);

    if (!p2pi_app_loop_awaits_all(self) || p2p_vec_first_nonfinite(given) < given.dim)
        return false;
    if (is_in_place(self))
        p2p_vec_sub(self->g, p2p_view_of(self->g), given);
    memset(self->awaited, 0, self->layer_count);
    p2pi_machine_gradient(machine, P2P_ALL_LAYERS);
    return true;
}

/*
 * Validate all layers before passing any on, so that the application can recompute them all after an error.
 * Validation is skipped if a convergence check or the method is probing a point and handles non-finite values itself.
 */
static p2p_status
take_layers(p2pi_app_loop *self, size_t first, size_t end, p2pi_machine *machine)
{
    for (size_t i = first; i < end; i++)
        if (self->awaited[i] && !p2pi_machine_tests_gradient(machine))
            P2P_TRY(check_layer(self, &self->layers[i]));
    for (size_t i = first; i < end; i++)
        if (self->awaited[i])
            pass_layer(self, i, machine);
    return P2P_OK;
}

/* Pass a layer of the application's gradient to the machine, or all awaited layers for P2P_ALL_LAYERS. */
p2p_status
p2pi_app_loop_take(p2pi_app_loop *self, size_t layer, p2pi_machine *machine)
{
    if (self->problem == NULL)
        return p2p_fail(P2P_EINVAL, "the node computes its gradients itself: set config.loop, or use p2p_node_step");
    if (layer == P2P_ALL_LAYERS)
        return take_whole(self, machine) ? P2P_OK : take_layers(self, 0, self->layer_count, machine);
    if (layer >= self->layer_count)
        return p2p_fail(P2P_EINVAL, "layer %zu: expected 0 to %zu", layer, self->layer_count - 1);
    if (!self->awaited[layer])
        return p2p_fail(P2P_EINVAL, "layer %zu was not expected: report it once after each P2P_EVENT_GRADIENT",
                        layer);
    return take_layers(self, layer, layer + 1, machine);
}
