/* Enumeration of the available methods, compressors and other components. The caller does not free any result. */
#ifndef P2POPT_LISTING_H
#define P2POPT_LISTING_H

#include <p2popt/option.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The kinds of component that can be listed. */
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

/** Return the name of a family, such as "method" or "compressor", or NULL if the value is out of range. */
P2P_API const char *p2p_family_name(p2p_family family);

/** Return entry `index` of a family, in the order of its .def file, or NULL if either argument is out of range. */
P2P_API const p2p_component_info *p2p_family_entry(p2p_family family, size_t index);

/**
 * Return the name of recommended member `index`, the most commonly used first, or NULL past the end of the list. Only
 * methods and compressors have recommendations.
 */
P2P_API const char *p2p_family_recommended(p2p_family family, size_t index);

/** The result of p2p_method_evidence for a method that has not been published. */
#define P2P_OWN_DESIGN "our own design"

/**
 * Return a phrase such as P2P_OWN_DESIGN that says how a built-in method was validated, or NULL for any other entry.
 */
P2P_API const char *p2p_method_evidence(const p2p_component_info *entry);

#ifdef __cplusplus
}
#endif
#endif
