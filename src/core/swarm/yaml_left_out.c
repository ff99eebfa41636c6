/* Stands in for the YAML parser in builds without libyaml, and reports that it was left out. */
#include "core/swarm/swarm_yaml.h"

#include "core/base/left_out.h"
#include "core/swarm/configuration.h"

p2p_status
p2pi_swarm_require_yaml(const char *what)
{
    return p2p_fail(P2P_ENOTSUP, "%s: " P2PI_LEFT_OUT("YAML parser", "--with-yaml"), what);
}

p2p_status
p2pi_swarm_parse(p2p_swarm **out, const char *path, const uint8_t *text, size_t len)
{
    (void)text, (void)len;
    *out = NULL;
    return p2pi_swarm_require_yaml(path);
}
