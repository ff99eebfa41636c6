/* The pooled driver of replica_pool.h. It uses no test framework, so that a fuzzer can share it. */
#include "replica_pool.h"

#include <math.h>
#include <stdlib.h>

static void
require(bool condition)
{
    if (!condition)
        abort();
}

/* Each node pulls every entry towards another centre, with a force that is not linear. */
static p2p_status
gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    (void)idx, (void)count;
    for (size_t k = 0; k < x.dim; k++) {
        const double distance = p2p_vec_get(x, k) - sin((double)(1 + (size_t)user + 5 * k));

        p2p_vec_set(g, k, (double)(1 + k % 4) * distance + tanh(distance));
    }
    return P2P_OK;
}

static void *
take(void *arena, const char *name, size_t bytes)
{
    (void)name;
    return p2pi_arena_take(arena, bytes);
}

static p2p_problem *
new_problem(const char *spec, size_t dim, const char *set, size_t rank)
{
    const p2p_layer layer = { .name = "x", .rows = dim, .cols = 1 };
    const p2p_problem_definition table = {
        .size = sizeof table, .layers = &layer, .layer_count = 1, .gradient = gradient, .set = set
    };
    p2p_problem *problem;

    if (spec != NULL)
        require(p2p_problem_new_builtin(&problem, spec, NULL, P2P_F64, rank, POOL_NODES, 1) == P2P_OK);
    else
        require(p2p_problem_new_custom(&problem, &table, (void *)rank, P2P_F64) == P2P_OK);
    return problem;
}

void
pool_open(replica_pool *self, const char *spec, size_t dim, const char *set, double tolerance)
{
    *self = (replica_pool){ 0 };
    require(p2pi_arena_new(&self->arena) == P2P_OK);
    p2pi_lbfgs_memory memory = { .take = take, .user = self->arena, .dim = dim };

    self->g = p2pi_lbfgs_vectors(&memory, NULL, 1);
    for (size_t rank = 0; rank < POOL_NODES; rank++) {
        p2pi_lbfgs_replica *replica = &self->replicas[rank];
        const p2pi_replica_config config = { .problem = self->problems[rank] = new_problem(spec, dim, set, rank),
                                             .start = p2p_view_of(self->g),
                                             .nodes = POOL_NODES,
                                             .budget = 1 << 18,
                                             .tolerance = tolerance };

        require(p2p_problem_dim(config.problem) == dim);
        require(p2pi_replica_init(replica, &config, &memory) == P2P_OK);
        require(p2pi_replica_connect(replica, POOL_NODES, &memory) == P2P_OK);
        require((self->messages[rank] = p2pi_arena_take(self->arena, p2pi_replica_bound(replica))) != NULL);
        p2pi_replica_regroup(replica, POOL_NODES);
        p2pi_replica_start(replica, config.start);
    }
}

void
pool_close(replica_pool *self)
{
    for (size_t rank = 0; rank < POOL_NODES; rank++)
        p2p_problem_destroy(&self->problems[rank]);
    p2pi_arena_destroy(&self->arena);
}

void
pool_write(replica_pool *self)
{
    for (uint32_t rank = 0; rank < POOL_NODES; rank++) {
        p2pi_lbfgs_replica *replica = &self->replicas[rank];

        p2pi_replica_round(replica, p2p_random_open(1, rank, self->round, P2P_STREAM_METHOD));
        for (p2p_view x; (x = p2pi_local_terms_point(&replica->local)).data != NULL;) {
            if (p2p_problem_grad(self->problems[rank], x, NULL, 0, self->g) != P2P_OK)
                p2p_vec_fill(self->g, NAN);
            p2pi_local_terms_take(&replica->local, p2p_view_of(self->g), NAN);
        }
        self->lengths[rank] = p2pi_replica_write(replica, rank, P2PI_TO_EVERYONE, self->messages[rank]);
        require(self->lengths[rank] <= p2pi_replica_bound(replica));
    }
    self->round++;
}

p2p_status
pool_read(replica_pool *self, size_t rank)
{
    for (size_t source = 0; source < POOL_NODES; source++)
        P2P_TRY(p2pi_replica_read(&self->replicas[rank], source, self->messages[source], self->lengths[source]));
    p2pi_replica_finish(&self->replicas[rank]);
    return P2P_OK;
}

void
pool_trip(replica_pool *self)
{
    pool_write(self);
    for (size_t rank = 0; rank < POOL_NODES; rank++)
        require(pool_read(self, rank) == P2P_OK);
}
