/*
 * The checkpoint file format. A checksum and the identity of the writer prevent a node from resuming from a damaged
 * file, or one that belongs to another swarm or node.
 *
 *   header, 40 bytes    "p2pcheck", version (4), node (4), fingerprint (8), round (4), parts (4), file length (8)
 *   each part           name length (4), data length (8), name, data as laid out in memory
 *   checksum, 32 bytes  BLAKE2b of all preceding bytes
 *
 * Numbers are little-endian. The file is written atomically, and its predecessor is kept as PATH.previous.
 */
#ifndef P2PI_CHECKPOINT_FILE_H
#define P2PI_CHECKPOINT_FILE_H

#include <p2popt/status.h>
#include <stddef.h>
#include <stdint.h>

/** The format number. The parts are images of private structs, so a change to one of those raises it. */
enum { P2PI_CHECKPOINT_VERSION = 6 };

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
 * @return P2P_OK; P2P_EPARSE (truncated or corrupted); P2P_EREFUSED (different version, swarm, node or set of parts).
 */
p2p_status p2pi_checkpoint_decode(const p2pi_checkpoint *self, const char *path, const uint8_t *bytes, size_t len,
                                  uint32_t *round);

/** As p2pi_checkpoint_decode, from a file. Further errors: P2P_EIO, P2P_ENOMEM. */
p2p_status p2pi_checkpoint_load(const p2pi_checkpoint *self, const char *path, uint32_t *round);

/**
 * Verify a file's integrity and owner, and get its round without loading any parts. Fails like p2pi_checkpoint_load.
 */
p2p_status p2pi_checkpoint_look(const p2pi_checkpoint *self, const char *path, uint32_t *round);

/**
 * Copy one part to `out` if it fits into `capacity` bytes. The file is not verified.
 *
 * @return the size of the part, or 0 if it is missing or the file cannot be read.
 */
size_t p2pi_checkpoint_extract(const char *path, const char *name, void *out, size_t capacity);

/** Build the name PATH.previous. P2P_EIO if it is too long. */
enum { P2PI_CHECKPOINT_PATH = 4096 };
p2p_status p2pi_checkpoint_previous(char previous[P2PI_CHECKPOINT_PATH], const char *path);

#endif
