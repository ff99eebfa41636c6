/* --tuned of run and init: the swarm that p2popt tune --json has found. */
#ifndef TUNED_SWARM_H
#define TUNED_SWARM_H

#include "common/method_choice.h"

#define TUNED_OPTION(code)                                                                                           \
    {                                                                                                                \
        "tuned", code, "FILE", "use the settings found by p2popt tune --json"                                        \
    }

/**
 * Set the keys that the user has not given, and end the choice of a method. A wrong file is an error, and exits.
 *
 * @param path  NULL: nothing happens.
 * @param nodes becomes the number of nodes in the file if it is 0.
 */
void tuned_swarm_take(const command *self, const char *path, p2p_swarm *swarm, size_t *nodes, method_choice *choice);

#endif
