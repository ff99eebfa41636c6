/*
 * A buffer pool for large frames. Obtaining fresh pages from the kernel costs several times more than transferring
 * their contents.
 */
#ifndef P2PI_ZMQ_MEMORY_H
#define P2PI_ZMQ_MEMORY_H

#include <stdint.h>
#include <zmq.h>

/** It is zeroed at first. */
typedef struct {
    struct p2pi_zmq_buffer *buffers;
    size_t count;     /* of the buffers */
    uint64_t demands; /* for buffers, so far */
    size_t longest;   /* bytes of a buffer, so far */
    uint64_t longest_uses;
} p2pi_zmq_memory;

/**
 * As zmq_msg_init_size. Any thread may close the frame, also after p2pi_zmq_memory_clear. Returns false without
 * memory.
 */
bool p2pi_zmq_memory_frame(p2pi_zmq_memory *self, zmq_msg_t *frame, size_t len);
/**
 * A message was joined. If it is a rare one, such as the first model, return the pages of its pieces to the kernel.
 */
void p2pi_zmq_memory_trim(const p2pi_zmq_memory *self, size_t len);
void p2pi_zmq_memory_clear(p2pi_zmq_memory *self);

#endif
