/* The --tuned option of `run` and `init`, which loads the settings found by p2popt tune --json. */
#ifndef TUNED_SWARM_H
#define TUNED_SWARM_H

#include "common/method_choice.h"

#define TUNED_OPTION(code)                                                                                           \
    {                                                                                                                \
        "tuned", code, "FILE", "use the settings found by p2popt tune --json"                                        \
    }

/**
 * Apply the settings that the user did not give, and disable automatic method selection. Exits if the file is
 * invalid.
 *
 * @param path  NULL: nothing happens.
 * @param nodes becomes the number of nodes in the file if it is 0.
 */
void tuned_swarm_take(const command *self, const char *path, p2p_swarm *swarm, size_t *nodes, method_choice *choice);

#endif
