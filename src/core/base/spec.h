/* Spec strings "name:key=value,key=value" parsed into parameter structs by option tables. */
#ifndef P2PI_SPEC_H
#define P2PI_SPEC_H

#include <p2popt/option.h>

#include "core/base/span.h"

/** Bytes of a buffer for the longest allowed spec. */
enum { P2PI_SPEC_MAX = 1024 };

/** The name of a spec (up to ':') and its options (after it, and possibly empty). */
void p2pi_spec_split(p2pi_span spec, p2pi_span *name, p2pi_span *options);
/** Returns true if the options have this key, in this spelling. */
bool p2pi_spec_has_key(p2pi_span options, const char *key);

/**
 * Find a member by name in a family.
 *
 * @param at the family's index function: entry i, or NULL past the last.
 * @return the entry's index; the error lists all names. P2P_EPARSE.
 */
p2p_status p2pi_spec_find(const char *family, p2pi_span name, const p2p_component_info *(*at)(size_t), size_t *index);

/** Every option's default, then the options given. param has entry->param_size bytes. P2P_EPARSE, P2P_EINVAL. */
p2p_status p2pi_spec_parse(const char *family, const p2p_component_info *entry, p2pi_span options, void *param);

/** Canonical text: name, then every option that differs from its default, in table order. */
void p2pi_spec_format(const p2p_component_info *entry, const void *param, char *text, size_t cap);

#endif
