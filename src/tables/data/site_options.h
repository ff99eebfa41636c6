/* Splits data options into those shared by all sites and those specific to one site's file, and recombines them. */
#ifndef P2PI_SITE_OPTIONS_H
#define P2PI_SITE_OPTIONS_H

#include "tables/data/origin.h"

/** Returns "FORMAT:OPTIONS" without the options in `except`, which has '|' between its keys. na=auto stays. */
p2p_text p2pi_options_shared(const p2pi_origin *origin, const char *except);

/**
 * Make the data spec of a site from shared options, and from its file as for p2p_data_read. Its own options win.
 *
 * @return P2P_OK; the errors of p2pi_origin_find; P2P_EPROTO: the shared options name a file.
 */
p2p_status p2pi_options_join(p2p_text *out, p2pi_span shared, const char *file);

#endif
