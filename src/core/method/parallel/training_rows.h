/* Macros that define a method which averages the gradients and then applies an optimiser; see training_rows.c. */
#ifndef P2PI_TRAINING_ROWS_H
#define P2PI_TRAINING_ROWS_H

#include "core/method/parallel/compose.h"

#define COMMON(step, optimiser, up) P2PI_LR(step), P2PI_OPTIMISER(optimiser), P2PI_CLIP, P2PI_UP(up)

/* Over a root. */
#define ROW(id, name, help, paper, step, optimiser, up, down)                                                        \
    static const p2p_option id##_options[] = { COMMON(step, optimiser, up), P2PI_DOWN(down), P2PI_EF, P2PI_END };    \
    P2PI_ROW(id, p2pi_compose, name, help, paper, id##_options, 0, "auto",                                           \
             P2PI_AVERAGE(P2P_MEMORY_ERROR_FEEDBACK_IF_BIASED))

/* Over an all-reduce. */
#define SUM_ROW(id, name, help, paper, step, optimiser, up)                                                          \
    static const p2p_option id##_options[] = { COMMON(step, optimiser, up), P2PI_END };                              \
    P2PI_ROW(id, p2pi_compose, name, help, paper, id##_options, 0, "auto", P2PI_AVERAGE(P2P_MEMORY_NONE),            \
             .flags = P2P_COLLECTIVE_SUMMED | P2P_COLLECTIVE_SUM_ONLY)

#endif
