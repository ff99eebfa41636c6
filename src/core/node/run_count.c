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
hash_member(const p2p_swarm *swarm, size_t rank, const char *suffix)
{
    const char *endpoint = p2p_swarm_endpoint(swarm, rank), *key = p2p_swarm_public_key(swarm, rank);
    uint8_t hash[crypto_generichash_BYTES_MIN];
    char text[512 + 2 * P2P_TEXT_MAX];
    uint64_t member;

    snprintf(text, sizeof text, "%zu %s %s%s", rank, key != NULL ? key : "", endpoint != NULL ? endpoint : "",
             suffix);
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
    return counter_of(hash_member(swarm, rank, ""));
}

/* Record that this member begins a run. A second entry holds the number of the member's first run under this name. */
bool
p2pi_run_repeats_name(const p2p_swarm *swarm, size_t rank)
{
    char suffix[P2P_TEXT_MAX + 1];

    snprintf(suffix, sizeof suffix, " %s", p2p_swarm_get(swarm, "name"));
    const uint32_t finished = __atomic_load_n(p2pi_run_count(swarm, rank), __ATOMIC_RELAXED);
    uint32_t *entry = counter_of(hash_member(swarm, rank, suffix));
    const uint32_t first = __sync_val_compare_and_swap(entry, 0, finished + 1);

    return first != 0 && first <= finished;
}
