#include "node/protocol/summaries.h"

#include "base/fail.h"
#include "node/protocol/ending.h"

#include <stdlib.h>

static size_t
words_of(const p2pi_machine *self, const p2pi_summary *summary)
{
    return summary->words > 0 ? summary->words : self->loaded->words;
}

static p2p_status
begin_sum(p2pi_machine *self, const p2pi_summary *summary, void *owner, size_t count)
{
    double *share = calloc(count, sizeof *share);
    p2p_status st = share != NULL ? summary->fill(owner, share) : p2pi_fail_memory("sums", count * sizeof *share);

    if (st == P2P_OK)
        st = p2pi_sums_begin(self->sums, summary->name, share, count, words_of(self, summary));
    free(share);
    self->run.waits_since = self->node.now;
    return st;
}

static p2p_status
finish_sum(p2pi_machine *self, const p2pi_summary *summary, void *owner)
{
    const double *sums;
    const p2p_status st = p2pi_sums_finish(self->sums, &sums);

    return st == P2P_OK ? summary->use(owner, sums) : st;
}

int
p2pi_summaries_advance(p2pi_machine *self, const p2pi_summary *list, void *owner, size_t *done)
{
    while (list[*done].name != NULL && self->node.phase != P2PI_ENDED && !p2pi_sums_waits(self->sums)) {
        const p2pi_summary *summary = &list[*done];
        size_t count;

        if (p2pi_sums_is_open(self->sums)) {
            p2pi_ending_ok(self, finish_sum(self, summary, owner));
            *done += (size_t)summary->once;
        } else if ((count = summary->count(owner)) > 0)
            p2pi_ending_ok(self, begin_sum(self, summary, owner, count));
        else
            ++*done;
    }
    return list[*done].name == NULL && self->node.phase != P2PI_ENDED;
}

int
p2pi_summaries_wait(const p2pi_machine *self)
{
    return p2pi_sums_waits(self->sums) && !self->summaries.are_skipped;
}
