/* The steps of the demo, each with its command, its explanatory text and a check of its result. */
#ifndef DEMO_STORY_H
#define DEMO_STORY_H

#include "demo/demo_run.h"

enum { DEMO_STEPS = 6 };

typedef struct {
    const char *name;   /* of the curve and its folder */
    const char *folder; /* the results that the web page shows; "": none */
    demo_run run;       /* of the printed command */
    demo_run repeated;  /* the same run on simulated slow links. Its line is "" if the step is not simulated */
} demo_step;

/**
 * Run all steps, check their results and print the three stories to standard output.
 *
 * @param steps  receives DEMO_STEPS results.
 * @param folder receives a subdirectory with the results of each step. NULL: no files are written.
 * @return P2P_OK; P2P_EREFUSED: a result contradicts the story; errors of demo_run_all.
 */
p2p_status demo_story_run(demo_step *steps, const char *folder);

#endif
