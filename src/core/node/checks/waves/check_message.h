/*
 * The start of a CHECK message (optimality.h). It has only the fields that its wave needs. Integers are in LEB128, except
 * for the digests. A time is its round and its hop.
 *
 *     all waves    wave, and except in DATA_DIGESTS: flags, sent, check
 *     START        countdown and result
 *     ITERATES     nodes. The vector follows
 *     POINT        nothing more. The vector follows
 *     GRADIENTS    nodes and evidence. The vector, its sites and the blocks follow, and then the scales or the curvature
 *     END          countdown and result. The point may follow, and then the missing sites, if there are any
 *     PRECOND       nothing more. The metric follows
 *     DATA_DIGESTS     two receipts and outdated
 *     REPAIR         call and repair_flags. If it is open, the sites that the root has follow
 *
 * With P2PI_NAMES_POINT, point_of_sender follows the check. ITERATES, POINT and PRECOND then also have bits and reference.
 * With P2PI_SKETCHES, the last field is the order in POINT, and else sketch_bytes.
 *
 * The probes of a game replace all that follows the sites of GRADIENTS (core/preconditioner/game_probes.h).
 * In the last check, the scores replace all arrays of GRADIENTS but its sites, and the point of END. The missing sites follow them.
 */
#ifndef P2PI_CHECK_MESSAGE_H
#define P2PI_CHECK_MESSAGE_H

#include "core/node/checks/waves/check_sums.h"

enum {
    P2PI_NO_WAVE,
    P2PI_WAVE_START,
    P2PI_WAVE_ITERATES,
    P2PI_WAVE_POINT,
    P2PI_WAVE_GRADIENTS,
    P2PI_WAVE_END,
    P2PI_WAVE_PRECOND,
    P2PI_WAVE_DATA_DIGESTS,
    P2PI_WAVE_REPAIR
};

/** Flags of a message. */
enum {
    P2PI_IS_TRIAL = 1,    /* POINT: the root has set its small entries to 0 */
    P2PI_HAS_POINT = 2,   /* END */
    P2PI_MEASURES = 4,    /* POINT, GRADIENTS: the check measures for the next metric */
    P2PI_HAS_HESSIAN = 8, /* GRADIENTS; PRECOND: it has a matrix */
    P2PI_HAS_SLOPES = 16, /* GRADIENTS of the last check: the sums of slope_test.h follow the sites */
    P2PI_SKETCHES = 32,   /* POINT: it orders a sketch. GRADIENTS, PRECOND: the packet ends with one */
    P2PI_NAMES_POINT = 64 /* all but END: the checks send differences (delta_coding.c) */
};

/** Flags of a call. Only the copy for the parent of the sender has the last three. */
enum { P2PI_IS_OPEN = 1, P2PI_TO_PARENT = 2, P2PI_WANTS_PRECOND = 4, P2PI_WANTS_POINT = 8 };

/** The fields of a call that describe its root (tree_repair.c). */
typedef struct {
    uint32_t root;        /* its rank */
    uint32_t since;       /* round since which it has been present */
    uint32_t lease_until; /* round by which it promises its next sign; 0: there is no promise */
    uint32_t distance;    /* from the root to the sender */
    uint64_t number;      /* grows with each call; 0: the checks use the common tree */
    uint64_t precond;     /* `made` of its metric */
} p2pi_repair_terms;

/** Flags of a result: the bound meets the tolerance auto, or else the checks give up, perhaps because of a ray. */
enum { P2PI_IS_PRECISE = 1, P2PI_IS_LAST = 2, P2PI_HAS_RAY = 4 };

/** The name of a check. A time is 2^32 round + hop. */
typedef struct {
    uint64_t tree;  /* its digest */
    uint64_t made;  /* time at which the root has begun the check */
    uint64_t point; /* its digest of 32 bits; 0: the check has none yet */
} p2pi_check_name;

typedef struct {
    uint64_t made, point; /* of the name of its check */
    double bound;         /* NaN: none */
    double value;         /* f at the point */
    uint32_t nodes;       /* whose data the sums include */
    uint32_t flags;
    p2pi_findings findings;
} p2pi_check_result;

/** The record that a node has computed a gradient for a check (check_end.c). */
typedef struct {
    uint64_t made;     /* of the name of that check; 0: there is none */
    uint32_t gradient; /* its digest */
} p2pi_check_data_digest;

typedef struct {
    uint32_t wave, flags;
    uint64_t sent; /* time */
    p2pi_check_name check;
    uint32_t point_of_sender; /* its digest */
    uint32_t reference; /* the digest of the point from which the vector is a difference; 0: the vector is whole */
    uint32_t bits;      /* significant bits of the rounded difference; 0: the vector is not rounded */
    uint32_t countdown; /* hops until all nodes copy their iterates, or end */
    p2pi_check_result result;
    uint32_t nodes; /* number of terms of the sum */
    p2pi_evidence evidence;
    p2pi_sketch_order order;
    uint32_t sketch_bytes;
    p2pi_check_data_digest of_sender, of_receiver;
    uint64_t outdated; /* `made` of the newest check in which a node has returned with other data; 0: none */
    p2pi_repair_terms repair;
    uint32_t repair_flags;
} p2pi_check_message;

enum { P2PI_CHECK_MESSAGE_MAX = 120 };

/** Returns true if the message has the fields bits and reference. */
bool p2pi_check_has_reference(const p2pi_check_message *message);
/** Returns the number of bytes. */
size_t p2pi_check_message_write(uint8_t out[P2PI_CHECK_MESSAGE_MAX], const p2pi_check_message *message);
/** len: of the whole payload. Absent fields become 0. Returns the number of bytes that were read, or 0 if they are invalid. */
size_t p2pi_check_message_read(const uint8_t *bytes, size_t len, p2pi_check_message *out);

#endif
