/*
 * The seats of a swarm. The nodes of the description are its founders, and never change. A signed card replaces the
 * member of one seat. It is a line of text:
 *
 *     SIGNATURE SEAT SERIAL KEY SIGNING-KEY ENDPOINT NAME
 *     SIGNATURE SEAT SERIAL                                    (the seat is empty)
 *
 * The signature also covers the key admitter, whose random part names the swarm. The highest serial number of a seat
 * wins, so the order in which cards arrive has no effect.
 */
#ifndef P2PI_SEATS_H
#define P2PI_SEATS_H

#include "core/base/span.h"
#include "core/swarm/card_text.h"
#include "core/swarm/description.h"

/** Bytes of the longest signed card, with a newline or a NUL. */
enum { P2PI_SIGNED_CARD_TEXT = 160 + P2PI_CARD_TEXT };

typedef struct p2pi_seat {
    uint32_t serial; /* 0: the seat has no card */
    p2p_card card;   /* all "" if it empties the seat */
    char line[P2PI_SIGNED_CARD_TEXT];
} p2pi_seat;

/** Returns the serial number of the card of a seat, or 0. */
uint32_t p2pi_seats_serial(const p2p_swarm *swarm, size_t seat);
/** Returns false in a swarm without seats. */
bool p2pi_seats_is_empty(const p2p_swarm *swarm, size_t seat);
/** Returns the number of nodes, without the empty seats. */
size_t p2pi_seats_members(const p2p_swarm *swarm);

/** Get the lowest empty seat. Errors: as p2p_swarm_fill_seat. */
p2p_status p2pi_seats_find(p2p_swarm *swarm, const p2p_identity *admitter, size_t *seat);
/** P2P_EINVAL if a member has the key, the name or the endpoint of the card. */
p2p_status p2pi_seats_check_unique(const p2p_swarm *swarm, const p2p_card *card);

/**
 * Take the new cards of an untrusted text with one card in each line. It saves nothing.
 *
 * @return P2P_OK; P2P_EPROTO: a line is forged or damaged, but the other lines are taken; P2P_ENOMEM.
 */
p2p_status p2pi_seats_take(p2p_swarm *swarm, p2pi_span text);
/** Take the cards of another description. Errors: as p2pi_seats_take. */
p2p_status p2pi_seats_copy(p2p_swarm *swarm, const p2p_swarm *from);
/** Returns all cards as such a text from malloc, or NULL. */
char *p2pi_seats_text(const p2p_swarm *swarm);

/** Take the cards of swarm->cards_file, if that exists. P2P_EIO, P2P_ENOMEM. */
p2p_status p2pi_seats_load(p2p_swarm *swarm);
/** Append the cards that this file lacks. Several processes may share it. P2P_EIO, P2P_ENOMEM. */
p2p_status p2pi_seats_save(const p2p_swarm *swarm);

#endif
