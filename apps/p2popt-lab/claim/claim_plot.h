/* Plots the results of an experiment. */
#ifndef CLAIM_PLOT_H
#define CLAIM_PLOT_H

#include "claim/claim_experiment.h"

/** Write FOLDER/NAME.svg: the curves of the cases, or bars for the first inequality. Errors: see plot_save. */
p2p_status claim_plot(const claim_experiment *e, const char *folder);

#endif
