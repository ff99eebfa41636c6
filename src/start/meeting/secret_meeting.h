/*
 * An all-gather of cards for ranks that share a secret. Rank 0 invites without questions, and the others state their
 * ranks. The key of its door follows from the secret, so the secret authenticates both sides.
 */
#ifndef P2PI_SECRET_MEETING_H
#define P2PI_SECRET_MEETING_H

#include <p2popt/card.h>
#include <p2popt/node.h>

typedef struct {
    const char *address; /* tcp://HOST:PORT. Rank 0 listens on this port of all its addresses */
    const char *secret;  /* it must be random: a recorded handshake lets an attacker test guesses */
    size_t rank, nodes;
    const p2p_identity *identity;
    const p2p_card *card;
    double seconds;     /* to wait for the other ranks */
    const char *note;   /* at rank 0: a text for the other ranks, or NULL */
    char **note_out;    /* at the other ranks: gets this text, from malloc, also after an error. It may be NULL */
    p2p_log_fn *on_log; /* gets the arrivals as notices, and the refusals as warnings. It may be NULL */
    void *user;
} p2pi_secret_meeting;

/**
 * @param all gets the cards of all nodes. A name that occurs twice is changed.
 * @return P2P_OK; P2P_EINVAL; P2P_EIO; P2P_EREFUSED: the secret, the rank or the number of nodes does not fit;
 *         P2P_ETIMEDOUT; P2P_EPROTO; P2P_ENOMEM.
 */
p2p_status p2pi_meet_with_secret(const p2pi_secret_meeting *config, p2p_card *all);

#endif
