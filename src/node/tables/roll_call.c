#include "node/tables/roll_call.h"

#include "base/fail.h"
#include "data/profile_bytes.h"
#include "data/profile_shares.h"
#include "data/profile_sum.h"

#include <math.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

enum { ENTRY_BYTES = 4, OUTLINE_BYTES = 4 << 20, ALL_OUTLINES_BYTES = 16 << 20 };

/* The entries of one site in the roll call. */
typedef struct {
    uint32_t run, outline_len;
    uint8_t nonce[16], seal[16];
} answer;

enum { ANSWER_ENTRIES = sizeof(answer) / ENTRY_BYTES };

struct p2pi_roll_call {
    const p2pi_node_state *node;
    size_t nodes;
    int has_secret;
    uint8_t secret[crypto_generichash_KEYBYTES]; /* depends on the secret key and on the table */
    uint8_t *outline;
    size_t outline_len;
    answer of[]; /* by rank */
};

static p2p_status
write_outline(p2pi_roll_call *self, const p2pi_profile *site)
{
    uint8_t *bytes = malloc(OUTLINE_BYTES);
    p2pi_profile outline;
    p2pi_writer w;
    p2p_status st;

    if (bytes == NULL)
        return p2pi_fail_memory("columns", OUTLINE_BYTES);
    w = p2pi_writer_of(bytes, OUTLINE_BYTES);
    if ((st = p2pi_profile_outline(&outline, site, self->node->arena)) == P2P_OK)
        p2pi_profile_write(&w, &outline);
    self->outline_len = (size_t)(w.at - bytes);
    if (w.failed)
        st = p2p_fail(P2P_ENOTSUP, "%zu columns: expected at most %d bytes of names and levels", site->count,
                      OUTLINE_BYTES);
    else if (st == P2P_OK && (self->outline = p2pi_arena_take(self->node->arena, self->outline_len)) == NULL)
        st = P2P_ENOMEM;
    if (st == P2P_OK)
        memcpy(self->outline, bytes, self->outline_len);
    free(bytes);
    return st;
}

static void
derive_secret(p2pi_roll_call *self, const p2p_identity *identity, const void *digest, size_t len)
{
    static const char purpose[] = "p2popt seal of a table";
    crypto_generichash_state hash;

    crypto_generichash_init(&hash, (const uint8_t *)identity->secret_key, strlen(identity->secret_key),
                            sizeof self->secret);
    crypto_generichash_update(&hash, (const uint8_t *)purpose, sizeof purpose);
    crypto_generichash_update(&hash, digest, len);
    crypto_generichash_final(&hash, self->secret, sizeof self->secret);
    sodium_memzero(&hash, sizeof hash);
    self->has_secret = 1;
}

p2p_status
p2pi_roll_call_new(p2pi_roll_call **out, const p2pi_node_state *node, const p2pi_profile *site,
                   const p2p_identity *identity, const void *digest, size_t len)
{
    const size_t nodes = p2p_swarm_size(node->swarm);
    p2pi_roll_call *self = *out = p2pi_arena_take(node->arena, sizeof *self + nodes * sizeof *self->of);

    if (self == NULL)
        return P2P_ENOMEM;
    self->node = node;
    self->nodes = nodes;
    if (identity != NULL)
        derive_secret(self, identity, digest, len);
    return site != NULL ? write_outline(self, site) : P2P_OK;
}

void
p2pi_roll_call_free(p2pi_roll_call *self)
{
    if (self != NULL)
        sodium_memzero(self->secret, sizeof self->secret);
}

/* ---- bytes as entries */

static size_t
entries_for(size_t len)
{
    return (len + ENTRY_BYTES - 1) / ENTRY_BYTES;
}

static void
write_entries(double *entries, const void *bytes, size_t len)
{
    for (size_t at = 0; at < len; at += ENTRY_BYTES) {
        uint32_t word = 0;

        memcpy(&word, (const uint8_t *)bytes + at, len - at < ENTRY_BYTES ? len - at : ENTRY_BYTES);
        *entries++ = word;
    }
}

