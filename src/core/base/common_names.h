/* Aliases that map the names used in PyTorch, Flower, scikit-learn and the literature to the spec names used here. */
#ifndef P2PI_COMMON_NAMES_H
#define P2PI_COMMON_NAMES_H

#include "core/base/span.h"

/**
 * Returns the name that a member has here, or NULL. Case does not count.
 *
 * @param family as in messages, such as "method". The keys of all specs have the family "option".
 */
const char *p2pi_name_for_common(const char *family, p2pi_span common);

#endif
