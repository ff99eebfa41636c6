/*
 * The input alters one message of gossip-lbfgs. A valid message needs the digest of the model, so the input is applied
 * to one that a real replica has written. Whatever the nodes accept, they must agree, and keep their point finite and
 * feasible.
 *
 *     shape (1 byte)   the row of `shapes`
 *     trip (1 byte)    bit 7: the low bits are a p2pi_trip_kind, whose first trip is altered; else they count trips.
 *                      bit 6: the nodes regroup first, so the message is a restart point
 *     cut (1 byte)     bytes that are removed from its end
 *     mask             the rest, which is XORed with the message and may extend it
 */
#include "core/problem/limits.h"
#include "replica_pool.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum { HEAD = 3, BY_KIND = 0x80, REGROUPS = 0x40, TRIPS_MAX = 40, TRIPS_AFTER = 4 };

static const struct {
    const char *spec;
    size_t dim;
    const char *set;
} shapes[] = { { NULL, 3, NULL },
               { NULL, 6, "box:lo=-0.2,hi=0.2" },
               { NULL, P2PI_SMALL_DIM_MAX + 1, "l1:lambda=0.1" },
               { "quadratic:dim=5", 5, NULL } };

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

static void
require(bool condition)
{
    if (!condition)
        abort();
}

static void
reach_trip(replica_pool *pool, uint8_t trip)
{
    const unsigned number = trip % REGROUPS;

    for (unsigned done = 0; done < TRIPS_MAX; done++) {
        if (number == (trip & BY_KIND ? pool->replicas->s->plan.kind : done))
            break;
        pool_trip(pool);
    }
    for (size_t rank = 0; (trip & REGROUPS) && rank < POOL_NODES; rank++)
        p2pi_replica_regroup(&pool->replicas[rank], POOL_NODES);
}

static void
check_points(const replica_pool *pool)
{
    const p2p_vec x = pool->replicas->model.x;

    for (size_t rank = 0; rank < POOL_NODES; rank++)
        require(memcmp(x.data, pool->replicas[rank].model.x.data, x.dim * sizeof(double)) == 0);
    for (size_t k = 0; k < x.dim; k++) {
        const p2pi_limits l = p2pi_limits_of(pool->problems[0], k);
        const double entry = p2pi_doubles_of(x)[k];

        require(isfinite(entry) && entry >= l.lower && entry <= l.upper);
    }
}

/* As the route does, all nodes regroup if one has refused a message. */
static void
read_all(replica_pool *pool)
{
    size_t refusals = 0;

    for (size_t rank = 0; rank < POOL_NODES; rank++)
        refusals += pool_read(pool, rank) != P2P_OK;
    require(refusals == 0 || refusals == POOL_NODES);
    for (size_t rank = 0; refusals > 0 && rank < POOL_NODES; rank++)
        p2pi_replica_regroup(&pool->replicas[rank], POOL_NODES);
    check_points(pool);
}

static void
alter_trip(replica_pool *pool, size_t cut, const uint8_t *mask, size_t mask_len)
{
    pool_write(pool);
    uint8_t *original = pool->messages[1];
    const size_t kept = pool->lengths[1] - MIN(cut, pool->lengths[1]), len = MAX(kept, mask_len);
    uint8_t *altered = calloc(MAX(len, 1), 1);

    require(altered != NULL);
    memcpy(altered, original, kept);
    for (size_t i = 0; i < mask_len; i++)
        altered[i] ^= mask[i];
    pool->messages[1] = altered;
    pool->lengths[1] = len;
    read_all(pool);
    pool->messages[1] = original;
    free(altered);
}

int
LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    replica_pool pool;

    if (len < HEAD)
        return 0;
    const size_t shape = bytes[0] % (sizeof shapes / sizeof *shapes);

    pool_open(&pool, shapes[shape].spec, shapes[shape].dim, shapes[shape].set, NAN);
    reach_trip(&pool, bytes[1]);
    alter_trip(&pool, bytes[2], bytes + HEAD, len - HEAD);
    for (size_t trip = 0; trip < TRIPS_AFTER; trip++) {
        pool_write(&pool);
        read_all(&pool);
    }
    pool_close(&pool);
    return 0;
}
