/* A buffer pool for large frames. */
#include "core/transport/zmq/zmq_memory.h"

#include "core/base/long_memory.h"
#include "core/base/os/os_memory.h"

#include <stdatomic.h>

enum {
    LONG = 1 << 15,   /* bytes from which the memory of a frame is reused */
    RARE = 1 << 23,   /* bytes from which a buffer is kept only if its length has occurred before */
    RARE_USES = 2,    /* these uses of such a length do not count: a node receives the first model and forwards it */
    IDLE_DEMANDS = 32 /* requests per pooled buffer after which an unused one is freed */
};

typedef struct p2pi_zmq_buffer {
    struct p2pi_zmq_buffer *next;
    atomic_int owners; /* the list, and a frame */
    size_t size;
    uint64_t used; /* number of its last demand */
    alignas(P2PI_MEMORY_ALIGN) uint8_t bytes[];
} buffer;

/* Drop one reference to the buffer `hint`. The signature is that of ZeroMQ's deallocation callback. */
static void
disown(void *bytes, void *hint)
{
    buffer *b = hint;

    (void)bytes;
    if (atomic_fetch_sub(&b->owners, 1) == 1)
        free(b);
}

static void
remove_buffer(p2pi_zmq_memory *self, buffer **link)
{
    buffer *b = *link;

    *link = b->next;
    self->count--;
    disown(NULL, b);
}

/*
 * Add a buffer of a little more than len bytes to the pool. The margin lets the buffer take later messages of a
 * compressor, whose lengths vary.
 */
static buffer *
add_buffer(p2pi_zmq_memory *self, size_t len)
{
    const size_t size = (len + len / 16) / P2PI_MEMORY_ALIGN * P2PI_MEMORY_ALIGN;
    buffer *b = len < SIZE_MAX / 2 ? p2pi_long_memory(sizeof *b + size) : NULL;

    if (b == NULL)
        return NULL;
    atomic_init(&b->owners, 1);
    b->size = size;
    b->next = self->buffers;
    self->count++;
    return self->buffers = b;
}

/* Free the idle buffers that are over 8 times longer than needed, before a new one is added. */
static void
remove_longer(p2pi_zmq_memory *self, size_t len)
{
    for (buffer **link = &self->buffers, *b; (b = *link) != NULL;)
        if (b->size / 8 > len && atomic_load(&b->owners) == 1)
            remove_buffer(self, link);
        else
            link = &b->next;
}

/* Takes the shortest free buffer that fits. It also frees buffers that were not used for a long time. */
static buffer *
find_buffer(p2pi_zmq_memory *self, size_t len)
{
    buffer *best = NULL;

    for (buffer **link = &self->buffers, *b; (b = *link) != NULL;) {
        if (self->demands - b->used > IDLE_DEMANDS * self->count) {
            remove_buffer(self, link);
            continue;
        }
        const bool fits = b->size >= len && b->size / 2 <= len;
        if (fits && atomic_load(&b->owners) == 1 && (!best || b->size < best->size))
            best = b;
        link = &b->next;
    }
    if (best != NULL)
        return best;
    remove_longer(self, len);
    return add_buffer(self, len);
}

/*
 * Allocate a frame, as zmq_msg_init_size does. A dense message ends with its reals, so the end of the frame is
 * aligned.
 */
bool
p2pi_zmq_memory_frame(p2pi_zmq_memory *self, zmq_msg_t *frame, size_t len)
{
    buffer *b;

    if (len < LONG)
        return zmq_msg_init_size(frame, len) == 0;
    if ((b = find_buffer(self, len)) == NULL)
        return false;
    b->used = ++self->demands;
    if (zmq_msg_init_data(frame, b->bytes + (b->size - len) % P2PI_MEMORY_ALIGN, len, disown, b) != 0)
        return false;
    atomic_fetch_add(&b->owners, 1);
    if (b->size > self->longest) {
        self->longest = b->size;
        self->longest_uses = 0;
    }
    if (b->size == self->longest && b->size >= RARE && ++self->longest_uses <= RARE_USES)
        remove_buffer(self, &self->buffers); /* b is new, so it begins the list */
    return true;
}

void
p2pi_zmq_memory_trim(const p2pi_zmq_memory *self, size_t len)
{
    if (len >= RARE && self->longest_uses <= RARE_USES)
        p2pi_os_trim_heap();
}

void
p2pi_zmq_memory_clear(p2pi_zmq_memory *self)
{
    while (self->buffers != NULL)
        remove_buffer(self, &self->buffers);
}
