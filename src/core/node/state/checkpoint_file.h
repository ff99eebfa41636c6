/*
 * A node that resumes must not load a damaged file, or a file of another swarm or node. So the file names its owner,
 * and has a checksum.
 *
 * A node's state in a file.
 *
 *     head, 40 bytes    "p2pcheck", version (4), node (4), fingerprint (8), round (4), parts (4), length of the file (8)
 *     each part         length of its name (4), of its data (8), the name, the data as they are in memory
 *     sum, 32 bytes     BLAKE2b of everything before
 *
 * Numbers are little-endian. The file appears whole or not at all, and the one before it stays as PATH.previous.
 */
#ifndef P2PI_CHECKPOINT_FILE_H
#define P2PI_CHECKPOINT_FILE_H

#include <p2popt/status.h>
#include <stddef.h>
#include <stdint.h>

enum { P2PI_CHECKPOINT_VERSION = 1 };

/** An array that is state; its name and its size are the same in every start of the node. */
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
 * Set the parts from the bytes of a file; none is touched unless all are accepted. Parts are matched by
 * name. Parts with the same name are matched in their order.
 *
 * @param path of the message, which names it, the offset and the reason.
 * @return P2P_OK; P2P_EPARSE (truncated, corrupted); P2P_EREFUSED (of another version, swarm, node or set of parts).
 */
p2p_status p2pi_checkpoint_decode(const p2pi_checkpoint *self, const char *path, const uint8_t *bytes, size_t len,
                                  uint32_t *round);

/** As p2pi_checkpoint_decode, from a file. Further errors: P2P_EIO, P2P_ENOMEM. */
p2p_status p2pi_checkpoint_load(const p2pi_checkpoint *self, const char *path, uint32_t *round);

/** The round of a file that is whole and of this swarm and node, whatever its parts. Errors as load. */
p2p_status p2pi_checkpoint_look(const p2pi_checkpoint *self, const char *path, uint32_t *round);

/**
 * Copy a part of a file, which is not checked, if it has at most `capacity` bytes.
 *
 * @return the bytes of the part; 0: the file has no such part, or cannot be read.
 */
size_t p2pi_checkpoint_extract(const char *path, const char *name, void *out, size_t capacity);

/** PATH.previous. P2P_EIO: too long for a path. */
enum { P2PI_CHECKPOINT_PATH = 4096 };
p2p_status p2pi_checkpoint_previous(char previous[P2PI_CHECKPOINT_PATH], const char *path);

#endif
