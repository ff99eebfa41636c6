/*
 * Converts peer records (p2p_peer) to and from configuration entries and the one-line format "KEY SIGNING-KEY
 * ENDPOINT NAME".
 */
#ifndef P2PI_PEER_RECORD_TEXT_H
#define P2PI_PEER_RECORD_TEXT_H

#include <p2popt/node.h>
#include <p2popt/swarm.h>

/** Bytes of the longest line, with its NUL. */
enum { P2PI_PEER_RECORD_TEXT = sizeof(p2p_peer) };

/** As p2p_identity_peer, and check that other machines would accept the record. P2P_EINVAL, P2P_ENOMEM. */
p2p_status p2pi_peer_record_make(p2p_peer *out, const char *name, const char *endpoint, const p2p_identity *identity);

/** Returns true if the keys and the endpoints are equal. */
bool p2pi_peer_record_is_same_site(const p2p_peer *a, const p2p_peer *b);

/** The line has no newline. */
void p2pi_peer_record_format(const p2p_peer *record, char text[P2PI_PEER_RECORD_TEXT]);
/** Read and check a line from outside. It needs no NUL. P2P_EPROTO, P2P_ENOMEM. */
p2p_status p2pi_peer_record_parse(p2p_peer *out, const char *text, size_t len);

/** Get a node's peer record. Fields missing from the configuration are "". */
void p2pi_swarm_peer_record(const p2p_swarm *swarm, size_t rank, p2p_peer *out);
/**
 * Like p2pi_swarm_peer_record, but gets the founder listed in the configuration even if a signed peer record has
 * replaced it.
 */
void p2pi_swarm_founder(const p2p_swarm *swarm, size_t rank, p2p_peer *out);

#endif
