/*
 * Forming a swarm by invitation. In a meeting (rendezvous), one site invites the others, each of which joins as a
 * guest with a secret line of text called a ticket. Every site has its own key pair, and secret keys are never
 * transmitted. See p2popt-invite(1), and doc/SECURITY.md for the guarantees.
 */
#ifndef P2POPT_INVITATION_H
#define P2POPT_INVITATION_H

#include <p2popt/node.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * One site's options and callbacks for a meeting. Zero the struct, then set the members that you need. All pointers
 * are borrowed.
 *
 * Callbacks run on the calling thread and must return within 8 seconds, or the other sites will consider this one
 * lost. `approve`, `agree` and `confirm` ask for a decision, and return P2P_OK for yes or P2P_EREFUSED for no. If the
 * answer is not known yet, they return P2P_EAGAIN and are soon called again with `again` set to 1. Any other
 * status is an error. Leaving one of them NULL means yes.
 */
typedef struct {
    size_t size;                  /* sizeof(p2p_invitation_config) */
    const p2p_identity *identity; /* this site's key pair */
    const char *name;             /* this site's name; NULL: the host name */
    /**
     * The address at which the others can reach this site, as "HOST" or "HOST:PORT", or "nat" if they cannot. The
     * default port is the first free one from 5600 upwards. If this is NULL, the site uses the relay if there is one,
     * and otherwise guesses its address and logs a notice.
     */
    const char *host;
    const char *listen; /* endpoint to bind, such as "tcp://0.0.0.0:5600"; NULL: derived from `host` */
    /**
     * Decide whether to accept the proposed settings. It is called again if they change. `offer` contains the final
     * number of nodes but no endpoints or keys, and is valid only during the call.
     */
    p2p_status (*agree)(void *user, p2p_swarm *offer, size_t rank, int again);
    /**
     * Make the final decision whether to take part with these members. They have just been logged, together with the
     * swarm code, a fingerprint that the operators can compare. It is called again if they change. `swarm` is valid
     * only during the call.
     */
    p2p_status (*confirm)(void *user, p2p_swarm *swarm, size_t rank, int again);
    /**
     * A file in which this site records its progress before other sites rely on it. After a crash or an error, a call
     * with the same file and identity resumes the meeting and asks for the decisions again. The file contains
     * secrets, so delete it once you have saved the configuration. The library deletes it if the meeting is over for
     * this site. If this is NULL, nothing is saved, and any failure of the inviter ends the invitation.
     */
    const char *journal;
    p2p_status (*on_wait)(void *user); /* called at least ten times a second; an error aborts the call */
    p2p_log_fn *on_log;                /* receives the verification codes and one line per event */
    void *user;                        /* passed to every callback */

    /* The next member is used only by p2p_swarm_join. */
    const char *data; /* optional local data file as for p2p_data_read, to which the inviter adds options */

    /* The next five members are used only by p2p_swarm_invite and p2p_swarm_invite_into. */
    const char *relay; /* "HOST:PORT" of a transit relay, or NULL */
    double lifetime;   /* seconds until an unused ticket expires; 0: one day */
    /** Receives the secret ticket for each guest's rank, and a new one if that rank becomes free again. Required. */
    void (*on_ticket)(void *user, size_t rank, const char *ticket);
    /**
     * Decide whether a guest may join. The intended guest sees the same verification `code` in its log, unless
     * somebody else has used the ticket.
     */
    p2p_status (*approve)(void *user, const p2p_peer *guest, const char *code, int again);
    /**
     * An optional callback that may change settings, such as the method, in a copy of the configuration. It is first
     * called before the tickets are issued, when the guests have no endpoints yet. It is called again once all guests
     * are known, and if the meeting falls back to a star topology.
     */
    p2p_status (*choose)(void *user, p2p_swarm *swarm);

    /** Output: this site's listening socket, or 0 if it has none. The caller owns it and can pass it to a node. */
    int listen_fd;
} p2p_invitation_config;

