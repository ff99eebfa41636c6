/*
 * Uses the step model to search for the best grouping of layers into messages and the best compressor for each layer.
 */
#ifndef PLAN_SEARCH_H
#define PLAN_SEARCH_H

#include "plan/step_model.h"

enum { PLAN_GROUPS_MAX = 4 };

/** A way to send a job's layers: groups has space for as many as there are layers. */
typedef struct {
    step_group *groups;
    size_t count;
    double seconds; /* of a step */
    step_load load;
} step_plan;

/** A message a layer, all by one compressor. */
void plan_by_layer(step_plan *out, const step_job *job, const step_compressor *c, const step_network *net);

/**
 * Buckets, as training frameworks have them: neighbouring layers join one until the next would make it larger than so
 * many entries, or is ready more than `timeout` seconds after the first layer of the bucket. All by one compressor.
 */
void plan_by_buckets(step_plan *out, const step_job *job, const step_compressor *c, double most, double timeout,
                     const step_network *net);

/**
 * At most PLAN_GROUPS_MAX messages of neighbouring layers, all by one compressor.
 *
 * Each further message adds fixed costs, but overlaps more of the computation. The time therefore has one minimum in
 * the position of a cut, and bisection finds it. The search moves each cut until no cut changes. It adds cuts while a
 * new one saves 5 %. If all layers are sent together, one group is best.
 * Source: Wang, Wu, Ng, MergeComp, arXiv:2103.15195.
 */
void plan_by_groups(step_plan *out, const step_job *job, const step_compressor *c, const step_network *net);

/**
 * A compressor for each layer, or none (compressors[0]), on either thread.
 *
 * From nothing compressed: layers by falling size, each by what helps most, those left out that end before the
 * network is idle for the last time; then the earliest of each size go to the second thread, if there is one; last,
 * single layers change as long as that helps. Wang et al., ByteComp, arXiv:2205.14465.
 */
void plan_by_choice(step_plan *out, const step_job *job, const step_compressor *compressors, size_t count,
                    bool second_thread, const step_network *net);

/**
 * The least ratio of compression, at no cost of its own, that brings a step to a share of a lone node's speed.
 *
 * @return at least 1; infinity if no ratio does.
 */
double plan_ratio_needed(const step_plan *layout, const step_job *job, const step_compressor *plain, double share,
                         const step_network *net);

#endif
