#ifndef P2POPT_HEALTH_H
#define P2POPT_HEALTH_H
#include <p2popt/node.h>
#include <p2popt/status.h>
#include <stddef.h>
#include <stdint.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef enum {
    P2P_NEIGHBOUR_CONNECTING,
    P2P_NEIGHBOUR_LIVE,
    P2P_NEIGHBOUR_ABSENT,
    P2P_NEIGHBOUR_REFUSED,
    P2P_NEIGHBOUR_GONE,
    P2P_NEIGHBOUR_EMPTY,
    P2P_NEIGHBOUR_STANDBY
} p2p_neighbour_state;
enum { P2P_NEIGHBOUR_REASON_MAX = 200 };
typedef struct p2p_neighbour {
    size_t size;
    uint32_t rank;
    p2p_neighbour_state state;
    uint32_t since_round;
    double seconds;
    char reason[P2P_NEIGHBOUR_REASON_MAX];
    uint64_t bytes_sent, bytes_received;
    double rate_out, rate_in;
    uint64_t resyncs;
    uint64_t invalid_messages;
    double timeout;
    uint64_t exchanges;
} p2p_neighbour;
typedef struct p2p_health {
    size_t size;
    size_t rank;
    uint32_t round;
    uint32_t objective_round;
    int running;
    p2p_end end;
    size_t neighbours;
    size_t reachable;
    double consensus;
    uint64_t refusals;
    uint64_t invalid_messages;
    uint64_t resyncs;
    double uptime;
    double wait;
    double check_age;
    double checkpoint_age;
    double model_age;
} p2p_health;
P2P_API p2p_status p2p_node_health(p2p_node *self, p2p_health *out, p2p_statistics *statistics,
                                   p2p_neighbour *neighbours, size_t capacity);
#ifdef __cplusplus
}
#endif
#endif
