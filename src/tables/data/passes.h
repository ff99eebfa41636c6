/* Reports the passes over a data file to the observer of this thread (p2popt/internal/reading.h). */
#ifndef P2PI_PASSES_H
#define P2PI_PASSES_H

/** The path is borrowed until p2pi_pass_end. */
void p2pi_pass_begin(const char *path, int number);
/** A call outside a pass, or with a fraction outside (0, 1), has no effect. */
void p2pi_pass_advance(double fraction);
void p2pi_pass_end(void);

#endif
