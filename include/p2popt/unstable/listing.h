/* The lists of methods, compressors and the other families. */
#ifndef P2POPT_LISTING_H
#define P2POPT_LISTING_H

#include <p2popt/option.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The families that a registry lists. */
typedef enum {
    P2P_FAMILY_METHOD,
    P2P_FAMILY_COMPRESSOR,
    P2P_FAMILY_TOPOLOGY,
    P2P_FAMILY_MIXING,
    P2P_FAMILY_PROBLEM,
    P2P_FAMILY_AGGREGATOR,
    P2P_FAMILY_TRANSPORT,
    P2P_FAMILY_ATTACK,
    P2P_FAMILY_CHANNEL,
    P2P_FAMILY_COUNT
} p2p_family;

/** Returns the name of a family: "method", "compressor", ...; NULL beyond the last. */
P2P_API const char *p2p_family_name(p2p_family family);

/** Entries of a family, in the order of its list file. NULL for an index past the last. Static storage. */
P2P_API const p2p_entry *p2p_family_entry(p2p_family family, size_t index);

/** The names of the recommended members of a family, the most usual first. NULL for an index past the last. */
P2P_API const char *p2p_family_recommended(p2p_family family, size_t index);

/** The evidence of a method that no paper has published. */
#define P2P_OWN_DESIGN "as our own design"

/** How a built-in method was checked, such as P2P_OWN_DESIGN. NULL for all other entries. */
P2P_API const char *p2p_method_evidence(const p2p_entry *entry);

#ifdef __cplusplus
}
#endif
#endif
