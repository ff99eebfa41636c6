/*
 * Passes REST messages to a node that has three neighbours and tolerates one fault. Each record of the input has a
 * byte for the sender, its session and the node's phase, a byte for the length, and the payload. Only digests of 8
 * bytes are valid, and one sender must neither cause a fit nor end one.
 */
#include "core/base/cursor.h"
#include "core/node/byzantine/rest.h"

#include <stdlib.h>

enum { DEGREE = 3, DIGEST_BYTES = 8, OTHER_SESSION = 0x40, IN_FIT = 0x80 };

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

static void
require(bool condition)
{
    if (!condition)
        abort();
}

static void
take_all(p2pi_rest *rest, p2pi_node_state *node, p2pi_reader r)
{
    unsigned senders = 0; /* a bit for each one with a valid message */

    while (p2pi_reader_left(&r) > 0) {
        const uint64_t how = p2pi_read_uint(&r, 1);
        p2pi_node_message message = { .from = how % OTHER_SESSION % DEGREE };

        message.header.session = how & OTHER_SESSION;
        message.header.payload = (uint32_t)p2pi_read_uint(&r, 1);
        message.payload = p2pi_read_bytes(&r, message.header.payload);
        if (r.failed)
            return;
        node->phase = how & IN_FIT ? P2PI_RUNNING : P2PI_RESTING;
        const bool is_valid = p2pi_rest_take(rest, &message) != P2PI_INVALID;

        require(is_valid == (message.header.payload == DIGEST_BYTES));
        senders |= (unsigned)is_valid << message.from;
        if ((senders & (senders - 1)) == 0)
            require(!p2pi_rest_is_over(rest) && !p2pi_rest_is_deserted(rest));
    }
}

int
LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    static const p2pi_node_edge edges[DEGREE];
    static const p2pi_session sessions[DEGREE];
    p2pi_node_state node = { .near.degree = DEGREE, .tolerated = 1, .edges = edges, .sessions = sessions };

    require(p2pi_arena_new(&node.arena) == P2P_OK);
    p2pi_rest *rest = p2pi_rest_new(&node, NULL);

    require(rest != NULL);
    p2pi_rest_begin(rest, (p2pi_ended_fit){ .model = 1 });
    take_all(rest, &node, p2pi_reader_of(bytes, len));
    p2pi_arena_destroy(&node.arena);
    return 0;
}
