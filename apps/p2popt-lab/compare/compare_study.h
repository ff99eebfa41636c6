/*
 * Builds a contest (contest.h) from the command line: one command per method, a control run without communication,
 * and the measure by which they are ranked.
 */
#ifndef COMPARE_STUDY_H
#define COMPARE_STUDY_H

#include "compare/compare_request.h"

enum { COMPARE_TEXT_SIZE = 1024 };

/** Zero it first. The measure points into the study, so it must not be copied. */
typedef struct {
    const compare_request *request;
    contest contest; /* the methods, and then the control */
    char labels[CONTESTANTS_MAX][COMPARE_TEXT_SIZE], *commands[CONTESTANTS_MAX];
    const char *measure_text;
    trial_measure measure;
    char measure_words[COMPARE_TEXT_SIZE];
    trial_pool pool;
} compare_study;

/** Tune and measure. The errors are as for contest_run. Call compare_study_clear afterwards. */
p2p_status compare_study_run(compare_study *self, const compare_request *request);
void compare_study_clear(compare_study *self);

#endif
