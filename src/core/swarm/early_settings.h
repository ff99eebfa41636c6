/*
 * The settings as the configuration files of 0.6.0 to 0.10.0 have them. Those files have no format number, so only a
 * name that 0.11.0 has replaced reveals one. The functions for programs do not accept these names.
 */
#ifndef P2PI_EARLY_SETTINGS_H
#define P2PI_EARLY_SETTINGS_H

#include "core/swarm/configuration.h"

/** Returns the present name of an early setting, or NULL. */
const char *p2pi_early_name(const char *name);
/** Returns the present word for an early value of this setting, or NULL. */
const char *p2pi_early_value(const char *setting, const char *value);
/** Write the defaults of those releases into the settings, where they differ from today's. P2P_EINVAL, P2P_ENOMEM. */
p2p_status p2pi_early_defaults_apply(p2p_swarm *swarm);

#endif
