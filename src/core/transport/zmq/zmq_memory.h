/*
 * Reuses the memory of long frames. New pages from the kernel cost several times more than the transfer of their bytes.
 *
 * Frames that this node fills are buffers from a list. ZeroMQ allocates received frames itself, by malloc, which returns
 * the free end of a heap to the kernel. The last frame of each heap is therefore kept as an anchor. mallopt would have the
 * same effect, but its settings belong to the program.
 */
#ifndef P2PI_ZMQ_MEMORY_H
#define P2PI_ZMQ_MEMORY_H

#include <stdint.h>
#include <zmq.h>

enum { P2PI_ANCHORS = 64 };

/** It is zeroed at first. */
typedef struct {
    struct p2pi_zmq_buffer *buffers;
    size_t count;     /* of the buffers */
    uint64_t demands; /* for buffers, so far */
    size_t longest;   /* bytes of a buffer, so far */
    uint64_t longest_uses;
    size_t anchors;
    zmq_msg_t anchor[P2PI_ANCHORS];
} p2pi_zmq_memory;

/** As zmq_msg_init_size. Any thread may close the frame, also after p2pi_zmq_memory_clear. Returns 0 without memory. */
int p2pi_zmq_memory_frame(p2pi_zmq_memory *self, zmq_msg_t *frame, size_t len);
/** Keep a received frame if it is the last one of its heap. The caller still closes it. */
void p2pi_zmq_memory_anchor(p2pi_zmq_memory *self, zmq_msg_t *frame);
/** A message of a new length, such as the first model, was joined. Return the pages of its frames to the kernel. */
void p2pi_zmq_memory_trim(size_t len);
void p2pi_zmq_memory_clear(p2pi_zmq_memory *self);

#endif
