/*
 * Notes are numbers that a node publishes to its neighbours, and that seldom change. They are the references of a
 * collective, so only changes travel, and both ends of an edge have equal copies, also after a failure.
 *
 * A note is a whole number below 2048, which is exact in the 16 bits of a message. All notes are 0 at first.
 */
#ifndef P2PI_NOTES_H
#define P2PI_NOTES_H

#include <p2popt/method.h>

typedef struct {
    p2p_collective *published;
    p2p_vec draft; /* the notes that this node publishes next */
} p2pi_notes;

p2p_status p2pi_notes_open(p2pi_notes *self, p2p_context *m, size_t count);
/** Publish the draft. All nodes must do so in the same stages. */
p2p_status p2pi_notes_send(p2pi_notes *self, p2p_context *m);
/** In `receive` of such a stage: update the copies, and raise the first `flooded` notes of the draft to their maximum. */
void p2pi_notes_receive(p2pi_notes *self, p2p_context *m, size_t flooded);

/** The note of a magnitude is its logarithm, in 4 steps for each factor of 2. Only 0 has the note 0. */
double p2pi_note_of(double magnitude);
/** A note whose maximum over the nodes is the largest `first`, or the largest `fallback` if each `first` is 0. */
double p2pi_note_of_either(double first, double fallback);
/** Returns the magnitude of note i. It has the same bits on all machines. */
double p2pi_note_value(p2p_view notes, size_t i);

#endif
