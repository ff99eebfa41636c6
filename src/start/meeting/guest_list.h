/*
 * Tracks the tickets and guests of an invitation, without using sockets or a clock.
 *
 * The first valid join request (knock) with a ticket binds that ticket's place to the guest's key. A new ticket is
 * issued when a place becomes free, and also when its guest falls silent or leaves. Such a guest keeps its place if
 * it returns before the new ticket is used.
 */
#ifndef P2PI_GUEST_LIST_H
#define P2PI_GUEST_LIST_H

#include "start/meeting/door.h"

#include <p2popt/internal/swarm_details.h>
#include <p2popt/unstable/invitation.h>

/** An invitation ends after it has replaced this number of tickets. */
enum { P2PI_SPARE_TICKETS = 100 };

typedef struct {
    uint8_t secret[P2PI_SECRET_BYTES];
    size_t rank;
    double expiry;
    double calendar_expiry; /* converted only once, so that a ticket has the same text whenever it is shown */
    p2pi_admission fate;    /* P2PI_ADMITTED: it is unused and valid */
    bool was_shown;         /* since its place has become available */
} p2pi_issued_ticket;

typedef struct {
    uint64_t serial;  /* of the arrival, from 1. 0: the place is free */
    p2pi_knock knock; /* the latest one */
    p2pi_caller caller;
    double heard;
    double contested_until; /* another process claims the rank, so the guest does not count as ready */
    bool is_approved, is_absent;
    p2pi_issued_ticket *used, *open; /* each may be NULL */
} p2pi_place;

/** Set the first six members, and zero the others. */
typedef struct {
    const p2p_invitation_config *meeting; /* for its log and its lifetime */
    p2p_peer *records;                    /* one peer record per rank, zeroed if the rank has no guest */
    size_t nodes;
    const p2p_swarm *members; /* the running swarm that the single guest is joining; NULL for a new swarm */
    size_t seat;              /* of that guest */
    const uint8_t *secret;    /* that all guests share, and with which they state their ranks. NULL: tickets */

    p2pi_place *places; /* by rank */
    p2pi_issued_ticket *tickets;
    size_t issued;
    uint64_t arrivals;
    uint64_t roster;   /* incremented whenever the peer records change */
    uint64_t changes;  /* counts the changes that p2pi_guest_list_encode must follow */
    bool is_approving; /* the application has yet to approve or reject a guest */
    p2pi_news news;    /* for all guests */
    char *offer;       /* NULL: none yet */
    uint8_t digest[P2PI_OFFER_DIGEST];
    uint64_t offered; /* the roster of the offer */
} p2pi_guest_list;

/** P2P_ENOMEM. Close the list also after an error. */
p2p_status p2pi_guest_list_open(p2pi_guest_list *self);
void p2pi_guest_list_close(p2pi_guest_list *self);
/** Returns the maximum number of tickets. */
size_t p2pi_guest_list_capacity(const p2pi_guest_list *self);

/**
 * Record a knock from a guest that has proved possession of the key in its peer record. The rank is set unless the
 * guest is refused.
 */
p2pi_admission p2pi_guest_list_admit(p2pi_guest_list *self, const p2pi_knock *knock, double now, size_t *rank);
/** Free a place. Later knocks with its ticket get this refusal. */
void p2pi_guest_list_remove(p2pi_guest_list *self, size_t rank, p2pi_admission refusal);
/** Find the silent guests and the expired tickets. */
void p2pi_guest_list_review(p2pi_guest_list *self, double now);

/**
 * Get the next ticket that must be shown, or NULL if there is none. `epoch` is the calendar time at which now is 0.
 * P2P_EREFUSED: no spare ticket is left.
 */
p2p_status p2pi_guest_list_issue(p2pi_guest_list *self, double epoch, double now, const p2pi_issued_ticket **out);

/** Replace the offer by a copy of the text, with `step` in front. P2P_ENOMEM. */
p2p_status p2pi_guest_list_publish(p2pi_guest_list *self, char step, const char *text);
/** Returns true if the site is present and approved, and has the offer. */
bool p2pi_guest_list_has_offer(const p2pi_guest_list *self, size_t rank);
bool p2pi_guest_list_agrees(const p2pi_guest_list *self, size_t rank);
bool p2pi_guest_list_all_agree(const p2pi_guest_list *self);
bool p2pi_guest_list_all_approved(const p2pi_guest_list *self);
/** Log that two sites cannot reach each other, unless that is the news already. */
void p2pi_guest_list_report_edge(p2pi_guest_list *self, size_t a, size_t b);

/** Returns the tickets and the guests as bytes from malloc, or NULL. */
uint8_t *p2pi_guest_list_encode(const p2pi_guest_list *self, size_t *len);
/** Restore them in a new list. The guests count as present. Returns false if the bytes are invalid. */
bool p2pi_guest_list_decode(p2pi_guest_list *self, const uint8_t *bytes, size_t len, double epoch, double now);

/** Returns the rank that the site of a place has in the swarm. */
size_t p2pi_guest_list_rank(const p2pi_guest_list *self, size_t place);
/** The words for a guest in the log, such as "node 2 (bonn)". */
p2p_node_label p2pi_guest_list_label(const p2pi_guest_list *self, size_t rank);

#endif
