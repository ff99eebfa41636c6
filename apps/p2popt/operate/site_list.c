/* The names and public keys of sites that have made their own key pairs. */
#include "operate/site_list.h"

#include "common/certificate.h"

#include <czmq.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static bool
copy_key(char key[41], const char *text)
{
    uint8_t bytes[32];

    if (strlen(text) != 40 || zmq_z85_decode(bytes, text) == NULL)
        return false;
    strcpy(key, text);
    return true;
}

/* By default, a certificate has the name of its file. */
static void
take_name(listed_site *site, const char *name)
{
    static const char suffix[] = ".cert";
    size_t length = strlen(name);

    if (length >= sizeof suffix && strcmp(name + length - strlen(suffix), suffix) == 0)
        length -= strlen(suffix);
    snprintf(site->name, sizeof site->name, "%.*s", (int)length, name);
}

static p2p_status
read_certificate(listed_site *site, const char *file)
{
    zconfig_t *config;
    p2p_status st = P2P_OK;

    P2P_TRY(p2p_save_recover(file));
    config = zconfig_load(file);
    site->file = file;
    if (config == NULL || !copy_key(site->key, zconfig_get(config, "/curve/public-key", "")))
        st = p2p_fail(P2P_EINVAL, "it contains no public key: expected a file written by p2popt keygen");
    else if (zconfig_locate(config, "/curve/secret-key") != NULL)
        st = p2p_fail(P2P_EINVAL,
                      "it contains a secret key, which must stay at its site: expected the public key file");
    else {
        copy_key(site->signing_key, zconfig_get(config, "/metadata/signing-key", ""));
        take_name(site, certificate_name(zconfig_get(config, "/metadata/name", ""),
                                         zconfig_get(config, "/metadata/exact-name", ""))
                            .s);
    }
    zconfig_destroy(&config);
    return st;
}

/* A file and a key can contain "=" too. */
static p2p_status
read_site(listed_site *site, const char *text)
{
    const char *sign = strchr(text, '=');

    if (access(text, R_OK) == 0)
        return read_certificate(site, text);
    if (sign != NULL && access(sign + 1, R_OK) == 0)
        P2P_TRY(read_certificate(site, sign + 1));
    else if (copy_key(site->key, text))
        return P2P_OK;
    else if (sign == NULL || !copy_key(site->key, sign + 1))
        return p2p_fail(P2P_EINVAL,
                        "expected a readable file written by p2popt keygen, or a public key of 40 characters");
    snprintf(site->name, sizeof site->name, "%.*s", (int)(sign - text), text);
    return P2P_OK;
}

p2p_status
site_list_add(site_list *self, const char *text)
{
    listed_site site = { 0 }, *more;

    P2P_TRY(read_site(&site, text));
    for (size_t i = 0; i < self->count; i++)
        if (site.name[0] != '\0' && strcmp(self->of[i].name, site.name) == 0)
            return p2p_fail(P2P_EINVAL, "an earlier site has the same name: give another one, as in NAME=FILE");
    if ((more = realloc(self->of, (self->count + 1) * sizeof *more)) == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for %zu sites", self->count + 1);
    self->of = more;
    self->of[self->count++] = site;
    return P2P_OK;
}

void
site_list_clear(site_list *self)
{
    free(self->of);
    *self = (site_list){ 0 };
}

p2p_status
site_list_enter(const site_list *self, size_t rank, p2p_swarm *swarm, const char *endpoint)
{
    const listed_site *site = &self->of[rank];

    P2P_TRY(p2p_swarm_add(swarm, endpoint, site->key));
    if (site->signing_key[0] != '\0')
        P2P_TRY(p2p_swarm_set_signing_key(swarm, rank, site->signing_key));
    if (site->name[0] == '\0')
        return P2P_OK;
    return p2p_swarm_set_node_name(swarm, rank, site->name);
}
