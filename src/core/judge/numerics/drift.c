/*
 * Two tests of whether the iterate x is still moving in the second half of a run (drift.h):
 *
 *     travel test   |x - x_0|_1 has grown in every round, and by more than the factor TRAVEL in all
 *     noise test    some entry's mean move per block of rounds exceeds SIGNIFICANT standard errors (batch means)
 *
 * In this file, an entry is a weighted sum of `stride` entries of the iterate.
 */
#include "core/judge/numerics/drift.h"

#include "core/base/numeric/fused.h"
#include "core/base/numeric/subvector.h"
#include "core/base/numeric/vector_entry.h"

#include <math.h>
#include <string.h>
#include <sys/param.h>

/*
 * The travel test requires the distance from the start to grow by this factor in the second half. Chosen empirically.
 */
enum { TRAVEL = 2 };
/*
 * A run that is stopped does not know its second half in advance, and a good one may have covered most of its distance
 * in that half. Its distance is therefore marked whenever the rounds have grown by 1 / MARK_SPACING, and compared with
 * the last mark but one. Only exponential growth doubles it so quickly: divergence, or the initial search for a
 * learning rate. Test: test_a_run_that_is_stopped_while_it_diverges_fails.
 */
enum { MARK_SPACING = 8 };

enum {
    GROUPS = 1024,  /* maximum number of groups for a minimisation, which bounds the memory */
    BLOCKS = 20,    /* in the second half, as is usual for the method of batch means */
    BLOCKS_MIN = 8, /* below this, a standard error is too uncertain */
};

/* Threshold in standard errors. With 20 blocks, a random walk exceeds it with probability 1e-5 (Student's t). */
static const double SIGNIFICANT = 6;
/* Beyond SIGNIFICANT, that probability decays at least as this power of the threshold. */
static const double TAIL_POWER = 12;

typedef struct {
    double start, last;  /* x_k in the first round, and at the end of the last block */
    double sum, squares; /* of its moves in the blocks */
} watched_entry;

struct p2pi_drift {
    size_t count, stride;
    uint32_t limit;        /* the round limit. This member and all later ones are checkpointed */
    uint32_t first;        /* first round that this node saw; 0: none */
    uint32_t late, blocks; /* complete rounds and blocks of the second half */
    uint32_t is_whole;     /* the node has seen the first and the last round of the run */
    uint32_t has_turned;   /* the distance failed to grow in some round of the second half */
    uint32_t round;        /* the latest one */
    uint32_t next_mark;    /* the round in which `marks` advance */
    double half, distance; /* from the start: at the beginning of the second half, and now */
    double marks[2];       /* the distance at the last mark but one, and at the last */
    watched_entry of[];
};

/* Entries are tracked in at most GROUPS groups of `stride`, except in a game, where each is tracked separately. */
p2pi_drift *
p2pi_drift_new(p2pi_arena *arena, size_t dim, bool is_vi)
{
    const size_t stride = is_vi ? 1 : dim / GROUPS + 1;
    const size_t count = (dim + stride - 1) / stride;
    p2pi_drift *self = p2pi_arena_take(arena, sizeof *self + count * sizeof *self->of);

    if (self == NULL)
        return NULL;
    self->count = count;
    self->stride = stride;
    return self;
}

/* Returns the state to checkpoint, which is everything from the member `limit` on. */
void *
p2pi_drift_memory(p2pi_drift *self, size_t *bytes)
{
    *bytes = sizeof *self - offsetof(p2pi_drift, limit) + self->count * sizeof *self->of;
    return (uint8_t *)self + offsetof(p2pi_drift, limit);
}

/* Clear the statistics, because a run resumed with a different round limit has a different second half. */
static void
start_over(p2pi_drift *self, uint32_t limit)
{
    size_t bytes;
    void *state = p2pi_drift_memory(self, &bytes);

    memset(state, 0, bytes);
    self->limit = limit;
}

/* The weights differ, so that opposite moves of two entries do not cancel. */
static double
grouped_entry(const p2pi_drift *self, p2p_view x, size_t k)
{
    const size_t first = k * self->stride, end = MIN(first + self->stride, x.dim);

    if (self->stride == 1)
        return p2pi_vector_entry(x, k);
    return p2pi_ramp_sum(p2pi_subview(x, first, end - first), 1 / (double)self->stride);
}

/* For the travel test: update the 1-norm distance from the start, and note if it has not grown. */
static void
note_distance(p2pi_drift *self, double distance)
{
    if (self->round >= self->next_mark) {
        self->marks[0] = self->marks[1];
        self->marks[1] = distance;
        self->next_mark = self->round + self->round / MARK_SPACING + 2;
    }
    if (self->late == 0)
        self->half = distance;
    else if (distance <= self->distance)
        self->has_turned = true;
    self->distance = distance;
}

/* For the noise test: accumulate an entry's move over this block. The first call only starts a block. */
static void
end_block(const p2pi_drift *self, watched_entry *e, double entry)
{
    const double move = self->late > 0 ? entry - e->last : 0;

    e->sum += move;
    e->squares += move * move;
    e->last = entry;
}

/*
 * Add the iterate after `round` of `limit` rounds to both tests. Late rounds are the second half of those observed.
 */
void
p2pi_drift_note(p2pi_drift *self, p2p_view x, uint32_t round, uint32_t limit, bool is_noisy_vi)
{
    if (self->limit != limit)
        start_over(self, limit);
    if (self->first == 0) {
        self->first = round;
        for (size_t k = 0; k < self->count; k++)
            self->of[k].start = grouped_entry(self, x, k);
    }
    self->round = round;
    self->is_whole = self->first == 1 && round >= limit;

    const uint32_t half = limit > self->first ? (limit - self->first) / 2 : 0;
    const bool is_late = round >= self->first + half;
    const bool is_average = is_noisy_vi && round >= limit; /* it has replaced the iterate */
    const bool ends_block = is_late && !is_average && self->late % MAX(1, half / BLOCKS) == 0;
    double distance = 0;

    for (size_t k = 0; k < self->count; k++) {
        const double entry = grouped_entry(self, x, k);

        distance += fabs(entry - self->of[k].start);
        if (ends_block)
            end_block(self, &self->of[k], entry);
    }
    if (!is_noisy_vi || !is_late || ends_block)
        note_distance(self, distance);
    self->blocks += ends_block && self->late > 0;
    self->late += is_late;
}

/* Apply the travel test. A complete run that is too short for it counts as still moving. */
bool
p2pi_drift_travels(const p2pi_drift *self)
{
    const bool is_cut_short = self->first == 1 && self->round < self->limit;

    if (is_cut_short && (self->round == 1 || self->distance > TRAVEL * self->marks[0]))
        return true;
    if (self->late < 2)
        return self->is_whole;
    return !self->has_turned && self->distance > TRAVEL * self->half;
}

/* The threshold rises beyond GROUPS entries, so that the false alarm rate does not grow with the dimension. */
bool
p2pi_drift_exceeds_noise(const p2pi_drift *self)
{
    const double n = self->blocks;
    const double limit = SIGNIFICANT * pow(fmax(1, (double)self->count / GROUPS), 1 / TAIL_POWER);

    if (self->blocks < BLOCKS_MIN)
        return self->is_whole;
    for (size_t k = 0; k < self->count; k++) {
        const double mean = self->of[k].sum / n;
        const double variance = fmax(0, self->of[k].squares - n * mean * mean) / (n - 1);

        if (fabs(mean) > limit * sqrt(variance / n))
            return true;
    }
    return false;
}
