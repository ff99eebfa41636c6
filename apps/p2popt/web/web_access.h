/* Access control: decides which HTTP requests may view or stop a run. See SECURITY in p2popt-web(7). */
#ifndef WEB_ACCESS_H
#define WEB_ACCESS_H

#include "web/http_server.h"

typedef struct {
    char token[129];
} web_access;

/** Take the token from P2POPT_WEB_TOKEN, or make a random one. P2P_EINVAL, P2P_EIO. */
p2p_status web_access_open(web_access *self);

/** These functions return NULL if the request is allowed, and else the reason. */
const char *web_access_to_see(const web_access *self, struct MHD_Connection *request);
const char *web_access_to_stop(const web_access *self, struct MHD_Connection *request);

#endif
