/* A choice holds the swarm settings that vary between trials. */
#ifndef TUNE_CHOICE_H
#define TUNE_CHOICE_H

#include <p2popt/internal/all.h>

/** An empty text keeps the value of the request. */
typedef struct {
    p2p_text method, compressor, topology, batch, timeout, rounds;
} tune_choice;

/** Returns a copy that is cut at the size of a text, and has zeros after its end. */
p2p_text text_from(const char *text);

/** Returns true if two specs differ at most in their options. */
bool same_name(const p2p_text *a, const p2p_text *b);

/** Make a swarm without nodes, from the choice and the other settings of `base`. Destroy *out also after an error. */
p2p_status tune_choice_swarm(const tune_choice *self, const p2p_swarm *base, p2p_swarm **out);

/** Add step=0.1 if the step size of the method is automatic. A problem without L needs it. */
void tune_choice_guess_step(tune_choice *self);

enum { TUNE_NUMBERS = 12 };
enum { KEEP_COMPRESSOR = 1, KEEP_BATCH = 2 };

/**
 * Multiply one number of the choice, such as the step size or the bits of the compressor.
 *
 * @param number below TUNE_NUMBERS. The most important numbers come first.
 * @param keep   flags for the settings that must not change.
 * @return true if the choice has this number.
 */
bool tune_choice_scale(tune_choice *self, size_t number, double factor, unsigned keep);

#endif
