/* The plug-ins that this process has loaded. */
#ifndef P2PI_PLUGINS_H
#define P2PI_PLUGINS_H

#include "core/swarm/configuration.h"

/**
 * List each plug-in entry that the configuration uses, with the plug-in's version. The text is "" if there is none.
 */
void p2pi_plugins_in_use(const p2pi_configuration *values, char *text, size_t cap);
/** Returns true if the method comes from a plug-in, or was registered by the application. */
bool p2pi_uses_custom_method(const p2pi_configuration *values);

#endif
