/*
 * Counts the runs that each member has finished in this process, so that its next node does not rejoin the previous
 * run.
 */
#include "core/node/run_count.h"

#include <p2popt/internal/swarm_details.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

enum { MEMBERS = 4096 }; /* entries of the table */

/* A hash table with linear probing. It is lock-free so that it remains usable after fork. */
static struct {
    uint64_t member; /* 0: the entry is free */
    uint32_t count;
} table[MEMBERS];

/* Returns the key of a member in the table. It is never 0, which marks a free entry. */
static uint64_t
hash_member(const p2p_swarm *swarm, size_t rank)
{
    const char *endpoint = p2p_swarm_endpoint(swarm, rank), *key = p2p_swarm_public_key(swarm, rank);
    uint8_t hash[crypto_generichash_BYTES_MIN];
    char text[512 + P2P_TEXT_MAX];
    uint64_t member;

    snprintf(text, sizeof text, "%zu %s %s", rank, key != NULL ? key : "", endpoint != NULL ? endpoint : "");
    crypto_generichash(hash, sizeof hash, (const uint8_t *)text, strlen(text), NULL, 0);
    memcpy(&member, hash, sizeof member);
    return member != 0 ? member : 1;
}

/*
 * Find or claim a member's counter in the lock-free hash table. If the table is full, a new member shares another's
 * counter, so its first run has a higher number.
 */
static uint32_t *
counter_of(uint64_t member)
{
    size_t at = (size_t)(member % MEMBERS);

    for (size_t tried = 0; tried < MEMBERS; tried++, at = (at + 1) % MEMBERS) {
        const uint64_t owner = __sync_val_compare_and_swap(&table[at].member, 0, member);

        if (owner == 0 || owner == member)
            break;
    }
    return &table[at].count;
}

uint32_t *
p2pi_run_count(const p2p_swarm *swarm, size_t rank)
{
    return counter_of(hash_member(swarm, rank));
}
