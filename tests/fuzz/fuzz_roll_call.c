/*
 * The input is a list of roll calls, which node 0 of a signed ring sends to node 1:
 *
 *     how (1 byte)      the bits below
 *     length (1 byte)   of the payload
 *     payload           as in roll_call.h
 *
 * No input can contain the nonce of node 1, so it must confirm nobody, even if node 0 signs its answers.
 */
#include "core/node/byzantine/roll_call.h"
#include "core/wire/signing_keys.h"

#include <p2popt/internal/swarm_details.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

enum { NODES = 4, FRONT = 2, ANSWER = 17 + 8 * NODES + P2PI_SIGNATURE };
enum {
    RESTARTS = 1, /* node 0 has a new session */
    SIGNS = 2,    /* the first answer gets the signature of node 0 */
    TIME = 2      /* the bits from here on: seconds that pass before */
};

static p2p_identity keys[NODES];

static void
require(bool condition)
{
    if (!condition)
        abort();
}

static p2p_swarm *
signed_ring(void)
{
    p2p_swarm *swarm;

    require(p2p_swarm_new(&swarm) == P2P_OK && p2p_swarm_set(swarm, "topology", "ring") == P2P_OK);
    for (size_t rank = 0; rank < NODES; rank++)
        require(p2p_identity_new(&keys[rank]) == P2P_OK &&
                p2p_swarm_add_key_pair(swarm, NULL, &keys[rank]) == P2P_OK);
    require(p2pi_swarm_layout(swarm) == P2P_OK);
    return swarm;
}

/* The fingerprint is 0. */
static void
sign(uint8_t *answer)
{
    static const char context[] = "p2popt roll";
    uint8_t text[sizeof context + 8 + P2PI_DIGEST] = { 0 }, secret[P2PI_SIGNING_SECRET], key[P2PI_SIGNING_PUBLIC];

    memcpy(text, context, sizeof context);
    crypto_generichash(text + sizeof context + 8, P2PI_DIGEST, answer, ANSWER - P2PI_SIGNATURE, NULL, 0);
    require(p2pi_signing_keys(&keys[0], secret, key) == P2P_OK);
    crypto_sign_detached(answer + ANSWER - P2PI_SIGNATURE, NULL, text, sizeof text, secret);
}

static void
take(p2pi_roll_call *roll_call, const uint8_t *bytes, size_t len, bool signs)
{
    uint8_t *payload = malloc(MAX(len, (size_t)1)); /* of the exact size, for the address sanitizer */

    require(payload != NULL);
    memcpy(payload, bytes, len);
    if (signs && len > ANSWER)
        sign(payload + 1);
    p2pi_roll_call_take(roll_call, &(p2pi_node_message){ .header.payload = len, .payload = payload });
    free(payload);
}

int
LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    static p2p_swarm *swarm;
    p2pi_session sessions[2] = { { 0 } };
    p2pi_roll_call *roll_call;

    if (swarm == NULL)
        swarm = signed_ring();
    p2pi_node_state node = { .swarm = swarm,
                             .values = &swarm->values,
                             .layout = swarm->layout,
                             .near = p2p_topology_at(swarm->layout->topology, 1),
                             .rank = 1,
                             .tolerated = 1,
                             .sessions = sessions };

    require(p2pi_arena_new(&node.arena) == P2P_OK);
    require(p2pi_roll_call_new(&roll_call, &node, NULL, &keys[1]) == P2P_OK && roll_call != NULL);
    while (len >= FRONT) {
        const size_t available = MIN(bytes[1], len - FRONT);

        node.now += bytes[0] >> TIME;
        sessions[0].number += bytes[0] & RESTARTS;
        take(roll_call, bytes + FRONT, available, bytes[0] & SIGNS);
        bytes += FRONT + available;
        len -= FRONT + available;
    }
    for (size_t rank = 0; rank < NODES; rank++)
        require((p2pi_roll_call_nonce(roll_call, rank, false) != 0) == (rank == 1));
    p2pi_roll_call_free(roll_call);
    p2pi_arena_destroy(&node.arena);
    return 0;
}
