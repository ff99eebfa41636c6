/*
 * Finds the sparsity pattern of a Jacobian by refinement. A *block* is a range of columns, for which the rows that
 * depend on it are known. At first there is one block. Each *level* splits every block into P2PI_PARTS parts, probes
 * these, and makes them the next blocks. The parts of the last level are single columns.
 *
 * Blocks without a common row get the same *colour*, and share their probes. With c colours, the search takes about
 * 2 c log2(dim) probes, and at most 4/3 dim. Source of the colouring: Curtis, Powell, Reid, IMA J. Appl. Math. 13,
 * 1974.
 */
#ifndef P2PI_JACOBIAN_PATTERN_H
#define P2PI_JACOBIAN_PATTERN_H

#include "core/preconditioner/jacobian/jacobian_sums.h"

#include <p2popt/vector.h>

enum { P2PI_PARTS = 4 };
/** Sending `dim` non-zeros costs as much as this many probes or compressed hops. Chosen empirically. */
enum { P2PI_COLUMN_PRICE = 3 };

/** Initialise `dim` and `t`, and set the other members to 0. */
typedef struct {
    size_t dim;
    const double *t;      /* a change in row i is scaled by t[i] */
    double threshold;     /* smaller scaled changes count as noise, and do not enter the pattern */
    size_t width, blocks; /* the columns of a part, and the number of blocks */
    uint32_t *start;      /* block b affects rows[start[b]] to rows[start[b + 1] - 1] */
    uint32_t *rows;
    double *changes;           /* for each of these, the change that each part caused */
    uint32_t *colours, *marks; /* of each block (0: none yet), and of the last block that took each row */
    uint32_t colour, part;     /* of the next probe */
} p2pi_jacobian_pattern;

/** Forget the pattern, and go to the first level. Returns false if out of memory. */
bool p2pi_pattern_reset(p2pi_jacobian_pattern *self);
void p2pi_pattern_release(p2pi_jacobian_pattern *self);

/** Go to the first probe of the level. Returns false if it needs none, because no row depends on any column. */
bool p2pi_pattern_begin_level(p2pi_jacobian_pattern *self);
/** Returns true if the next probe moves entry k. */
static inline bool
p2pi_pattern_moves(const p2pi_jacobian_pattern *self, size_t k)
{
    const uint32_t part = (uint32_t)k / (uint32_t)self->width;

    return part % P2PI_PARTS == self->part && self->colours[part / P2PI_PARTS] == self->colour;
}
/** Record the operator at that probe. Returns true if the level has another one. */
bool p2pi_pattern_take(p2pi_jacobian_pattern *self, p2p_view at_x, p2p_view at_probe);
/** List the changes of a complete level, with parts as columns, and return their number. `out` may be NULL. */
size_t p2pi_pattern_changes(const p2pi_jacobian_pattern *self, p2pi_nonzero *out);
/**
 * Build the next level from that list, ignoring the smallest changes if that brings it within the budget. Sets
 * `price` to the predicted probes of all remaining levels, or to the cost of sending the result if that is higher.
 * Returns false if out of memory.
 */
bool p2pi_pattern_refine(p2pi_jacobian_pattern *self, const p2pi_nonzero *found, size_t count, size_t budget,
                         size_t *price);

#endif
