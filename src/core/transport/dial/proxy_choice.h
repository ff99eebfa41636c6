/* Selects a proxy from the environment, using the same variables and syntax as curl(1). */
#ifndef P2PI_PROXY_CHOICE_H
#define P2PI_PROXY_CHOICE_H

#include "core/transport/dial/address.h"

#include <p2popt/status.h>

typedef struct {
    enum { P2PI_PROXY_NONE, P2PI_PROXY_HTTP, P2PI_PROXY_SOCKS5 } kind;
    const char *variable; /* that has named it */
    p2pi_address address;
    char user[256], password[256]; /* empty: none */
} p2pi_proxy;

/** Read [SCHEME://][USER[:PASSWORD]@]HOST[:PORT][/]. P2P_EINVAL names the variable, and never the password. */
p2p_status p2pi_proxy_read(p2pi_proxy *self, const char *variable, const char *url);

/** Returns true if a list in the form of no_proxy has the host: "*", domains, addresses and networks. */
bool p2pi_proxy_excludes(const char *list, const char *host);

/** Get the proxy for a host from https_proxy, all_proxy and no_proxy. Loopback has none. P2P_EINVAL. */
p2p_status p2pi_proxy_choose(p2pi_proxy *self, const char *host);

#endif
