/* The settings that a guest receives. If they are accepted, they name only the file of the guest, and keep CURVE. */
#include "core/base/text.h"
#include "start/meeting/offer.h"
#include "tables/data/origin.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

static int
reads_only(const char *data, const char *own)
{
    p2pi_origin origin;

    if (own == NULL)
        return data[0] == '\0';
    return p2pi_origin_find(&origin, data) == P2P_OK && strcmp(origin.input.path, own) == 0;
}

static void
try(const char *text, const char *own)
{
    p2p_swarm *swarm;

    if (p2pi_offer_open(&swarm, text, own, NULL, 3) != P2P_OK) {
        if (!p2pi_text_is_printable(p2p_last_error()))
            abort();
        return;
    }
    if (!reads_only(p2p_swarm_get(swarm, "data"), own) || strcmp(p2p_swarm_get(swarm, "security"), "curve") != 0 ||
        p2p_swarm_size(swarm) != 3)
        abort();
    if (p2p_swarm_topology(swarm, &(const p2p_topology *){ NULL }) == P2P_EIO) /* it has tried to read a file */
        abort();
    p2p_swarm_destroy(&swarm);
}

int
LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    char *text = calloc(len + 1, 1);

    if (text == NULL)
        return 0;
    memcpy(text, bytes, len);
    try(text, NULL);
    try(text, "mine.csv");
    free(text);
    return 0;
}
