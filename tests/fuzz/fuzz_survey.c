/*
 * The input is the number of nodes minus 1 in one byte, and then the payload of a SURVEY. One that is accepted must
 * have a valid index, and be encoded as the same bytes again.
 */
#include "core/wire/control.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

int
LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    uint8_t again[P2PI_CONTROL_MAX];
    p2pi_survey_message survey;

    if (len < 1)
        return 0;
    const size_t nodes = 1 + (size_t)bytes[0];

    if (p2pi_survey_read(bytes + 1, len - 1, nodes, &survey) != P2P_OK)
        return 0;
    if (survey.ping > P2PI_PINGS_MAX || p2pi_survey_write(again, nodes, &survey) != len - 1 ||
        memcmp(again, bytes + 1, len - 1) != 0)
        abort();
    return 0;
}
