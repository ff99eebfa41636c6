/* Decodes the input as a checkpoint and a state file, and again with a valid format number, length and checksum. */
#include "core/node/state/checkpoint_file.h"

#include "core/base/crc32.h"
#include "core/base/cursor.h"
#include "core/node/state/state_file.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

enum { AT_VERSION = 8, AT_LENGTH = 32, SUM = 32 };

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

static void
decode(const uint8_t *bytes, size_t len)
{
    double x[4];
    uint32_t count, round;
    const p2pi_checkpoint_part parts[] = { { "x", x, sizeof x }, { "count", &count, sizeof count } };
    const p2pi_checkpoint ours = { .fingerprint = 1, .node = 2, .parts = parts, .count = 2 };

    p2pi_checkpoint_decode(&ours, "checkpoint", bytes, len, &round);
}

static void
decode_state(const uint8_t *bytes, size_t len)
{
    const uint32_t sum = p2pi_crc32(0, bytes, len);
    uint8_t *whole = malloc(len + sizeof sum);
    p2pi_continuous_state state;
    p2pi_arena *arena;

    if (whole == NULL || p2pi_arena_new(&arena) != P2P_OK)
        abort();
    memcpy(whole, bytes, len);
    memcpy(whole + len, &sum, sizeof sum);
    p2pi_state_file_decode(&state, bytes, len, arena);
    if (p2pi_state_file_decode(&state, whole, len + sizeof sum, arena) == P2P_OK &&
        state.columns.len + state.model.dim * sizeof(double) > len)
        abort();
    p2pi_arena_destroy(&arena);
    free(whole);
}

int
LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    uint8_t *whole;
    p2pi_writer w;

    decode(bytes, len);
    if (len > 0)
        decode_state(bytes, len);
    if (len < AT_LENGTH + 8 + SUM)
        return 0;
    if ((whole = malloc(len)) == NULL)
        abort();
    memcpy(whole, bytes, len);
    whole[AT_VERSION] = P2PI_CHECKPOINT_VERSION; /* so that the seeds remain useful in later releases */
    w = p2pi_writer_of(whole + AT_LENGTH, 8);
    p2pi_write_uint(&w, len, 8);
    crypto_generichash(whole + len - SUM, SUM, whole, len - SUM, NULL, 0);
    decode(whole, len);
    free(whole);
    return 0;
}
