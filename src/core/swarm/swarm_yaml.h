/* The configuration parser. Builds without libyaml use the stub in yaml_left_out.c. */
#ifndef P2PI_SWARM_YAML_H
#define P2PI_SWARM_YAML_H

#include <p2popt/status.h>

/** For work that will need p2pi_swarm_parse. P2P_ENOTSUP: the build has no parser. The message begins with `what`. */
p2p_status p2pi_swarm_require_yaml(const char *what);

#endif
