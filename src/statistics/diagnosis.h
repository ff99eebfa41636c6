/* Finds from the last sums why a fit does not exist. The error is P2P_EDIVERGED, and names the column and the remedy. */
#ifndef P2PI_DIAGNOSIS_H
#define P2PI_DIAGNOSIS_H

#include "statistics/fitter_state.h"

/** A label with one class, too few rows, or a feature that is always 0. It needs only the totals and the squares. */
p2p_status p2pi_diagnose_rows(const p2pi_fitter *self);
/** Constant and collinear columns. Call this at the start. */
p2p_status p2pi_diagnose_columns(const p2pi_fitter *self);
/** Separation, or steps that no longer lower f. Call this after the start. */
p2p_status p2pi_diagnose_steps(const p2pi_fitter *self);

#endif
