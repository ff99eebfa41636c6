/*
 * An all-gather of peer records among ranks that share a secret. Rank 0 acts as an inviter that needs no approvals,
 * and the others state their ranks. The inviter's server key is derived from the secret, which therefore
 * authenticates both sides.
 */
#ifndef P2PI_SECRET_MEETING_H
#define P2PI_SECRET_MEETING_H

#include <p2popt/node.h>
#include <p2popt/swarm.h>

typedef struct {
    const char *address; /* tcp://HOST:PORT. Rank 0 listens on this port of all its addresses */
    const char *secret;  /* it must be random: a recorded handshake lets an attacker test guesses */
    size_t rank, nodes;
    const p2p_identity *identity;
    const p2p_peer *record;
    double seconds;     /* to wait for the other ranks */
    const char *note;   /* at rank 0: a text for the other ranks, or NULL */
    char **note_out;    /* at the other ranks: gets this text, from malloc, also after an error. It may be NULL */
    p2p_log_fn *on_log; /* gets the arrivals as notices, and the refusals as warnings. It may be NULL */
    void *user;
} p2pi_secret_meeting;

/**
 * @param all receives the peer records of all nodes, with duplicate names made unique.
 * @return P2P_OK; P2P_EINVAL; P2P_EIO; P2P_EREFUSED if the secret, rank or number of nodes does not match;
 *     P2P_ETIMEDOUT; P2P_EPROTO; P2P_ENOMEM.
 */
p2p_status p2pi_meet_with_secret(const p2pi_secret_meeting *config, p2p_peer *all);

#endif
