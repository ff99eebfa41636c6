/* The plug-ins that this process has loaded. */
#ifndef P2PI_PLUGINS_H
#define P2PI_PLUGINS_H

#include "core/swarm/description.h"

/** Name each member of a plug-in that the description uses, with the version of its plug-in. "": there is none. */
void p2pi_plugins_in_use(const p2pi_description *values, char *text, size_t cap);

#endif
