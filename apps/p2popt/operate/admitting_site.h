/* The folder of the site that has the admitting key of a swarm with seats. It is from p2popt invite or init. */
#ifndef ADMITTING_SITE_H
#define ADMITTING_SITE_H

#include <p2popt/unstable/all.h>

typedef struct {
    p2p_swarm *swarm;
    p2p_identity identity;
    char control[4096];
} admitting_site;

/** Read the description and the key pair. certificate and control may be NULL. Close it also after an error. */
p2p_status admitting_site_open(admitting_site *out, const char *folder, const char *certificate, const char *control);
/** Make a request to the node of this site, as control_socket_ask does. With "admit", it takes the saved cards. */
p2p_status admitting_site_ask(const admitting_site *self, const char *what);
void admitting_site_close(admitting_site *self);

#endif
