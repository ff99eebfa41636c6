#include "meet/site_folder.h"

#include "common/certificate.h"
#include "common/output_file.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

p2p_status
site_folder_name(site_folder *self, const char *path)
{
    if (strlen(path) > sizeof self->description - 64)
        return p2p_fail(P2P_EINVAL, "--output %.60s...: the name is too long", path);
    self->path = path;
    snprintf(self->description, sizeof self->description, "%s/swarm.yaml", path);
    snprintf(self->certificate, sizeof self->certificate, "%s/site.cert", path);
    return P2P_OK;
}

static int
has_file(const site_folder *self, const char *name)
{
    char path[sizeof self->description];

    snprintf(path, sizeof path, "%s/%s", self->path, name);
    return access(path, F_OK) == 0;
}

/* The certificate keeps a second site out of the folder. */
p2p_status
site_folder_claim(const site_folder *self, const char *name, p2p_identity *identity)
{
    static const char *const files[] = { "swarm.yaml", "site.cert", "model.json" };
    p2p_status st;

    for (size_t i = 0; i < sizeof files / sizeof *files && !command_is_forced(); i++)
        if (has_file(self, files[i]))
            return p2p_fail(P2P_EIO, "%s/%s exists: name another folder with --output, or replace it with --force",
                            self->path, files[i]);
    if ((st = output_folder(self->path)) != P2P_OK || (st = certificate_new(identity)) != P2P_OK)
        return st;
    return certificate_write(self->certificate, name != NULL ? name : "site", identity, command_is_forced());
}

void
site_folder_release(const site_folder *self)
{
    certificate_remove(self->certificate);
}
