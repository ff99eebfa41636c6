/*
 * An input of fuzz_wire is a list of messages for node 1 of three:
 *
 *     who and how (1 byte)   the bits below
 *     length (2 bytes)       of header and payload
 *     header and payload
 */
#ifndef FUZZ_WIRE_H
#define FUZZ_WIRE_H

#include "post_office.h"

#include "core/wire/header.h"

#include <stdlib.h>

enum {
    WIRE_NODE = 1,
    WIRE_FRONT = 3,
    WIRE_FROM_2 = 1, /* rather than from node 0 */
    WIRE_RAW = 2,    /* the header is as it stands: no field is set right */
    WIRE_HELLO = 4,  /* the payload is this node's own hello */
    WIRE_TIME = 3    /* the bits from here on: ticks that pass before */
};
static const double WIRE_TICK = 0.02;

static inline p2p_swarm *
wire_swarm(void)
{
    static const char *const values[][2] = {
        { "topology", "path" },
        { "problem", "consensus:dim=2" },
        { "compressor", "qinf:bits=2" },
        { "rounds", "1000000" },
        { "tolerance", "0" },
        { "round-timeout", "0.5" },
        { "method", "cold" },
    };
    p2p_swarm *swarm;

    if (p2p_swarm_new(&swarm) != P2P_OK)
        abort();
    for (size_t i = 0; i < sizeof values / sizeof *values; i++)
        if (p2p_swarm_set(swarm, values[i][0], values[i][1]) != P2P_OK)
            abort();
    for (int i = 0; i < OFFICE_NODES; i++)
        if (p2p_swarm_add(swarm, NULL, NULL) != P2P_OK)
            abort();
    return swarm;
}

#endif
