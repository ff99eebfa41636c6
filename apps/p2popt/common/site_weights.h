/* The weights of the sites in a swarm with --max-byzantine. Without this option, the functions do nothing. */
#ifndef SITE_WEIGHTS_H
#define SITE_WEIGHTS_H

#include <jansson.h>
#include <p2popt/internal/all.h>

typedef struct {
    size_t count;     /* 0: max-byzantine is not set */
    size_t tolerated; /* value of max-byzantine */
    double *of;
} site_weights;

/** problem: as for p2p_swarm_weights, whose errors this function returns. */
p2p_status site_weights_find(site_weights *out, const p2p_swarm *swarm, const p2p_problem *problem, size_t nodes);
void site_weights_clear(site_weights *self);

typedef struct {
    char s[512];
} site_weights_text;

/** Describe the weights in one line. There must be at least one. */
site_weights_text site_weights_describe(const site_weights *self);
/** Returns an array, or null. */
json_t *site_weights_json(const site_weights *self);

#endif
