/* Collects the reasons why nodes failed, so that a reason shared by several nodes is printed only once. */
#ifndef FAILURE_REASONS_H
#define FAILURE_REASONS_H

#include <stddef.h>

typedef struct failure_reasons failure_reasons;

/** NULL: no memory. */
failure_reasons *failure_reasons_new(size_t nodes);
void failure_reasons_destroy(failure_reasons **self);

/**
 * Take why a node was lost: its own reason, or "node 4: " and the reason node 4 gave.
 *
 * @return the node that was lost for this reason before; rank itself if none was, or if self is NULL.
 */
size_t failure_reasons_take(failure_reasons *self, size_t rank, const char *why);

#endif
