/*
 * The program, its other threads and the background thread of the library may all call one node, which is not
 * thread-safe. They use it in turns, in the order of their arrival. A turn is a recursive ticket lock.
 */
#ifndef P2PI_TURNS_H
#define P2PI_TURNS_H

#include <p2popt/status.h>

#include <stdbool.h>

typedef struct p2pi_turns p2pi_turns;

p2p_status p2pi_turns_new(p2pi_turns **out);
/** Ends the background thread, and waits for it. */
void p2pi_turns_destroy(p2pi_turns **self);

/**
 * Wait for a turn, and keep it until the block is left, also by an exception. The thread cannot be cancelled in this
 * time. It may take a turn within its turn.
 */
#define P2PI_TURN(turns) __attribute__((cleanup(p2pi_turn_end), unused)) p2pi_turns *turn_ = p2pi_turn_begin(turns)
p2pi_turns *p2pi_turn_begin(p2pi_turns *self);
void p2pi_turn_end(p2pi_turns **self);
/** Returns true if the calling thread has the turn. */
bool p2pi_turn_is_mine(p2pi_turns *self);

/** The background thread pauses until the block is left. Then it looks for work at once. */
#define P2PI_FOREGROUND(turns)                                                                                       \
    __attribute__((cleanup(p2pi_turns_resume), unused)) p2pi_turns *paused_ = p2pi_turns_pause(turns)
p2pi_turns *p2pi_turns_pause(p2pi_turns *self);
void p2pi_turns_resume(p2pi_turns **self);

/** Work of the background thread. Returns the milliseconds until the next call; negative: the work is complete. */
typedef int p2pi_background_fn(void *user);
/** Make the background thread. Its work begins after the first P2PI_FOREGROUND. It wakes if fd is readable. P2P_EIO. */
p2p_status p2pi_turns_background(p2pi_turns *self, p2pi_background_fn *work, void *user, int fd);

#endif
