/*
 * Rejects options that would have no effect given the value of another option, such as `every` without schedule=step.
 */
#ifndef P2PI_IDLE_OPTIONS_H
#define P2PI_IDLE_OPTIONS_H

#include <p2popt/option.h>

/** P2P_EINVAL if an option in param differs from its default, but has no effect. The error names the other option. */
p2p_status p2pi_idle_options_check(const char *family, const p2p_component_info *entry, const void *param);

#endif
