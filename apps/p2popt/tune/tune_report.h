/* The result of a search, as text and as JSON. --tuned reads the JSON (common/tuned_swarm.h). */
#ifndef TUNE_REPORT_H
#define TUNE_REPORT_H

#include "tune/tuner.h"

#include <jansson.h>

/** Print the best trial of each combination of method, compressor and topology, in ascending order of cost. */
void tune_report_table(const tuner *search);
/** Print the best trial and the command that runs it, or the advice if there is none. */
void tune_report_best(const tuner *search);
/** Print the limits of the result on standard error. */
void tune_report_notices(const tuner *search);
/** Returns a new object, or NULL without memory. */
json_t *tune_report_json(const tuner *search);

#endif
