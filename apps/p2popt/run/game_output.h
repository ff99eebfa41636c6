/* Prints the solution of a game that was read from a file. */
#ifndef GAME_OUTPUT_H
#define GAME_OUTPUT_H

#include <p2popt/problem.h>
#include <stdio.h>

/** Print the strategies or the variables of each player. value: of a zero-sum game, or NaN. */
void game_output_print(const p2p_problem *problem, const double *x, double value, FILE *out);

#endif
