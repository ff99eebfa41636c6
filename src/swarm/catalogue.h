/* Access to the lists of all families of specs. */
#ifndef P2PI_CATALOGUE_H
#define P2PI_CATALOGUE_H

#include <p2popt/method.h>
#include <p2popt/unstable/listing.h>

/** Check a spec "name:key=value,..." of a family. The error lists the allowed values. */
p2p_status p2pi_catalogue_check(p2p_family family, const char *spec);

/** Write the name of a spec, and the options that differ from their defaults. P2P_ENOSPC: cap is too small. */
p2p_status p2pi_catalogue_canonical(p2p_family family, const char *spec, char *text, size_t cap);

/** Find the table of the method that a spec names. P2P_EPARSE. */
p2p_status p2pi_catalogue_method(const char *spec, const p2p_method **table);

/**
 * The compressor that suits a method: the value of the method's option `up`, "auto" if the method compresses in another
 * way of its own, "identity" if it sends its vectors as they are. Empty: the default of all swarms.
 */
p2p_status p2pi_usual_compressor(const char *method, p2p_text *out);

/** Returns 1 if the options of the method already select this compressor. */
int p2pi_compresses_by_itself(const char *method, const char *compressor);

#endif
