/* Support for configure --disable-catalogue, which defines P2PI_WITHOUT_CATALOGUE and leaves out src/catalogue. */
#ifndef P2PI_CATALOGUE_H
#define P2PI_CATALOGUE_H

#include "core/base/spec.h"

/** Encloses a row of methods.def, compressors.def or aggregators.def whose code is in the catalogue. */
#ifdef P2PI_WITHOUT_CATALOGUE
#define P2P_CATALOGUE(name, row)
#else
#define P2P_CATALOGUE(name, row) row
#endif

/** Returns true if the name belongs to the catalogue, whether or not this build includes it. */
bool p2pi_catalogue_has(const char *family, p2pi_span name);

#endif
