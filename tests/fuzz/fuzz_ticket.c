/* Tickets. An input is a text, and also the bytes before a valid checksum. A ticket that is read can be written again. */
#include "core/base/text.h"
#include "start/meeting/base32.h"
#include "start/meeting/ticket.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

enum { LONGEST = 1024, CHECKSUM = 4 };

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

static void
try(const char *text)
{
    char written[P2PI_TICKET_TEXT];
    p2pi_ticket ticket, again;

    if (p2pi_ticket_parse(&ticket, text) != P2P_OK)
        return;
    p2pi_ticket_format(&ticket, written);
    if (!p2pi_text_is_printable(ticket.address) || p2pi_ticket_parse(&again, written) != P2P_OK ||
        memcmp(&ticket, &again, sizeof ticket) != 0)
        abort();
}

int
LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    uint8_t summed[LONGEST + crypto_generichash_BYTES_MIN];
    char text[2 * LONGEST] = "";

    if (len > LONGEST)
        return 0;
    try(memcpy(text, bytes, len));
    memcpy(summed, bytes, len);
    crypto_generichash(summed + len, crypto_generichash_BYTES_MIN, bytes, len, NULL, 0);
    p2pi_base32_encode(stpcpy(text, "p2popt1"), summed, len + CHECKSUM);
    try(text);
    return 0;
}
