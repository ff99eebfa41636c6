/* Reports the passes over a data file to the observer of this thread (p2popt/internal/reading.h). */
#ifndef P2PI_PASSES_H
#define P2PI_PASSES_H

#include <p2popt/status.h>

/** The path is borrowed until p2pi_pass_end. */
void p2pi_pass_begin(const char *path, int number);
/** Report progress, unless no pass is open or the fraction is outside (0, 1). Then as p2pi_pass_check. */
p2p_status p2pi_pass_advance(double fraction);
/** Fails with P2P_ECANCELED if the application wants the reading to stop. */
p2p_status p2pi_pass_check(void);
void p2pi_pass_end(void);

#endif
