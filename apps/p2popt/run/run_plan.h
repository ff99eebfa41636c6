/* --plan of run and init: the swarm that p2popt tune --json or p2popt plan --json has found. */
#ifndef RUN_PLAN_H
#define RUN_PLAN_H

#include "common/method_choice.h"

#define RUN_PLAN_OPTION(opt)                                                                                         \
    {                                                                                                                \
        "plan", opt, "FILE", "use the result of p2popt tune --json or p2popt plan --json"                            \
    }

/**
 * Set the keys that the user has not given, and end the choice of a method. A wrong file is an error, and exits.
 *
 * @param path  NULL: there is no plan, and nothing happens.
 * @param nodes becomes the number of the plan if it is 0.
 */
void run_plan_take(const command *self, const char *path, p2p_swarm *swarm, size_t *nodes, method_choice *choice);

#endif
