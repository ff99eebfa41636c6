/*
 * Dynamic membership. The nodes listed in the configuration are the swarm's founders, and that list never changes.
 * Instead, a signed peer record replaces the occupant of one seat. It is a single line of text:
 *
 *     SIGNATURE SEAT SERIAL KEY SIGNING-KEY ENDPOINT NAME
 *     SIGNATURE SEAT SERIAL                                    (the seat is empty)
 *
 * The signature also covers the `admission-key` setting, whose random part identifies the swarm. The record with the
 * highest serial number wins for each seat, so the order of arrival does not matter.
 */
#ifndef P2PI_SEATS_H
#define P2PI_SEATS_H

#include "core/base/span.h"
#include "core/swarm/configuration.h"
#include "core/swarm/peer_record_text.h"

/** Bytes of the longest signed peer record, with a newline or a NUL. */
enum { P2PI_SIGNED_PEER_RECORD_TEXT = 160 + P2PI_PEER_RECORD_TEXT };

typedef struct p2pi_seat {
    uint32_t serial; /* 0: the seat has no signed peer record */
    p2p_peer record; /* all "" if it empties the seat */
    char line[P2PI_SIGNED_PEER_RECORD_TEXT];
} p2pi_seat;

/** Returns the serial number of a seat's peer record, or 0. */
uint32_t p2pi_seats_serial(const p2p_swarm *swarm, size_t seat);
/** Returns false in a swarm without seats. */
bool p2pi_seats_is_empty(const p2p_swarm *swarm, size_t seat);
/** Returns the number of nodes, without the empty seats. */
size_t p2pi_seats_members(const p2p_swarm *swarm);

/** Get the lowest empty seat. Errors: as p2p_swarm_fill_seat. */
p2p_status p2pi_seats_find(p2p_swarm *swarm, const p2p_identity *admitter, size_t *seat);
/** P2P_EINVAL if a member already uses the peer record's key, name or endpoint. */
p2p_status p2pi_seats_check_unique(const p2p_swarm *swarm, const p2p_peer *record);

/**
 * Merge the new peer records from untrusted text with one record per line, without saving them.
 *
 * @return P2P_OK; P2P_EPROTO: a line is forged or damaged, but the other lines are merged; P2P_ENOMEM.
 */
p2p_status p2pi_seats_take(p2p_swarm *swarm, p2pi_span text);
/** Merge the peer records of another configuration. Errors: as p2pi_seats_take. */
p2p_status p2pi_seats_copy(p2p_swarm *swarm, const p2p_swarm *from);
/** Returns all signed peer records in that format, as a string from malloc, or NULL. */
char *p2pi_seats_text(const p2p_swarm *swarm);

/** Merge the peer records in swarm->peer_records_file, if that exists. P2P_EIO, P2P_ENOMEM. */
p2p_status p2pi_seats_load(p2p_swarm *swarm);
/** Append the peer records missing from that file. Several processes may share it. P2P_EIO, P2P_ENOMEM. */
p2p_status p2pi_seats_save(const p2p_swarm *swarm);

#endif
