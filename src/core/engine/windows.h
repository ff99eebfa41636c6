/*
 * A window is a run of parts (part.h) that share their hops. It completes a stage before the next window sends.
 *
 * The messages of a node and of all its neighbours have one budget of bytes, config.window. If the messages of all parts
 * fit into it, there is only one window. Otherwise each window gets half of it: a neighbour is at most one hop ahead,
 * so a node holds the messages of at most two windows. All nodes have the same windows.
 */
#ifndef P2PI_WINDOWS_H
#define P2PI_WINDOWS_H

#include "core/engine/parts.h"

/** Set begins_window in the parts. */
void p2pi_windows_choose(const p2pi_parts *parts, const p2pi_engine_config *config);
/** Returns the number of the part after the window that begins with part `first`. */
size_t p2pi_window_end(const p2pi_parts *parts, size_t first);
/** The parts first .. end - 1 have completed a stage. If there are other windows, free the pages of their messages. */
void p2pi_window_close(const p2pi_parts *parts, size_t first, size_t end);

#endif
