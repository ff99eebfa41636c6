/*
 * Implements vector attacks as message filters. An attack computes its vector from a *scene*, which holds what it
 * knows of the honest nodes. That comes from the *board*, on which the nodes of one process post their vectors, or
 * otherwise from the vectors last received. See attack_filter.h.
 */
#include "core/attack/attack_filter.h"

#include <math.h>
#include <stdlib.h>

static const uint32_t model_kind = UINT32_MAX; /* on the board: the point of the gradients */

/* Combine a round and a hop into one increasing number. It starts at 1, since a new board has 0 for "none yet". */
static uint64_t
hop_of(uint32_t round, uint32_t hop)
{
    return ((uint64_t)round << 32 | hop) + 1;
}

static bool
drifts(const p2pi_role *self)
{
    return p2pi_attack_sees(self->attack) == P2PI_SEES_OPTIMUM || p2pi_attack_sees(self->attack) == P2PI_SEES_ORIGIN;
}

static void
observe(void *user, const p2p_passing *what)
{
    const p2pi_role *self = user;

    if (self->board == NULL && self->received != NULL)
        p2pi_board_post(self->received, what->node, 0, what->kind, what->x);
    if (self->board == NULL || self->is_byzantine[self->rank])
        return;
    p2pi_board_post(self->board, what->node, hop_of(what->round, what->hop), what->kind, what->x);
    if (self->model.data != NULL && drifts(self))
        p2pi_board_post(self->board, what->node, hop_of(what->round, what->hop), model_kind, self->model);
}

static int
ready(void *user, uint32_t round, uint32_t hop)
{
    const p2pi_role *self = user;

    if (self->board == NULL)
        return 1;
    p2pi_board_close(self->board, self->rank, hop_of(round, hop));
    return !self->is_byzantine[self->rank] || p2pi_board_complete(self->board, hop_of(round, hop));
}

/* ---- the scene. Its buffer holds a weight per node, a view per node, a vector per node, and finally one model */

static bool
reserve(p2pi_role *self, p2p_view shape)
{
    const size_t bytes =
        (self->nodes + 1) * (sizeof(double) + sizeof(p2p_view) + shape.dim * p2p_dtype_size(shape.type));

    if (bytes <= self->scene_bytes)
        return true;
    free(self->scene);
    self->scene = malloc(bytes);
    self->scene_bytes = self->scene != NULL ? bytes : 0;
    return self->scene != NULL;
}

static p2p_view *
views_of(const p2pi_role *self)
{
    return (p2p_view *)((double *)self->scene + self->nodes);
}

static p2p_vec
space_of(const p2pi_role *self, p2p_view shape, size_t i)
{
    char *entries = (char *)(views_of(self) + self->nodes);

    return (p2p_vec){ entries + i * shape.dim * p2p_dtype_size(shape.type), shape.dim, shape.type };
}

/* Returns the vector of an honest node. No data: it is unknown. */
static p2p_view
honest_vector(const p2pi_role *self, const p2p_passing *what, size_t node)
{
    const p2p_vec v = space_of(self, what->x, node);
    const int known = self->board != NULL
                          ? p2pi_board_read(self->board, node, hop_of(what->round, what->hop), what->kind, v)
                          : p2pi_board_read(self->received, node, 0, what->kind, v);

    return known && !self->is_byzantine[node] ? p2p_view_of(v) : (p2p_view){ 0 };
}

static void
add_node(const p2pi_role *self, const p2p_passing *what, size_t node, double weight, p2pi_attack_scene *scene)
{
    const p2p_view v = honest_vector(self, what, node);

    scene->attacker_weight += self->is_byzantine[node] ? weight : 0;
    if (v.data == NULL)
        return;
    views_of(self)[scene->honest] = v;
    ((double *)self->scene)[scene->honest++] = weight;
}

/*
 * Returns an honest node's model if one is on the board, and otherwise this node's. They differ because a Byzantine
 * root aggregates its true gradient instead of the forged one.
 */
static p2p_view
honest_model(const p2pi_role *self, const p2p_passing *what)
{
    const p2p_vec x = space_of(self, what->x, self->nodes);

    if (self->model.dim != what->x.dim)
        return (p2p_view){ 0 };
    for (size_t i = 0; i < self->nodes && self->board != NULL; i++)
        if (p2pi_board_read(self->board, i, hop_of(what->round, what->hop), model_kind, x))
            return p2p_view_of(x);
    return self->model;
}

