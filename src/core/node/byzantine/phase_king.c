/*
 * A real-valued phase king protocol, which makes the start values equal on a complete graph with up to f Byzantine
 * nodes. Nodes 0 to f are king in turn. Each node adopts the king's value (*claim*), clamped to the range of all
 * results without the f lowest and the f highest. See phase_king.h.
 */
#include "core/node/byzantine/phase_king.h"

#include "core/base/assertion.h"

#include <math.h>
#include <sys/param.h>

/*
 * Compute the trimmed range of value k, and the claim that this node would make as king. Returns true if all results
 * are equal.
 */
static bool
find_range(p2pi_phase_king *self, const p2pi_ballot *b, size_t k)
{
    const size_t f = b->node->tolerated;
    double *column = b->column;
    size_t count = 0;

    column[count++] = self->low[k] = self->high[k] = b->own->claims[k].value = b->own->result.values[k];
    for (size_t i = 0; i < b->node->near.degree; i++)
        if (b->received[i] != NULL)
            column[count++] = b->received[i]->result.values[k];
    p2pi_mean_without_extremes(column, count, 0); /* called only to sort */
    /* With too few results to trim, the range and the claim remain this node's own result. */
    if (count > 2 * f) {
        self->low[k] = column[f];
        self->high[k] = column[count - 1 - f];
        b->own->claims[k].value = column[MIN(2 * f, count - 1 - f)];
    }
    return column[0] == column[count - 1];
}

/*
 * Adopt the claims of the king with this rank, clamped to the ranges. If the king is silent, use this node's own
 * claims.
 */
static void
adopt_claims(const p2pi_phase_king *self, const p2pi_ballot *b, uint32_t rank)
{
    /* P2PI_NOBODY: this node is the king itself. */
    const size_t i = p2pi_neighbour_of(b->node, rank);
    const p2pi_proposal *king = i != P2PI_NOBODY && b->received[i] != NULL ? b->received[i] : b->own;

    for (size_t k = 0; k < b->own->result.count; k++)
        b->own->result.values[k] = fmin(fmax(king->claims[k].value, self->low[k]), self->high[k]);
}

/*
 * Exchange 1 is the initial one, which proposals.c evaluates. King r has exchange 2 r + 2 for the ranges and 2 r + 3
 * for its claim.
 */
bool
p2pi_phase_king_exchange(p2pi_phase_king *self, const p2pi_ballot *b)
{
    const uint32_t exchange = b->own->exchange, king = exchange / 2 - 1;
    bool equal = true;

    P2PI_ASSERT(b->node->layout->metrics.diameter == 1);
    if (exchange == 1)
        return false;
    P2PI_ASSERT(king <= b->node->tolerated); /* one of f + 1 kings is honest */
    if (exchange % 2 == 1) {
        adopt_claims(self, b, king);
        return king == b->node->tolerated;
    }
    for (size_t k = 0; k < b->own->result.count; k++)
        equal &= find_range(self, b, k);
    return equal;
}
