/* Helpers with which the parser of each spec family fills in a p2p_spec. */
#ifndef P2PI_SPEC_READER_H
#define P2PI_SPEC_READER_H

#include <p2popt/unstable/spec_traits.h>

/** Parse "name:key=value,..." into *out, without traits. *index: of its row. P2P_EPARSE, P2P_EINVAL, P2P_ENOMEM. */
p2p_status p2pi_spec_read(const char *family, const p2p_component_info *(*at)(size_t), const char *text,
                          p2p_spec *out, size_t *index);

/** Fill *out. P2P_EINVAL: the canonical text is too long. */
p2p_status p2pi_spec_fill(p2p_spec *out, const char *canonical, const p2p_component_info *row, unsigned traits);

#endif
