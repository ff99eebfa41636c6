/*
 * Start a swarm with tickets. One site invites, and each other site joins with its ticket. Every site has its own key
 * pair, and no secret key leaves it. See p2popt-invite(1), and doc/SECURITY.md for the guarantees.
 */
#ifndef P2POPT_MEETING_H
#define P2POPT_MEETING_H

#include <p2popt/card.h>
#include <p2popt/node.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * The part of one site in a meeting. Set all bytes to 0, then fill the members that you need. Pointers are borrowed.
 *
 * Callbacks run on the calling thread. `approve`, `agree` and `confirm` are questions. They return P2P_OK for yes, and
 * P2P_ETIMEDOUT if there is no answer yet. The meeting then goes on, and soon repeats the call with again = 1.
 * P2P_EREFUSED is a no, and any other status is a failure. The other sites miss a site whose callback takes more than
 * 8 seconds.
 */
typedef struct {
    size_t size;                  /* sizeof(p2p_meeting) */
    const p2p_identity *identity; /* the key pair of this site */
    const char *name;             /* of this site. NULL: the name of the machine */
    /**
     * "HOST" or "HOST:PORT", at which the others reach this site, or "nat" if they cannot. The default port is the first
     * free one from 5600. NULL: the site uses the relay, if there is one. Otherwise its address is guessed, with a notice.
     */
    const char *host;
    const char *listen; /* endpoint to bind, such as "tcp://0.0.0.0:5600". NULL: that of `host` */
    /**
     * Does this site agree to the settings? It is asked again if they change. The offer has the final number of nodes,
     * but no endpoints or keys. It is valid during the call. NULL: yes.
     */
    p2p_status (*agree)(void *user, p2p_swarm *offer, size_t rank, int again);
    /**
     * Does this site take part with these members? This is the last question. The log has just got the members and the
     * swarm code. It is asked again if they change. The description is valid during the call. NULL: yes.
     */
    p2p_status (*confirm)(void *user, p2p_swarm *swarm, size_t rank, int again);
    /**
     * The file in which this site saves its part of the meeting, before others rely on it. After a crash or a failure, a
     * call with the same file and identity continues the meeting, and asks the questions again. The file has secrets.
     * Remove it after you have saved the description. The library removes it if the meeting is over for this site.
     * NULL: nothing is saved, and each failure of the inviter ends the invitation.
     */
    const char *journal;
    p2p_status (*on_wait)(void *user); /* called at least ten times a second. The meeting returns its failure */
    p2p_log_fn *on_log;                /* gets the codes, and a line for each event */
    void *user;

    /* only for p2p_swarm_join */
    const char *data; /* the table of this site, as for p2p_data_read. The inviter adds options. NULL: it has none */

    /* only for p2p_swarm_invite and p2p_swarm_invite_into */
    const char *relay; /* "HOST:PORT" of a transit relay. NULL: none */
    double lifetime;   /* seconds after which an unused ticket expires. 0: one day */
    /** Gets the ticket for each rank, and a new one if the place is free again. It is a secret. Required. */
    void (*on_ticket)(void *user, size_t rank, const char *ticket);
    /** May this guest join? Its log has the same pair code, unless somebody else has used the ticket. NULL: yes. */
    p2p_status (*approve)(void *user, const p2p_card *guest, const char *code, int again);
    /**
     * May set keys of a copy of the settings, such as the method. The first call precedes the tickets, so the
     * guests have no endpoints. It is called again when all are known, and if the meeting has set the topology
     * to star. May be NULL.
     */
    p2p_status (*choose)(void *user, p2p_swarm *swarm);

    /* result */
    int listen_fd; /* the socket of the own endpoint, for p2p_node_config. The caller owns it. 0: the site has none */
} p2p_meeting;

/**
 * Invite guests, and wait until all of them have been approved and have agreed.
 *
 * A wrong ticket or a lost guest does not end the invitation. It lasts at most for the key connect-timeout. With a
 * journal, only P2P_EREFUSED and P2P_ETIMEDOUT end it. After another failure, the guests wait for the next call.
 *
 * The sites test the edges of the topology. If one does not work, the topology becomes a star, unless it is given or the
 * run is a study. Otherwise the log names the remedy, and the meeting waits for it.
 *
 * With the key seats, the sites are the founders of a swarm with further seats, and this site gets the admitting key.
 *
 * @param out      the description with all nodes. The caller destroys it.
 * @param settings its nodes are ignored. This site is node 0, and the guests get the next ranks.
 *                 With the key data, each site has its own table, and the key shard must be own.
 * @param guests   1 to 999.
 * @return P2P_OK; P2P_EINVAL, P2P_EPARSE: an argument or the description is invalid; P2P_ENOTSUP: a key names a file
 *         that cannot travel; P2P_EIO: the port or the relay fails; P2P_ETIMEDOUT; P2P_ENOMEM; the failure of a callback.
 */
P2P_API p2p_status p2p_swarm_invite(p2p_swarm **out, const p2p_swarm *settings, size_t guests, p2p_meeting *meeting);

/**
 * Join with a ticket, and wait until the swarm is complete. p2p_swarm_rank_of then finds the rank of this site.
 *
 * The ticket stays valid for the same identity, until the inviter gives the place to another guest. A guest waits for
 * an inviter that no longer answers, at most for the key connect-timeout.
 *
 * @param out the description. It names no file but meeting->data. The caller destroys it.
 * @return P2P_OK; P2P_EPARSE: the text is no ticket, or was altered; P2P_EINVAL; P2P_EREFUSED: the ticket is unknown, used
 *         or expired, or the inviter has refused; P2P_ETIMEDOUT: the inviter does not answer; P2P_EIO; P2P_EPROTO;
 *         P2P_ENOMEM; the failure of a callback.
 */
P2P_API p2p_status p2p_swarm_join(p2p_swarm **out, const char *ticket, p2p_meeting *meeting);

/**
 * Invite one guest into the lowest empty seat of a swarm, which may run meanwhile. The guest calls p2p_swarm_join.
 *
 * The description gets the signed card of the guest. Then pass it to p2p_node_admit, also after an error. The meeting has no
 * journal, and does not call `choose`, `agree` and `confirm`. It is at `relay`, at `host`, at the relay of this site, or
 * else at the port of its node plus 100.
 *
 * @param meeting its identity is that of node 0, which has the admitting key.
 * @return as p2p_swarm_invite; P2P_EREFUSED: the identity does not have the admitting key; P2P_ENOSPC: no seat is empty.
 */
P2P_API p2p_status p2p_swarm_invite_into(p2p_swarm *swarm, p2p_meeting *meeting);

#ifdef __cplusplus
}
#endif
#endif
