/*
 * What sockets and the simulated network have in common. A *link* is one node's interface to the network, and
 * delivers packets to its *client*. See transport.h.
 */
#include "core/transport/transport.h"

#include "core/base/spec_reader.h"

#include <p2popt/unstable/simulator.h>

static const p2p_option sim_options[] = {
    { "latency", P2P_OPT_TIME, "0", "0", "1d", "one-way delay between two nodes", offsetof(p2p_sim_links, latency) },
    { "bandwidth", P2P_OPT_RATE, "0", "0", NULL, "bandwidth of each link and direction; 0: unbounded",
      offsetof(p2p_sim_links, bandwidth) },
    { "compute", P2P_OPT_TIME, "0", "0", "1d", "time of one gradient or operator evaluation",
      offsetof(p2p_sim_links, compute) },
    { "line", P2P_OPT_RATE, "0", "0", NULL, "uplink bandwidth that all links of a node share; 0: unbounded",
      offsetof(p2p_sim_links, line) },
    { "cpu", P2P_OPT_REAL, "0", "0", "1000000", "simulated seconds per second of measured CPU time",
      offsetof(p2p_sim_links, cpu) },
    { "slow", P2P_OPT_REAL, "1", "1", "1000000", "slowdown factor for compute and cpu at the last node",
      offsetof(p2p_sim_links, slow) },
    { "loss", P2P_OPT_REAL, "0", "0", "1)", "fraction of messages that never arrive", offsetof(p2p_sim_links, loss) },
    { "churn", P2P_OPT_INT, "0", "0", "1000000", "number of faults: restarts, pauses and partitions",
      offsetof(p2p_sim_links, churn) },
    { "churn-every", P2P_OPT_TIME, "1s", "(0", "1d", "mean time between faults",
      offsetof(p2p_sim_links, churn_every) },
    { "churn-for", P2P_OPT_TIME, "1s", "(0", "1d", "mean duration of a fault", offsetof(p2p_sim_links, churn_for) },
    { "restarts-only", P2P_OPT_BOOL, "no", NULL, NULL, "every fault is a restart, without pauses or partitions",
      offsetof(p2p_sim_links, restarts_only) },
    { "slow-link", P2P_OPT_REAL, "1", "1", "1000000", "slowdown factor for the first edge of the last node",
      offsetof(p2p_sim_links, slow_link) },
    { "cut", P2P_OPT_TIME, "0", "0", "365d", "time at which the first edge of the last node breaks; 0: never",
      offsetof(p2p_sim_links, cut) },
    { "cut-for", P2P_OPT_TIME, "0", "0", "365d", "duration of the cut; 0: until the end",
      offsetof(p2p_sim_links, cut_for) },
    { "cut-every", P2P_OPT_TIME, "0", "0", "365d", "time from the start of a cut to the next one; 0: one cut",
      offsetof(p2p_sim_links, cut_every) },
    { "one-way", P2P_OPT_BOOL, "no", NULL, NULL, "the cut loses only the messages of the last node",
      offsetof(p2p_sim_links, one_way) },
    { "packet-loss", P2P_OPT_REAL, "0", "0", "1)", "fraction of packets that TCP must retransmit",
      offsetof(p2p_sim_links, packet_loss) },
    { "node-loss", P2P_OPT_REAL, "0", "0", "1)", "fraction of packets retransmitted on the links of the last node",
      offsetof(p2p_sim_links, node_loss) },
    { "sick-root", P2P_OPT_BOOL, "no", NULL, NULL, "slow and node-loss apply to node 0 instead",
      offsetof(p2p_sim_links, sick_root) },
    { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 }
};

static const struct {
    p2p_component_info entry;
    unsigned traits;
} table[] = {
    { { "tcp", "ZeroMQ over TCP, encrypted and authenticated by CURVE", "libzmq", NULL, 0 },
      P2P_SPEC_PROCESSES | P2P_SPEC_PORTS },
    { { "ipc", "ZeroMQ over local sockets, between processes of one machine", "libzmq", NULL, 0 },
      P2P_SPEC_PROCESSES },
    { { "inproc", "ZeroMQ within one process, one thread per node", "libzmq", NULL, 0 }, 0 },
    { { "sim", "one thread runs all nodes on a virtual clock", "discrete events", sim_options,
        sizeof(p2p_sim_links) },
      P2P_SPEC_SIMULATED },
};

const p2p_component_info *
p2pi_transport_entry(size_t i)
{
    return i < sizeof table / sizeof *table ? &table[i].entry : NULL;
}

p2p_status
p2pi_transport_spec(const char *text, p2p_spec *out)
{
    size_t index;

    out->traits = 0;
    P2P_TRY(p2pi_spec_read("transport", p2pi_transport_entry, text, out, &index));
    out->traits = table[index].traits;
    return P2P_OK;
}
