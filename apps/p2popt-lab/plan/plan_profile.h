/* Reads a model profile, which lists the layers and the times at which their gradients become ready. */
#ifndef PLAN_PROFILE_H
#define PLAN_PROFILE_H

#include "plan/step_model.h"

#include <p2popt/internal/all.h>

enum { PROFILE_NAME_MAX = 32 };

typedef struct {
    step_job job; /* its layers belong to the profile */
    char (*names)[PROFILE_NAME_MAX];
    /* Of the run that it was taken from, 0 for what is not known. */
    double together, nodes, degree, entry; /* entry: its bytes */
    double encode, decode, exchange;       /* seconds of a round, without a compressor */
} plan_profile;

/**
 * Lines "NAME ENTRIES SECONDS", one a layer in the order in which gradients become ready, and after a # words with a
 * number each: "forward 0.06", and likewise the other members above. Other comments and empty lines are passed over.
 *
 * @return P2P_OK; P2P_EIO; P2P_EPARSE with file:line; P2P_ENOMEM.
 */
p2p_status profile_read(plan_profile *out, const char *path);

void profile_clear(plan_profile *self);

#endif
