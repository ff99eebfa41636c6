/* Parses and evaluates inequalities such as "dgc.accuracy >= sgd.accuracy - 0.01". */
#ifndef CLAIM_FORMULA_H
#define CLAIM_FORMULA_H

#include "claim/claim.h"

/** A number for each case and measure. */
typedef struct {
    double of[CLAIM_ITEMS][CLAIM_ITEMS];
} claim_values;

/** Parse out->text, whose words are separated by single blanks, with the labels of c. P2P_EPARSE. */
p2p_status claim_formula_parse(claim_formula *out, const claim *c);

/** Evaluate the left side (0) or the right side (1). */
double claim_formula_side(const claim_formula *self, int side, const claim_values *values);

#endif
