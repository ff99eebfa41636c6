/*
 * Shows that two builds compute the same model of gossip-lbfgs from the same messages. `replayed_trips record` writes
 * the messages of several runs. Without an argument, the program reads them, and prints a digest of every trial point.
 */
#include "replica_pool.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

enum { TRIPS_MAX = 200 };

/* They cover the certificate, both final tests, bounds and a 1-norm. */
static const struct {
    const char *spec, *set;
    size_t dim;
} runs[] = { { "quadratic:dim=60", NULL, 60 },
             { NULL, NULL, 20 },
             { NULL, NULL, 300 },
             { NULL, "box:lo=-0.2,hi=0.2", 20 },
             { NULL, "l1:lambda=0.3", 300 } };

static bool
write_messages(const replica_pool *pool)
{
    for (size_t rank = 0; rank < POOL_NODES; rank++)
        if (fwrite(&pool->lengths[rank], sizeof(size_t), 1, stdout) != 1 ||
            fwrite(pool->messages[rank], pool->lengths[rank], 1, stdout) != 1)
            return false;
    return true;
}

static bool
replace_messages(replica_pool *pool)
{
    for (size_t rank = 0; rank < POOL_NODES; rank++)
        if (fread(&pool->lengths[rank], sizeof(size_t), 1, stdin) != 1 ||
            pool->lengths[rank] > p2pi_replica_bound(pool->replicas) ||
            fread(pool->messages[rank], pool->lengths[rank], 1, stdin) != 1)
            return false;
    return true;
}

/* Returns false unless the run reaches its verdict without a mismatch. */
static bool
run_trips(replica_pool *pool, bool records)
{
    const p2pi_lbfgs_replica *first = pool->replicas;

    while (!first->is_acknowledged && first->s->mismatches == 0 && pool->round < TRIPS_MAX) {
        pool_write(pool);
        if (!(records ? write_messages(pool) : replace_messages(pool)))
            return false;
        for (size_t rank = 0; rank < POOL_NODES; rank++)
            if (pool_read(pool, rank) != P2P_OK)
                return false;
        if (!records)
            printf("%" PRIu32 " %08" PRIx32 "\n", pool->round, p2pi_trip_code_digest(&first->code, first->s->plan));
    }
    return first->is_acknowledged;
}

int
main(int argc, char **argv)
{
    for (size_t i = 0; i < sizeof runs / sizeof *runs; i++) {
        replica_pool pool;

        pool_open(&pool, runs[i].spec, runs[i].dim, runs[i].set, NAN);
        const bool has_verdict = run_trips(&pool, argc > 1);

        pool_close(&pool);
        if (!has_verdict) {
            fprintf(stderr, "%s: run %zu has no common verdict\n", argv[0], i);
            return EXIT_FAILURE;
        }
    }
    return EXIT_SUCCESS;
}
