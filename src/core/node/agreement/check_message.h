/*
 * The start of a CHECK message (optimality.h). It has only the fields that its wave needs. Integers are in LEB128, and a
 * time is its round and its hop.
 *
 *     all waves    wave, sent, schedule.made, schedule.leader
 *     SCHEDULE     the rest of the schedule, and the findings
 *     ITERATES     nodes. The vector follows
 *     POINT        nothing more. The vector follows
 *     GRADIENTS    nodes and evidence. The vector, the blocks and the scales follow
 */
#ifndef P2PI_CHECK_MESSAGE_H
#define P2PI_CHECK_MESSAGE_H

#include "core/node/agreement/check_sums.h"

enum { P2PI_NO_WAVE, P2PI_WAVE_SCHEDULE, P2PI_WAVE_ITERATES, P2PI_WAVE_POINT, P2PI_WAVE_GRADIENTS };

/** A time is 2^32 round + hop. The time at which a schedule was made and its leader identify a check. */
typedef struct {
    uint64_t made, previous; /* times of this schedule and of the schedule that gave `bound` */
    double bound;            /* NaN: none */
    double value;            /* f at the point of the bound */
    uint32_t nodes;          /* whose data the bound includes */
    uint32_t leader, parent; /* ranks */
    uint32_t countdown;      /* the hops that are left, and the flags of optimality.c */
} p2pi_check_schedule;

typedef struct {
    uint32_t wave, nodes; /* nodes: number of terms of the sum */
    uint64_t sent;        /* time */
    p2pi_check_schedule schedule;
    p2pi_findings findings;
    p2pi_evidence evidence;
} p2pi_check_message;

enum { P2PI_CHECK_MESSAGE_MAX = 120 };

/** Returns the number of bytes. */
size_t p2pi_check_message_write(uint8_t out[P2PI_CHECK_MESSAGE_MAX], const p2pi_check_message *message);
/** len: of the whole payload. Absent fields become 0. Returns the number of bytes that were read, or 0 if they are invalid. */
size_t p2pi_check_message_read(const uint8_t *bytes, size_t len, p2pi_check_message *out);

#endif
