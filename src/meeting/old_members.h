/*
 * The old members at the door of a new generation (generation.h). They get a proposal when all guests have agreed. When
 * they have agreed too, all end their earlier run. Only then may the cards leave, because a node of the earlier run
 * would refuse a node of the new one.
 */
#ifndef P2PI_OLD_MEMBERS_H
#define P2PI_OLD_MEMBERS_H

#include "meeting/door.h"

#include <p2popt/meeting.h>

typedef struct p2pi_old_members p2pi_old_members;

/**
 * The members are the nodes of meeting->previous after node 0. If that is NULL, there are none.
 *
 * @param nodes of the new generation.
 * @return P2P_OK; P2P_EINVAL; P2P_ENOMEM. Close them also after an error.
 */
p2p_status p2pi_old_members_open(p2pi_old_members **out, const p2p_meeting *meeting, p2pi_door *door, size_t nodes);
void p2pi_old_members_close(p2pi_old_members **self);

/**
 * Wait for them at the relay, unless that has begun. A ticket must come first: the door tests the relay with its first
 * connection, which a member could take at once. Errors: as p2pi_door_expect.
 */
p2p_status p2pi_old_members_expect(p2pi_old_members *self);

/** Returns 1 if the knock is from a member, and then answers it. */
int p2pi_old_members_take(p2pi_old_members *self, const p2pi_delivery *delivery, const p2pi_knock *knock);

/**
 * Call this repeatedly while all guests agree to the offer.
 *
 * @param cards   the text of the cards of all nodes.
 * @param is_done set to 1 if the members have got these cards.
 * @return P2P_OK; P2P_EREFUSED: a member has declined; P2P_ENOMEM.
 */
p2p_status p2pi_old_members_advance(p2pi_old_members *self, const char *offer, const char *cards, int *is_done);

/** Returns 1 if the rank is that of a member that has not agreed. */
int p2pi_old_members_lack(const p2pi_old_members *self, size_t rank);
/** Returns 1 if a member has not confirmed the end of the meeting. */
int p2pi_old_members_await_receipt(const p2pi_old_members *self);
int p2pi_old_members_own(const p2pi_old_members *self, int fd);
/** Notify the members that the meeting has failed. */
void p2pi_old_members_dismiss(p2pi_old_members *self);

#endif
