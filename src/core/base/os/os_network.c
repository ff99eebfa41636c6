/* The network interfaces of this machine (os_network.h). */
#include "config.h"

#include "core/base/os/os_network.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <stddef.h>

int
p2pi_os_addresses(p2pi_os_address_fn *visit, void *user)
{
    struct ifaddrs *all;

    if (getifaddrs(&all) != 0)
        return -1;
    for (const struct ifaddrs *a = all; a != NULL; a = a->ifa_next)
        if (a->ifa_addr != NULL && (a->ifa_flags & IFF_RUNNING) &&
            (a->ifa_addr->sa_family == AF_INET || a->ifa_addr->sa_family == AF_INET6))
            visit(user, a->ifa_name, a->ifa_addr);
    freeifaddrs(all);
    return 0;
}
