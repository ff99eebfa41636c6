/* Cards, and the messages of a meeting that carry them. What is read is printable, and is written as the same bytes. */
#include "core/base/text.h"
#include "core/swarm/seats.h"
#include "start/meeting/meeting_message.h"

#include <stdlib.h>
#include <string.h>

enum { NODES = 4 };

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

static void
require_same(const void *written, size_t written_len, const void *bytes, size_t len)
{
    if (written == NULL || written_len != len || memcmp(written, bytes, len) != 0)
        abort();
}

static void
try_card(const uint8_t *bytes, size_t len)
{
    char text[P2PI_PEER_RECORD_TEXT];
    p2p_peer record;

    if (p2pi_peer_record_parse(&record, (const char *)bytes, len) != P2P_OK)
        return;
    p2pi_peer_record_format(&record, text);
    require_same(text, strlen(text), bytes, len);
    if (!p2pi_text_is_printable(text) || strncmp(record.endpoint, "ipc", 3) == 0)
        abort();
}

/* The seed `signed` has the only cards that this key has signed for this swarm. No other line may change a seat. */
static void
try_signed_cards(const uint8_t *bytes, size_t len)
{
    p2p_swarm *swarm;

    if (p2p_swarm_new(&swarm) != P2P_OK || p2p_swarm_set(swarm, "max-nodes", "4") != P2P_OK ||
        p2p_swarm_set(swarm, "admission-key", "KM=T)%8&IY==Y]:J<%t$kt8XVdUeyP{+)kdos()< 82db68ac9bcf3634ba0a76d2") !=
            P2P_OK)
        abort();
    p2pi_seats_take(swarm, (p2pi_span){ (const char *)bytes, len });
    for (size_t seat = 0; seat < NODES; seat++) {
        const uint32_t serial = p2pi_seats_serial(swarm, seat);

        if (serial > (seat == 2 ? 2 : 0) || (serial == 1 && strcmp(swarm->records[seat].record.name, "bonn") != 0) ||
            (serial == 2 && !p2pi_seats_is_empty(swarm, seat)))
            abort();
    }
    p2p_swarm_destroy(&swarm);
}

static void
try_knock(const uint8_t *bytes, size_t len)
{
    uint8_t written[P2PI_KNOCK_MAX];
    p2pi_knock knock;

    if (p2pi_knock_decode(&knock, bytes, len) == P2P_OK)
        require_same(written, p2pi_knock_encode(&knock, written), bytes, len);
}

static void
try_reply(const uint8_t *bytes, size_t len)
{
    p2p_peer records[NODES];
    p2pi_reply reply;
    char *text;

    if (p2pi_reply_decode(&reply, bytes, len) != P2P_OK)
        return;
    if (reply.kind == P2PI_REPLY_REFUSAL && p2pi_refusal_reason((p2pi_admission)reply.number) == NULL)
        abort();
    if (reply.nodes > NODES || p2pi_peer_records_parse(records, reply.nodes, reply.text) != P2P_OK ||
        (text = p2pi_peer_records_format(records, reply.nodes)) == NULL)
        return;
    require_same(text, strlen(text), reply.text.at, reply.text.len);
    free(text);
}

int
LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    try_card(bytes, len);
    try_signed_cards(bytes, len);
    try_knock(bytes, len);
    try_reply(bytes, len);
    if (!p2pi_text_is_printable(p2p_last_error()))
        abort();
    return 0;
}
