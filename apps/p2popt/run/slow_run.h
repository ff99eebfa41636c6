/* Explains why a run was slow, and suggests a remedy. */
#ifndef SLOW_RUN_H
#define SLOW_RUN_H

#include <p2popt/internal/all.h>

typedef struct {
    p2p_swarm *swarm;
    p2p_problem *const *parts; /* the problems that this process has, in double precision */
    size_t count;
    const double *x;        /* the solution */
    const char *parameters; /* the method as it ran, as in p2p_report */
    uint32_t rounds;
    p2p_end end;
    bool inaccurate;      /* the solution is known or suspected to be far from the optimum */
    bool no_better;       /* the result does not improve on a trivial baseline */
    bool has_stalled;     /* according to the verdict */
    bool method_named;    /* the user has not left the choice to --method auto */
    const p2p_data *data; /* of any node, or NULL */
} slow_run;

/** Returns true if all rounds were not enough, or if the tolerance took many rounds. It needs no parts and no x. */
bool slow_run_is(const slow_run *run);
/** Print a line for each reason, or nothing if the run was not slow. */
void slow_run_explain(const slow_run *run, FILE *out);

#endif
