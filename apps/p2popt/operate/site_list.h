/* The names and public keys of sites that have made their own key pairs. */
#ifndef SITE_LIST_H
#define SITE_LIST_H

#include <p2popt/internal/all.h>

typedef struct {
    char name[P2P_TEXT_MAX]; /* "": none */
    char key[41];
    char signing_key[41]; /* "": unknown */
    const char *file;     /* its public certificate; NULL: the key was given as text */
} listed_site;

/** Set all bytes to 0 first. */
typedef struct {
    size_t count;
    listed_site *of;
} site_list;

/**
 * Append a site.
 *
 * @param text [NAME=]FILE with the public file of p2popt keygen, or [NAME=]KEY; borrowed.
 * @return P2P_OK; P2P_EINVAL; P2P_ENOMEM.
 */
p2p_status site_list_add(site_list *self, const char *text);
void site_list_clear(site_list *self);

/** Append the site of this rank, which must be the next one, to a configuration. It fails like p2p_swarm_add. */
p2p_status site_list_enter(const site_list *self, size_t rank, p2p_swarm *swarm, const char *endpoint);

#endif
