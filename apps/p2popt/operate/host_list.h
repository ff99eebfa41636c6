/* Assigns a swarm's nodes to hosts and ports. */
#ifndef HOST_LIST_H
#define HOST_LIST_H

#include <p2popt/internal/all.h>

enum { HOSTS_MAX = 1024, HOST_SIZE = 244 };

typedef struct {
    size_t count;
    bool blocks; /* consecutive ranks share a host, instead of being assigned round-robin */
    int port_base;
    struct {
        char name[HOST_SIZE]; /* an IPv6 address has brackets */
        int ports;            /* in use. A repeated host counts them in its first entry */
    } host[HOSTS_MAX];
} host_list;

/** Append names or addresses, separated by commas. P2P_EINVAL. */
p2p_status host_list_add(host_list *self, const char *text);

/** Give a node the next port of its host. P2P_EINVAL: there is no further port. */
p2p_status host_list_place(host_list *self, size_t rank, size_t nodes, char *endpoint, size_t cap);

/** Warn of a loopback address beside the address of a machine. */
void host_list_warn_of_loopback(const host_list *self);
/** Warn of the first two neighbours whose addresses suggest that neither can reach the other. */
void host_list_warn_of_nat(const p2p_swarm *swarm, const p2p_topology *topology);

/** Returns true for the endpoint of a node that accepts no connections: nat, or a relay. */
bool host_list_is_outbound(const char *endpoint);

#endif
