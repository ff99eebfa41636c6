#include "node/agreement/sum_history.h"

#include "base/grow.h"

#include <sodium.h>

/* The constant stands for the entry in the list, and for the overhead of malloc. */
static size_t
bytes_of(p2pi_sum_result result)
{
    return result.count * sizeof *result.sums + 64;
}

/* Free the oldest results, until the others have at most `bytes`. The last `kept` results stay. */
static void
shrink(p2pi_sum_history *self, size_t bytes, size_t kept)
{
    const size_t stored = self->number - self->oldest;
    size_t freed = 0;

    for (; freed + kept < stored && self->bytes > bytes; freed++) {
        self->bytes -= bytes_of(self->results[freed]);
        free(self->results[freed].sums);
    }
    if (freed > 0)
        memmove(self->results, self->results + freed, (stored - freed) * sizeof *self->results);
    self->oldest += (uint32_t)freed;
}

void
p2pi_sum_history_clear(p2pi_sum_history *self)
{
    shrink(self, 0, 0);
    free(self->results);
    *self = (p2pi_sum_history){ 0 };
}

p2p_status
p2pi_sum_history_add(p2pi_sum_history *self, p2pi_sum_result result)
{
    const size_t stored = self->number - self->oldest;
    crypto_generichash_state hash;

    if (p2pi_grow("sums", &self->results, &self->capacity, stored + 1, sizeof result) != P2P_OK)
        return P2P_ENOMEM;
    self->results[stored] = result;
    self->number++;
    crypto_generichash_init(&hash, NULL, 0, sizeof self->hash.bytes);
    crypto_generichash_update(&hash, self->hash.bytes, sizeof self->hash.bytes);
    crypto_generichash_update(&hash, (const uint8_t *)result.sums, result.count * sizeof *result.sums);
    crypto_generichash_final(&hash, self->hash.bytes, sizeof self->hash.bytes);
    if ((self->bytes += bytes_of(result)) > P2PI_HISTORY_BYTES)
        shrink(self, P2PI_HISTORY_BYTES / 2, 1);
    return P2P_OK;
}

const p2pi_sum_result *
p2pi_sum_history_get(const p2pi_sum_history *self, uint32_t number)
{
    return number >= self->oldest && number < self->number ? &self->results[number - self->oldest] : NULL;
}