/**
 * Invite guests to a new swarm, and wait until all of them have been approved and have agreed.
 *
 * The invitation lasts for up to `connect-timeout`, and survives invalid tickets and lost guests. With a journal,
 * only P2P_EREFUSED and P2P_ETIMEDOUT end it, and after any other error the guests wait for you to call again.
 *
 * The sites test every link of the topology. If one does not work, they fall back to a star, unless the topology was
 * set explicitly or the swarm has dynamic membership. In those cases, the log names the link and the meeting waits
 * until it works.
 *
 * With the `max-nodes` setting, more members can join later, and this site holds the key that admits them.
 *
 * @param out receives the configuration with all nodes, which the caller frees with p2p_swarm_destroy.
 * @param settings the proposed configuration, whose nodes are ignored. This site becomes node 0, followed by the
 *     guests. If `data` is set, each site uses its own file, and `shard` must be own.
 * @param guests the number of guests, from 1 to 999.
 * @return P2P_OK; P2P_EINVAL or P2P_EPARSE if an argument or setting is invalid; P2P_ENOTSUP if a setting refers to a
 *     file that cannot be sent to the guests; P2P_EIO if the port or the relay fails; P2P_ETIMEDOUT; P2P_ENOMEM; or
 *     the error of a callback.
 */
P2P_API p2p_status p2p_swarm_invite(p2p_swarm **out, const p2p_swarm *settings, size_t guests,
                                    p2p_invitation_config *meeting);

/**
 * Join a swarm with a ticket, and wait until the swarm is complete. Use p2p_swarm_rank_of afterwards to find this
 * site's rank.
 *
 * The same identity can reuse the ticket until the inviter gives its place to another guest. If the inviter stops
 * responding, the guest waits for up to `connect-timeout`.
 *
 * @param out receives the configuration, which the caller frees with p2p_swarm_destroy. It refers to no file other
 *     than meeting->data.
 * @return P2P_OK; P2P_EPARSE if the ticket is malformed or corrupted; P2P_EREFUSED if it is unknown, used or expired,
 *     or the inviter declined; P2P_ETIMEDOUT if the inviter does not respond; P2P_EINVAL; P2P_EIO; P2P_EPROTO;
 *     P2P_ENOMEM; or the error of a callback.
 */
P2P_API p2p_status p2p_swarm_join(p2p_swarm **out, const char *ticket, p2p_invitation_config *meeting);

/**
 * Invite one guest into an existing swarm with dynamic membership. The swarm may be running. The guest calls
 * p2p_swarm_join and takes the lowest vacant rank (seat).
 *
 * The guest's signed peer record is added to `swarm`, which you should then pass to p2p_node_update_members, even
 * after an error. This kind of meeting ignores `journal`, `choose`, `agree` and `confirm`. It takes place at the
 * first available of `relay`, `host`, this site's relay, and its node's port plus 100.
 *
 * @param meeting must contain the identity of node 0, which holds the admitting key.
 * @return as for p2p_swarm_invite; P2P_EREFUSED if the identity does not hold the admitting key; P2P_ENOSPC if no
 *     seat is vacant.
 */
P2P_API p2p_status p2p_swarm_invite_into(p2p_swarm *swarm, p2p_invitation_config *meeting);

/* ---- dynamic membership. The `max-nodes` setting reserves a fixed number of ranks, or seats, of which the founding
 * nodes occupy the first. Membership changes only through peer records that are signed with the admitting key, which
 * belongs to node 0. You may change the membership of a configuration that is in use, because each node has its own
 * copy of the records, and then pass the change to a node with p2p_node_update_members. If the configuration was read
 * from FILE, the records are also saved in FILE.cards. See p2popt-membership(7).
 */

/**
 * Remove a member from a swarm with dynamic membership.
 *
 * @param admitter the key pair that is authorised to admit members.
 * @param seat the rank of the member to remove.
 * @return P2P_OK; P2P_EREFUSED if `admitter` does not hold the admitting key; P2P_EINVAL if the seat is out of range,
 *     empty or the admitter's own; P2P_EIO if the records cannot be saved; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_swarm_remove_member(p2p_swarm *self, const p2p_identity *admitter, size_t seat);

#ifdef __cplusplus
}
#endif
#endif
