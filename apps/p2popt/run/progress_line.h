/* The progress line of a run. */
#ifndef PROGRESS_LINE_H
#define PROGRESS_LINE_H

#include <p2popt/internal/all.h>

typedef struct {
    double first_time;    /* of the first report. The time before it is not that of rounds */
    uint32_t first_round; /* of that report */
    uint32_t last_round;  /* 0: unknown, because a convergence check may end the run */
    bool starting;        /* no round is complete yet */
    const char *gap_name; /* what the gap of a round measures */
} progress_line;

void progress_line_begin(progress_line *self, const p2p_swarm *swarm, p2p_gap_kind gap);
void progress_line_show(progress_line *self, const p2p_round_metrics *f);
void progress_line_end(progress_line *self);

/** Print "  accuracy 97.1 %  validation loss 0.093 (accuracy 96.5 %)", without the numbers that are NaN. */
void progress_print_quality(FILE *out, double accuracy, double validation_loss, double validation_accuracy);

#endif
