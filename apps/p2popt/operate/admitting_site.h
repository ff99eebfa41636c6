/*
 * Access to the folder of the site whose key may admit members to a swarm with dynamic membership. The folder is
 * created by p2popt invite or p2popt init.
 */
#ifndef ADMITTING_SITE_H
#define ADMITTING_SITE_H

#include <p2popt/internal/all.h>

typedef struct {
    p2p_swarm *swarm;
    p2p_identity identity;
    char control[4096];
} admitting_site;

/** Read the configuration and the key pair. certificate and control may be NULL. Close it also after an error. */
p2p_status admitting_site_open(admitting_site *out, const char *folder, const char *certificate, const char *control);
/** Send a request to this site's node, as control_socket_ask does. "admit" makes it load the saved peer records. */
p2p_status admitting_site_ask(const admitting_site *self, const char *what);
void admitting_site_close(admitting_site *self);

#endif
