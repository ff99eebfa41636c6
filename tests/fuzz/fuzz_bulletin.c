/*
 * The input is a list of messages with posts and receipts, which node 0 of a path sends to node 1:
 *
 *     how (1 byte)      the bits below
 *     length (1 byte)   of the entries
 *     entries           as in bulletin.h, without the tag and without signatures
 *
 * Whatever they say, node 2 must end up with exactly the posts of node 1, and receive each of them once.
 */
#include "core/base/cursor.h"
#include "core/node/byzantine/bulletin.h"
#include "core/node/protocol/components.h"
#include "core/wire/short_header.h"
#include "fuzz_wire.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

enum { INDICES = OFFICE_NODES + 2, LONGEST = 200, FRONT = 2 };
enum {
    RESTARTS = 1,    /* node 0 has a new session */
    RETRANSMITS = 2, /* node 1 starts over for node 0 */
    TIME = 2         /* the bits from here on: ticks that pass before */
};

static post_office office;
static size_t copies[OFFICE_NODES][INDICES]; /* that node 2 has been sent */

static void
require(bool condition)
{
    if (!condition)
        abort();
}

static void
count_copies(const p2pi_bulletin *bulletin, const p2pi_packet *packet)
{
    p2pi_header h;

    require(p2pi_any_header_read(&h, packet->bytes, packet->len) == P2P_OK && h.payload <= LONGEST);
    for (p2pi_reader r = p2pi_reader_of(packet->bytes + packet->len - h.payload + 1, h.payload - 1);
         p2pi_reader_left(&r) > 0;) {
        const size_t author = (size_t)p2pi_read_uint(&r, 4), index = (size_t)p2pi_read_uint(&r, 4);
        const size_t len = (size_t)p2pi_read_uint(&r, 4);
        const uint8_t *content = p2pi_read_bytes(&r, len != P2PI_RECEIPT ? len : 0);

        require(!r.failed && author < OFFICE_NODES && index < INDICES);
        const p2pi_post *post = p2pi_bulletin_get(bulletin, author, index);

        require(post != NULL);
        if (len != P2PI_RECEIPT) {
            require(len == post->len && memcmp(content, post->bytes, len) == 0);
            copies[author][index]++;
        }
    }
}

static void
send_all(p2pi_bulletin *bulletin, bool again)
{
    p2pi_bulletin_send(bulletin, 0, again);
    p2pi_bulletin_send(bulletin, 1, false);
    while (office.count > 0) {
        message l = office_take(&office, 0);

        if (l.to == 2)
            count_copies(bulletin, l.packet);
        office_discard(&l);
    }
}

static void
take(p2pi_bulletin *bulletin, const uint8_t *entries, size_t len)
{
    uint8_t *payload = calloc(1 + len, 1); /* of the exact size, for the address sanitizer */

    require(payload != NULL);
    memcpy(payload + 1, entries, len);
    p2pi_bulletin_take(bulletin, &(p2pi_node_message){ .header.payload = 1 + len, .payload = payload });
    free(payload);
}

int
LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    static const p2pi_bulletin_config config = {
        .indices = INDICES, .longest = LONGEST, .forwards = true, .longest_input = 100, .vote_size = 96
    };
    static p2p_swarm *swarm;
    p2pi_bulletin *bulletin;

    if (swarm == NULL)
        swarm = wire_swarm();
    require(office_open(&office, swarm) == P2P_OK && office_start(&office, WIRE_NODE) == P2P_OK);
    p2pi_node_state node = office.machine[WIRE_NODE]->node; /* a copy, whose clock and sessions the input controls */
    p2pi_session sessions[2] = { { 0 } };

    node.sessions = sessions;
    while (office.count > 0) {
        message hello = office_take(&office, 0);

        office_discard(&hello);
    }
    memset(copies, 0, sizeof copies);
    require(p2pi_bulletin_new(&bulletin, &node, office.machine[WIRE_NODE]->outbox, &config) == P2P_OK);
    require(p2pi_bulletin_post(bulletin, WIRE_NODE, "input", 5) == P2P_OK);
    while (len >= FRONT) {
        const size_t available = MIN(bytes[1], len - FRONT);

        node.now += (bytes[0] >> TIME) * WIRE_TICK;
        sessions[0].number += bytes[0] & RESTARTS;
        take(bulletin, bytes + FRONT, available);
        send_all(bulletin, bytes[0] & RETRANSMITS);
        bytes += FRONT + available;
        len -= FRONT + available;
    }
    p2pi_bulletin_close(bulletin);
    send_all(bulletin, false);
    for (size_t author = 0; author < OFFICE_NODES; author++)
        for (size_t index = 0; index < INDICES; index++)
            require(copies[author][index] == (p2pi_bulletin_get(bulletin, author, index) != NULL));
    p2pi_bulletin_destroy(&bulletin);
    office_close(&office);
    return 0;
}
