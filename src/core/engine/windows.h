/*
 * Flow control for very long vectors, which bounds the memory held in messages. A window is a range of consecutive
 * parts (part.h) that share their hops, and it completes a stage before the next window sends.
 *
 * config.window is the byte budget for the messages of a node and all its neighbours. If all parts fit, there is a
 * single window. Otherwise each window is limited to half the budget, because a neighbour can be one hop ahead, so
 * that a node holds the messages of up to two windows. All nodes compute the same windows.
 */
#ifndef P2PI_WINDOWS_H
#define P2PI_WINDOWS_H

#include "core/engine/parts.h"

/** Set begins_window in the parts. */
void p2pi_windows_choose(const p2pi_parts *parts, const p2pi_engine_config *config);
/** Returns the number of the part after the window that begins with part `first`. */
size_t p2pi_window_end(const p2pi_parts *parts, size_t first);
/**
 * The parts first .. end - 1 have completed a stage. If there are other windows, free the pages of their messages.
 */
void p2pi_window_close(const p2pi_parts *parts, size_t first, size_t end);

#endif