static void
add_drift_scene(const p2pi_role *self, const p2p_passing *what, p2pi_attack_scene *scene)
{
    const p2p_neighbourhood near = p2p_topology_at(self->topology, what->receiver);

    for (size_t i = 0, k = 0; i < self->nodes; i++)
        add_node(self, what, i, k < near.degree && near.peers[k] == i ? near.weights[k++] : 0, scene);
    scene->target = honest_vector(self, what, what->receiver);
    scene->model = honest_model(self, what);
    if (self->optimum.dim == what->x.dim)
        scene->optimum = p2p_view_of(self->optimum);
}

static void
add_nodes(const p2pi_role *self, const p2p_passing *what, p2pi_attack_scene *scene)
{
    scene->vectors = views_of(self);
    scene->weights = self->scene;
    if (drifts(self))
        add_drift_scene(self, what, scene);
    else if (p2pi_attack_sees(self->attack) == P2PI_SEES_ALL)
        for (size_t i = 0; i < self->nodes; i++)
            add_node(self, what, i, 1, scene);
    else if ((scene->target = honest_vector(self, what, what->receiver)).data != NULL) {
        const p2p_neighbourhood near = p2p_topology_at(self->topology, what->receiver);

        for (size_t k = 0; k < near.degree; k++)
            add_node(self, what, near.peers[k], near.weights[k], scene);
    }
}

/* Clamp the entries, because aggregators reject larger ones and the attack would then have no effect. */
static void
limit_entries(p2p_vec v)
{
    const double most = v.type == P2P_F64 ? 1e150 : 1e18;

    for (size_t i = 0; i < v.dim; i++) {
        const double x = p2p_vec_get(p2p_view_of(v), i);

        if (!(fabs(x) <= most))
            p2p_vec_set(v, i, x < 0 ? -most : most);
    }
}

/* The node's first model stands for x_0. Without memory for it, the attack uses 0. */
static void
note_origin(p2pi_role *self, const p2p_passing *what)
{
    const p2p_view x = self->model.data != NULL ? self->model : what->x;

    if (p2pi_attack_sees(self->attack) != P2PI_SEES_ORIGIN || what->kind != 0 || self->optimum.data != NULL)
        return;
    if ((self->optimum.data = malloc(x.dim * p2p_dtype_size(x.type))) == NULL)
        return;
    self->optimum = (p2p_vec){ self->optimum.data, x.dim, x.type };
    p2p_vec_copy(self->optimum, x);
}

/* The filter callback: writes the attack's replacement for an outgoing vector, and returns whether there is one. */
static int
change(void *user, const p2p_passing *what, p2p_vec out)
{
    p2pi_role *self = user;
    p2pi_attack_scene scene = { .own = what->x,
                                .nodes = self->nodes,
                                .attackers = self->byzantine,
                                .receiver = what->receiver,
                                .seed = self->seed,
                                .node = what->node,
                                .round = what->round,
                                .push = p2p_view_of(self->push),
                                .gradients = self->model.data != NULL,
                                .kind = what->kind };

    note_origin(self, what);
    if (p2pi_attack_sees(self->attack) && reserve(self, what->x))
        add_nodes(self, what, &scene);
    if (p2pi_attack_apply(self->attack, &scene, out) != P2P_OK)
        return 0;
    limit_entries(out);
    return 1;
}

p2p_status
p2pi_role_make_filter(p2pi_role *role, const p2p_topology *topology, uint64_t seed)
{
    const p2pi_attack *attack = p2pi_role_attack(role);

    role->topology = topology;
    role->seed = seed;
    role->filter = (p2p_filter){
        .size = sizeof role->filter, .name = role->name, .user = role, .observe = observe, .ready = ready
    };
    if (attack == NULL || p2pi_attack_tactic(attack) != P2PI_TACTIC_VALUE)
        return P2P_OK;
    role->filter.change = change;
    role->filter.flags =
        (p2pi_attack_divides(attack) ? P2P_FILTER_EACH : 0) | (p2pi_attack_sees(attack) ? P2P_FILTER_HEARS : 0);
    return p2pi_attack_sees(attack) ? p2pi_board_new(&role->received, role->nodes, 1) : P2P_OK;
}
