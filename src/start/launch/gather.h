/* Exchanges peer records through an all-gather of bytes. If P2POPT_SECRET is set, a MAC authenticates all data. */
#ifndef P2PI_GATHER_H
#define P2PI_GATHER_H

#include "core/swarm/configuration.h"

#include <p2popt/launch.h>
#include <p2popt/swarm.h>

/** Size of a note in bytes, including the NUL; enough for all settings of a configuration. */
enum { P2PI_NOTE_SIZE = P2PI_SETTINGS_MAX * (P2P_TEXT_MAX + 32) };

typedef struct {
    size_t rank, nodes;
    p2p_gather_fn *gather;
    void *user;
} p2pi_launch_group;

/**
 * @param note  text that rank 0 sends to the other ranks. A non-empty note costs a second all-gather.
 * @param records receives the peer record of each rank.
 * @return as p2p_swarm_bootstrap_allgather.
 */
p2p_status p2pi_gather_peer_records(const p2pi_launch_group *group, const p2p_peer *own, char note[P2PI_NOTE_SIZE],
                                    p2p_peer *records);

#endif
