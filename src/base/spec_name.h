/* The name of a spec, without parsing its options. */
#ifndef P2PI_SPEC_NAME_H
#define P2PI_SPEC_NAME_H

#include <string.h>

/** Returns 1 for "name" and for "name:options". */
static inline int
p2pi_spec_has_name(const char *spec, const char *name)
{
    const size_t length = strlen(name);

    return strncmp(spec, name, length) == 0 && (spec[length] == '\0' || spec[length] == ':');
}

#endif
