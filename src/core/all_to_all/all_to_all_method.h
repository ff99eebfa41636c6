/*
 * The method that implements an all-to-all on an ordinary node. In each round it sends every neighbour one page per
 * entry of x and stores the pages it receives. The all-to-all (all_to_all.h) owns the buffers, and x stays 0.
 */
#ifndef P2PI_ALL_TO_ALL_METHOD_H
#define P2PI_ALL_TO_ALL_METHOD_H

#include "core/base/cursor.h"
#include "core/engine/engine.h"

#define P2PI_ALL_TO_ALL_METHOD "channel"

/** The messages between this node and another one. */
typedef struct {
    uint8_t *out, *in; /* of the length of the option `longest` */
    p2pi_writer writer;
    size_t received; /* bytes at `in` */
    bool has_arrived;
} p2pi_tray;

/** One message per node. The tray at this node's rank holds the default message for nodes whose tray is empty. */
typedef struct {
    p2pi_tray *trays; /* by rank */
    bool is_closed;   /* set by the method: no further message arrives in this round */
} p2pi_page;

/** Register the method, unless that was done. Errors as in p2p_method_register. */
p2p_status p2pi_all_to_all_method_register(void);
/** Let an engine of this method use the pages, one for each entry of x. They are borrowed. */
void p2pi_all_to_all_method_attach(p2pi_engine *engine, p2pi_page *pages);

#endif
