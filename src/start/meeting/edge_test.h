/*
 * Probes (probe.h) the other sites of a proposal, for one of two purposes.
 *
 * A *test* determines which neighbours this site can reach. An edge works if either end can reach the other.
 *
 * A *watch* compensates for the loss of a meeting's final message. As in two-phase commit, a site that has committed
 * and then loses contact with the inviter cannot tell whether the swarm has started. Finding another node of the
 * proposal running shows that it has.
 */
#ifndef P2PI_EDGE_TEST_H
#define P2PI_EDGE_TEST_H

#include "start/meeting/meeting_message.h"
#include "start/meeting/probe.h"
#include "start/meeting/proposal.h"

/** Zero it first. */
typedef struct {
    p2pi_beacon *beacon; /* NULL: this site does not listen */
    p2pi_prober *prober;
    p2pi_edge_probe *probes;
    size_t count;
    p2pi_place_set known; /* the neighbours that need no probe */
    bool is_watch;
    int visits; /* of the beacon before the watch */
} p2pi_edge_test;

/**
 * Cancel any earlier probes and start new ones.
 *
 * @param proposal must contain peer records.
 * @param door     the address of the meeting.
 * @return P2P_OK; P2P_EINVAL if the topology or a proxy is invalid; P2P_EIO; P2P_ENOMEM.
 */
p2p_status p2pi_edge_test_begin(p2pi_edge_test *self, const p2pi_meeting_proposal *proposal, const char *door);
p2p_status p2pi_edge_test_watch(p2pi_edge_test *self, const p2pi_meeting_proposal *proposal, const char *door);
/** End the probes. The beacon stays. */
void p2pi_edge_test_end(p2pi_edge_test *self);
void p2pi_edge_test_close(p2pi_edge_test *self);

/** Get the neighbours that the test has reached. Returns true if it has tried the others twice. It goes on trying. */
bool p2pi_edge_test_result(const p2pi_edge_test *self, p2pi_place_set *reached);
/** Returns true if the watch has found a node. */
bool p2pi_edge_test_found_node(const p2pi_edge_test *self);

#endif
