/* Access to the folder of the site whose key may admit members to a swarm with dynamic membership. */
#include "operate/admitting_site.h"

#include "common/certificate.h"
#include "common/swarm_arguments.h"
#include "operate/control_socket.h"

#include <stdio.h>
#include <unistd.h>

p2p_status
admitting_site_open(admitting_site *out, const char *folder, const char *certificate, const char *control)
{
    char path[4096];

    *out = (admitting_site){ 0 };
    if (control != NULL)
        snprintf(out->control, sizeof out->control, "%s", control);
    else
        snprintf(out->control, sizeof out->control, "%s/control", folder);
    snprintf(path, sizeof path, "%s/swarm.yaml", folder);
    P2P_TRY(p2p_swarm_read(&out->swarm, path));
    if (!swarm_has_seats(out->swarm))
        return p2p_fail(P2P_EINVAL,
                        "%s has no seats, so its membership is fixed: adding a site requires a new invitation", path);
    snprintf(path, sizeof path, "%s/site.cert", folder);
    if (access(path, F_OK) != 0)
        snprintf(path, sizeof path, "%s/node-%s.cert", folder, site_file_name(out->swarm, 0).s);
    return certificate_read(certificate != NULL ? certificate : path, &out->identity);
}

p2p_status
admitting_site_ask(const admitting_site *self, const char *what)
{
    json_t *answer;
    const p2p_status st = control_socket_ask(self->control, what, &answer);

    json_decref(answer);
    return st;
}

void
admitting_site_close(admitting_site *self)
{
    p2p_swarm_destroy(&self->swarm);
    p2p_identity_clear(&self->identity);
}
