/* An arena allocator: zero-initialised memory that is freed all at once with the object that owns it. */
#ifndef P2PI_ARENA_H
#define P2PI_ARENA_H

#include <p2popt/status.h>
#include <stddef.h>

typedef struct p2pi_arena p2pi_arena;

/** An arena that grows by blocks while an object is made. */
p2p_status p2pi_arena_new(p2pi_arena **out);
/** Returns zeroed memory, or NULL with an error message. It is aligned to 64 if bytes >= 1024 or bytes % 64 == 0. */
void *p2pi_arena_take(p2pi_arena *self, size_t bytes);
/** The same for memory that the caller can do without: a failure does not show in p2pi_arena_status. */
void *p2pi_arena_try(p2pi_arena *self, size_t bytes);
/** count entries of size bytes; refuses an overflowing product. */
void *p2pi_arena_array(p2pi_arena *self, size_t count, size_t size);
/** A copy of a text. */
char *p2pi_arena_text(p2pi_arena *self, const char *text);
/** P2P_ENOMEM if any request has failed. One check can thus follow many requests. */
p2p_status p2pi_arena_status(const p2pi_arena *self);
void p2pi_arena_destroy(p2pi_arena **self);

/* ---- scratch arrays, which objects can share if they never run at the same time */

/** The objects leave the last slot to their caller, who can thus pass them a scratch array. */
enum { P2PI_SCRATCH_SLOTS = 65, P2PI_CALLER_SLOT = P2PI_SCRATCH_SLOTS - 1 };

/** The longest array of each slot. Set all members to 0 first. */
typedef struct {
    void *data[P2PI_SCRATCH_SLOTS];
    size_t bytes[P2PI_SCRATCH_SLOTS];
} p2pi_slots;

/**
 * As p2pi_arena_array, for an array whose content is lost between two calls of the object. It gets the next slot.
 *
 * @param pointer address of the only pointer to the array, in this arena. p2pi_arena_share may change that pointer.
 */
void p2pi_arena_scratch(p2pi_arena *self, void *pointer, size_t count, size_t size);
/** Returns the first slot that no array has. */
size_t p2pi_arena_free_slot(const p2pi_arena *self);
/** Set the next slot. Parts of an object that run one after the other can begin at the same slot. */
void p2pi_arena_seek_slot(p2pi_arena *self, size_t slot);
/**
 * Use the longest array of each slot. Returns true if one of these is new in `scratch`; it lives as long as this
 * arena.
 */
bool p2pi_arena_share(p2pi_arena *self, p2pi_slots *scratch);
/** Let P2PI_CALLER_SLOT have at least this number of bytes. A new array lives as long as this arena. P2P_ENOMEM. */
p2p_status p2pi_arena_reserve(p2pi_arena *self, p2pi_slots *scratch, size_t bytes);

#endif
