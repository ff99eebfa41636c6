/* The exchange of cards through an all-gather of bytes. With P2POPT_SECRET, all bytes carry a MAC. */
#ifndef P2PI_GATHER_H
#define P2PI_GATHER_H

#include "core/swarm/description.h"

#include <p2popt/card.h>
#include <p2popt/launch.h>

/** Bytes of a note, with its NUL. It can hold all keys of a description. */
enum { P2PI_NOTE_SIZE = P2PI_KEYS_MAX * (P2P_TEXT_MAX + 32) };

typedef struct {
    size_t rank, nodes;
    p2p_gather_fn *gather;
    void *user;
} p2pi_launch_group;

/**
 * @param note  a text, which rank 0 sends and the other ranks receive. If it is not empty, it needs a second all-gather.
 * @param cards gets the card of each rank.
 * @return as p2p_swarm_gather.
 */
p2p_status p2pi_gather_cards(const p2pi_launch_group *group, const p2p_card *own, char note[P2PI_NOTE_SIZE],
                             p2p_card *cards);

#endif
