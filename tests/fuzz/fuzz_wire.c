/* Fuzzes a node's handling of received messages, starting with the handshake. */
#include "fuzz_wire.h"
#include "core/wire/short_header.h"

#include <stdlib.h>
#include <string.h>
#include <zlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

/* Set the fields that a message needs to be read, and that the fuzzer cannot find. */
static void
repair_header(const p2pi_packet *own, uint32_t sender, message *l)
{
    p2pi_header h = { .kind = l->packet->bytes[5] };
    uint8_t fixed[P2PI_HEADER_BYTES];
    uint32_t check;

    h.sender = sender;
    h.session = 1;
    h.payload = l->packet->len - P2PI_HEADER_BYTES;
    p2pi_header_write(&h, fixed);
    memcpy(l->packet->bytes, fixed, 5);
    memcpy(l->packet->bytes + 8, own->bytes + 8, 8); /* fingerprint */
    memcpy(l->packet->bytes + 16, fixed + 16, 8);
    memcpy(l->packet->bytes + 48, fixed + 48, 4);
    check = (uint32_t)crc32(0, l->packet->bytes, 60);
    for (int i = 0; i < 4; i++)
        l->packet->bytes[60 + i] = (uint8_t)(check >> (8 * i));
}

/* own: the hello that the node has sent. */
static message
write_message(post_office *office, const p2pi_packet *own, unsigned how, const uint8_t *bytes, size_t len)
{
    p2pi_link *link = &office->link[WIRE_NODE].base;
    const int hello = (how & WIRE_HELLO) && len >= P2PI_HEADER_BYTES;
    const size_t whole = hello ? own->len : len;
    message l = { how & WIRE_FROM_2 ? 2 : 0, WIRE_NODE, link->vt->packet(link, whole) };

    if (l.packet == NULL)
        abort();
    memcpy(l.packet->bytes, bytes, len < whole ? len : whole);
    if (hello)
        memcpy(l.packet->bytes + P2PI_HEADER_BYTES, own->bytes + P2PI_HEADER_BYTES, whole - P2PI_HEADER_BYTES);
    if (!(how & WIRE_RAW) && whole >= P2PI_HEADER_BYTES && !p2pi_header_is_short(l.packet->bytes, whole))
        repair_header(own, l.from, &l);
    return l;
}

int
LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    static p2p_swarm *swarm;
    static post_office office;
    message hello;

    if (swarm == NULL)
        swarm = wire_swarm();
    if (office_open(&office, swarm) != P2P_OK || office_start(&office, WIRE_NODE) != P2P_OK)
        abort();
    hello = office_take(&office, 0);
    while (len >= WIRE_FRONT) {
        const size_t declared = bytes[1] | (size_t)bytes[2] << 8,
                     available = declared < len - WIRE_FRONT ? declared : len - WIRE_FRONT;
        message l = write_message(&office, hello.packet, bytes[0], bytes + WIRE_FRONT, available);

        office_wait(&office, office.now + (bytes[0] >> WIRE_TIME) * WIRE_TICK);
        office_deliver(&office, &l);
        while (office.count > 0) {
            l = office_take(&office, 0);
            office_discard(&l);
        }
        bytes += WIRE_FRONT + available;
        len -= WIRE_FRONT + available;
    }
    office_discard(&hello);
    office_close(&office);
    return 0;
}
