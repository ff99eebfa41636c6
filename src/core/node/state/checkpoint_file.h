/*
 * The checkpoint file format. A checksum and the identity of the writer prevent a node from resuming from a damaged
 * file, or one that belongs to another swarm or node.
 *
 *   header, 40 bytes    "p2pcheck", version (4), node (4), fingerprint (8), round (4), parts (4), file length (8)
 *   each part           name length (4), data length (8), name, data as laid out in memory. If 2^31 is added to
 *                       the name length, the data lack their blocks of zeros (zero_blocks.h)
 *   checksum, 32 bytes  BLAKE2b of all preceding bytes
 *
 * Most parts are images of private structs, which only the minor release named by the part `release` can load. To any
 * other, the file is *foreign*, and only its portable parts count (doc/FORMATS.md). So the container never changes.
 *
 * Numbers are little-endian. The file is written atomically, and its predecessor is kept as PATH.previous.
 */
#ifndef P2PI_CHECKPOINT_FILE_H
#define P2PI_CHECKPOINT_FILE_H

#include "core/base/span.h"

#include <p2popt/status.h>
#include <stddef.h>
#include <stdint.h>

/** The format number, which rises only if a portable part changes. Files of the formats 1 to 6 are always foreign. */
enum { P2PI_CHECKPOINT_VERSION = 7 };

#define P2PI_RELEASE_PART "release"
/** Returns the value of that part in this release, such as "0.12". */
p2pi_span p2pi_checkpoint_release(void);

/** A named memory region to save or load. Both its name and its size must match the file. */
typedef struct {
    const char *name;
    void *data; /* NULL: a load skips the part */
    size_t bytes;
} p2pi_checkpoint_part;

/** The run, the node and the parts of a checkpoint. The parts are borrowed. */
typedef struct {
    uint64_t fingerprint;
    uint32_t node;
    const p2pi_checkpoint_part *parts;
    size_t count;
} p2pi_checkpoint;

/** Bytes of the file. */
size_t p2pi_checkpoint_size(const p2pi_checkpoint *self);

/** Write the parts as they are after `round` rounds. P2P_EIO: the old files are unchanged. */
p2p_status p2pi_checkpoint_save(const p2pi_checkpoint *self, const char *path, uint32_t round);

/**
 * Fill the parts from the contents of a file, changing none unless all are valid. Parts are matched by name, and
 * those with equal names in order.
 *
 * @param path used only in error messages.
 * @return P2P_OK; P2P_EPARSE (truncated or corrupted); P2P_EREFUSED (foreign, or another swarm, node or set of parts).
 */
p2p_status p2pi_checkpoint_decode(const p2pi_checkpoint *self, const char *path, const uint8_t *bytes, size_t len,
                                  uint32_t *round);

/** As p2pi_checkpoint_decode, from a file. Further errors: P2P_EIO, P2P_ENOMEM. */
p2p_status p2pi_checkpoint_load(const p2pi_checkpoint *self, const char *path, uint32_t *round);

/**
 * Copy one part to `out` if it fits into `capacity` bytes. The file is not verified.
 *
 * @return the size of the part, or 0 if it is missing or the file cannot be read.
 */
size_t p2pi_checkpoint_extract(const char *path, const char *name, void *out, size_t capacity);

/** The verified contents of a file, which may be foreign. */
typedef struct {
    const char *path; /* borrowed */
    uint8_t *bytes;   /* from malloc */
    size_t len;
    uint32_t format, round;
    bool is_foreign;
} p2pi_stored_checkpoint;

/** Fails like p2pi_checkpoint_load, but accepts a foreign file. The caller frees out->bytes in any case. */
p2p_status p2pi_checkpoint_read(const p2pi_checkpoint *self, const char *path, p2pi_stored_checkpoint *out);

/** A part in a file. */
typedef struct {
    size_t bytes;     /* in memory; 0: there is no such part */
    p2pi_span data;   /* in the file */
    bool lacks_zeros; /* the data have the form of zero_blocks.h, which a short part or one of format 6 never has */
} p2pi_stored_part;

/** Returns the part with this name that follows `skipped` others of it. */
p2pi_stored_part p2pi_checkpoint_find(const p2pi_stored_checkpoint *self, const char *name, size_t skipped);
/** `out` has space for part.bytes. */
void p2pi_stored_part_copy(p2pi_stored_part part, void *out);

/** Build the name PATH.previous. P2P_EIO if it is too long. */
enum { P2PI_CHECKPOINT_PATH = 4096 };
p2p_status p2pi_checkpoint_previous(char previous[P2PI_CHECKPOINT_PATH], const char *path);

#endif