static void
read_entries(const double *entries, void *bytes, size_t len)
{
    for (size_t at = 0; at < len; at += ENTRY_BYTES) {
        const uint32_t word = (uint32_t)fmin(fmax(*entries++, 0), UINT32_MAX);

        memcpy((uint8_t *)bytes + at, &word, len - at < ENTRY_BYTES ? len - at : ENTRY_BYTES);
    }
}

/* ---- the roll call */

static p2p_status
refuse_change(const p2pi_roll_call *self)
{
    return p2p_fail(
        P2P_EREFUSED,
        "node %u: its table or its key has changed since this masked run began, and the next sum would reveal the "
        "difference: restore the table, or start all sites again",
        self->node->rank);
}

static void
seal(const p2pi_roll_call *self, answer *a)
{
    memset(a->seal, 0, sizeof a->seal);
    if (self->has_secret)
        crypto_generichash(a->seal, sizeof a->seal, a->nonce, sizeof a->nonce, self->secret, sizeof self->secret);
}

size_t
p2pi_roll_call_count(const p2pi_roll_call *self)
{
    return self->nodes * ANSWER_ENTRIES;
}

void
p2pi_roll_call_share(const p2pi_roll_call *self, double *share)
{
    answer own = { .run = self->node->run.number, .outline_len = (uint32_t)self->outline_len };

    if (self->has_secret)
        randombytes_buf(own.nonce, sizeof own.nonce);
    seal(self, &own);
    write_entries(share + self->node->rank * ANSWER_ENTRIES, &own, sizeof own);
}

/* The answer of this site may come from an earlier start. */
p2p_status
p2pi_roll_call_use(p2pi_roll_call *self, const double *sums, double *run)
{
    const answer *listed = &self->of[self->node->rank];
    uint64_t total = 0;
    answer own;

    read_entries(sums, self->of, self->nodes * sizeof *self->of);
    own = *listed;
    seal(self, &own);
    if (listed->outline_len != self->outline_len || sodium_memcmp(own.seal, listed->seal, sizeof own.seal) != 0)
        return refuse_change(self);
    *run = 0;
    for (size_t rank = 0; rank < self->nodes; rank++) {
        *run = fmax(*run, self->of[rank].run);
        total += self->of[rank].outline_len;
    }
    if (total > ALL_OUTLINES_BYTES)
        return p2p_fail(P2P_EPROTO, "the sites have %llu bytes of names and levels: expected at most %d",
                        (unsigned long long)total, ALL_OUTLINES_BYTES);
    return P2P_OK;
}

/* ---- the outlines */

static size_t
entries_before(const p2pi_roll_call *self, size_t end)
{
    size_t count = 0;

    for (size_t rank = 0; rank < end; rank++)
        count += entries_for(self->of[rank].outline_len);
    return count;
}

size_t
p2pi_outlines_count(const p2pi_roll_call *self)
{
    return entries_before(self, self->nodes);
}

void
p2pi_outlines_share(const p2pi_roll_call *self, double *share)
{
    write_entries(share + entries_before(self, self->node->rank), self->outline, self->outline_len);
}

static p2p_status
read_outline(const p2pi_roll_call *self, size_t rank, const double *sums, p2pi_profile *out)
{
    const size_t len = self->of[rank].outline_len;
    uint8_t *bytes = p2pi_arena_take(self->node->arena, len + 1);

    if (bytes == NULL)
        return P2P_ENOMEM;
    read_entries(sums + entries_before(self, rank), bytes, len);
    if (rank == self->node->rank && memcmp(bytes, self->outline, len) != 0)
        return refuse_change(self);
    return p2pi_profile_read(out, bytes, len, self->node->arena);
}

p2p_status
p2pi_outlines_use(const p2pi_roll_call *self, const double *sums, p2pi_profile *pool, size_t *rows)
{
    p2p_status st = read_outline(self, 0, sums, pool);
    p2pi_profile site;
    char them[32];

    rows[0] = (size_t)pool->rows;
    for (size_t rank = 1; rank < self->nodes && st == P2P_OK; rank++) {
        snprintf(them, sizeof them, "node %zu", rank);
        if ((st = read_outline(self, rank, sums, &site)) != P2P_OK)
            return st;
        rows[rank] = (size_t)site.rows;
        st = p2pi_profile_sum(pool, "node 0", &site, them, self->node->arena);
    }
    return st;
}
