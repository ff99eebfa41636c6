/* Plots the results of a comparison: each method's median curve, with its confidence interval as a band. */
#ifndef COMPARE_FIGURE_H
#define COMPARE_FIGURE_H

#include "compare/compare_study.h"

/** Write rounds.pdf, cost.pdf and the same as SVG into a folder that exists. The errors are as for plot_save. */
p2p_status compare_save_figures(const compare_study *study, p2p_save *save, const char *folder);

#endif
