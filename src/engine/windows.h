/*
 * A window is a run of parts (part.h) that share their hops. It completes a stage before the next window sends.
 *
 * A neighbour is at most one hop ahead, so a node holds the messages of at most two windows. Their size is chosen so
 * that these messages fill about three vectors, for any number of neighbours. With P2P_PROBLEM_UPDATES, they fill a
 * quarter of that, or a sixteenth with error feedback. The first window is the largest one, because it travels during the gradient. All nodes have the same
 * windows, and most swarms need only one.
 */
#ifndef P2PI_WINDOWS_H
#define P2PI_WINDOWS_H

#include "engine/parts.h"

/** Set begins_window in the parts. */
void p2pi_windows_choose(const p2pi_parts *parts, const p2pi_engine_config *config);
/** Returns the number of the part after the window that begins with part `first`. */
size_t p2pi_window_end(const p2pi_parts *parts, size_t first);
/** The parts first .. end - 1 have completed a stage. If there are other windows, free the pages of their messages. */
void p2pi_window_close(const p2pi_parts *parts, size_t first, size_t end);

#endif
