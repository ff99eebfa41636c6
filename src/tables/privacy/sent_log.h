/*
 * A site's sent log: an append-only audit log in JSON Lines format that records what left the site, when, and for
 * whom. See p2popt-results(5) for the entries.
 */
#ifndef P2PI_SENT_LOG_H
#define P2PI_SENT_LOG_H

#include <p2popt/swarm.h>

typedef struct p2pi_sent_log p2pi_sent_log;

/** Append the start of a run. disclosure: the lines of the dry run. P2P_EIO, P2P_ENOMEM. */
p2p_status p2pi_sent_log_open(p2pi_sent_log **out, const char *path, const p2p_swarm *swarm, size_t rank,
                              const char *disclosure);

/** As a receiver: the sender of a request, who need not be a neighbour. */
#define P2PI_REQUESTER SIZE_MAX

/**
 * Call this before a message is sent, with `sent` 0, and afterwards with its bytes on the network. The first message
 * of each kind to each receiver gets a line at once, so a node that is killed leaves a complete list.
 *
 * @return false, with errno, if that line cannot be written. The message must then not be sent. A bye and a
 *         withdrawal are always sent, so that a site with a full disk can report it.
 */
bool p2pi_sent_log_note(void *log, size_t receiver, const uint8_t *message, size_t len, size_t sent);

/** Append the totals of the messages since the last call. self may be NULL. */
void p2pi_sent_log_sum_up(p2pi_sent_log *self);
/** Append the remaining totals, and free the log. */
void p2pi_sent_log_close(p2pi_sent_log **self);

#endif
