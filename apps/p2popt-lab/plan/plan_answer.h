/* Prints the predictions for one bandwidth, as text or JSON. */
#ifndef PLAN_ANSWER_H
#define PLAN_ANSWER_H

#include "plan/plan_profile.h"
#include "plan/plan_search.h"

#include <jansson.h>

/** A plan, and what it is called. */
typedef struct {
    const char *compressor, *how; /* how: by "layers", in "buckets" or "groups" */
    step_plan plan;
} plan_row;

typedef struct {
    const plan_profile *profile;
    const step_network *net;
    const char *speed;    /* its bandwidth, as it was written */
    const plan_row *rows; /* the first is without compression */
    size_t count;
    const plan_row *mixture; /* the row in which layers have compressors of their own; NULL: none */
    double target, needed;   /* a share of a lone node's speed, and the ratio of compression that it takes */
    double search_seconds;   /* processor time in which the rows were found */
} plan_answer;

void plan_answer_print(const plan_answer *self);
json_t *plan_answer_json(const plan_answer *self);

#endif
