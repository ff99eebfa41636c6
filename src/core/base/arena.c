/*
 * An arena allocator, whose zero-initialised memory is freed all at once (arena.h).
 *
 * Each allocation is a separate block. Large blocks come directly from the kernel, so their pages use no memory until
 * they are written. This matters because many buffers are sized for a worst case that rarely occurs.
 */
#include "core/base/arena.h"

#include "core/base/fail.h"
#include "core/base/os/os_memory.h"

#include <stdckdint.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

enum { LINE = 64, LONG = 1024, MAPPED = 1 << 17, HUGE_PAGE = 1 << 21 };

typedef struct arena_block {
    struct arena_block *next;
    size_t size; /* including this header */
} arena_block;

/* The padding holds the header. On macOS with arm64, the smallest padding lacks this number of bytes for it. */
enum { EXCESS = sizeof(arena_block) > alignof(max_align_t) ? sizeof(arena_block) - alignof(max_align_t) : 0 };

typedef struct scratch_array {
    struct scratch_array *next;
    void *pointer, *data;
    size_t bytes, slot;
} scratch_array;

struct p2pi_arena {
    arena_block *blocks;
    scratch_array *scratch;
    size_t next_slot, free_slot;
    bool failed;
};

p2p_status
p2pi_arena_new(p2pi_arena **out)
{
    *out = calloc(1, sizeof **out);
    return *out ? P2P_OK : p2pi_fail_memory("arena", sizeof **out);
}

/* The address sanitizer finds overruns only in blocks from calloc. */
static bool
is_mapped(size_t size)
{
#ifdef __SANITIZE_ADDRESS__
    return size >= 4 * HUGE_PAGE;
#else
    return size >= MAPPED;
#endif
}

/*
 * Huge pages save a third of the time of a pass over several arrays. The kernel may refuse them. The beginning has
 * small pages, because many arrays use only a few percent of their length.
 */
static void *
map_zeros(size_t bytes)
{
    const size_t small = bytes / 4 < HUGE_PAGE ? bytes / 4 / MAPPED * MAPPED : HUGE_PAGE;
    char *memory = p2pi_os_map_zeros(bytes);

    if (memory != NULL && bytes > HUGE_PAGE)
        p2pi_os_prefer_huge_pages(memory + small, bytes - small);
    return memory;
}

static void *
refuse(p2pi_arena *self, size_t bytes)
{
    self->failed = true;
    p2pi_fail_memory("arena", bytes);
    return NULL;
}

p2p_status
p2pi_arena_status(const p2pi_arena *self)
{
    return self->failed ? P2P_ENOMEM : P2P_OK;
}

void *
p2pi_arena_take(p2pi_arena *self, size_t bytes)
{
    const size_t alignment = bytes >= LONG || (bytes > 0 && bytes % LINE == 0) ? LINE : alignof(max_align_t);
    const size_t size = EXCESS + alignment + bytes;
    arena_block *b;

    if (bytes > SIZE_MAX / 2 || (b = is_mapped(size) ? map_zeros(size) : calloc(1, size)) == NULL)
        return refuse(self, bytes);
    *b = (arena_block){ self->blocks, size };
    self->blocks = b;
    return (char *)(b + 1) + -(uintptr_t)(b + 1) % alignment;
}

void *
p2pi_arena_try(p2pi_arena *self, size_t bytes)
{
    const bool had_failed = self->failed;
    void *memory = p2pi_arena_take(self, bytes);

    self->failed = had_failed;
    return memory;
}

void *
p2pi_arena_array(p2pi_arena *self, size_t count, size_t size)
{
    size_t bytes;

    if (ckd_mul(&bytes, count, size))
        return refuse(self, SIZE_MAX);
    return p2pi_arena_take(self, bytes);
}

char *
p2pi_arena_text(p2pi_arena *self, const char *text)
{
    size_t bytes = strlen(text) + 1;
    char *copy = p2pi_arena_take(self, bytes);

    return copy ? memcpy(copy, text, bytes) : NULL;
}

void
p2pi_arena_destroy(p2pi_arena **self)
{
    arena_block *b, *next;

    if (*self == NULL)
        return;
    for (b = (*self)->blocks; b != NULL; b = next) {
        next = b->next;
        if (is_mapped(b->size))
            p2pi_os_unmap(b, b->size);
        else
            free(b);
    }
    free(*self);
    *self = NULL;
}

/* ---- scratch arrays */

void
p2pi_arena_scratch(p2pi_arena *self, void *pointer, size_t count, size_t size)
{
    void *data = p2pi_arena_array(self, count, size);
    scratch_array *a = p2pi_arena_take(self, sizeof *a);

    memcpy(pointer, &data, sizeof data);
    if (a == NULL || self->next_slot == P2PI_CALLER_SLOT)
        return;
    *a = (scratch_array){
        .next = self->scratch, .pointer = pointer, .data = data, .bytes = count * size, .slot = self->next_slot++
    };
    self->scratch = a;
    self->free_slot = self->next_slot > self->free_slot ? self->next_slot : self->free_slot;
}

size_t
p2pi_arena_free_slot(const p2pi_arena *self)
{
    return self->free_slot;
}

void
p2pi_arena_seek_slot(p2pi_arena *self, size_t slot)
{
    self->next_slot = slot;
}

bool
p2pi_arena_share(p2pi_arena *self, p2pi_slots *scratch)
{
    bool grown = false;

    for (const scratch_array *a = self->scratch; a != NULL; a = a->next)
        if (scratch->data[a->slot] == NULL || a->bytes > scratch->bytes[a->slot]) {
            scratch->data[a->slot] = a->data;
            scratch->bytes[a->slot] = a->bytes;
            grown = true;
        }
    for (const scratch_array *a = self->scratch; a != NULL; a = a->next)
        memcpy(a->pointer, &scratch->data[a->slot], sizeof a->data);
    return grown;
}

p2p_status
p2pi_arena_reserve(p2pi_arena *self, p2pi_slots *scratch, size_t bytes)
{
    void *data;

    if (bytes <= scratch->bytes[P2PI_CALLER_SLOT])
        return P2P_OK;
    if ((data = p2pi_arena_take(self, bytes)) == NULL)
        return P2P_ENOMEM;
    scratch->data[P2PI_CALLER_SLOT] = data;
    scratch->bytes[P2PI_CALLER_SLOT] = bytes;
    return P2P_OK;
}
