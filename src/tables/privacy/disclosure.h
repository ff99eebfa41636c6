/* Describes everything that leaves a site, for the dry run and for the sent log. */
#ifndef P2PI_DISCLOSURE_H
#define P2PI_DISCLOSURE_H

#include "tables/privacy/sent_log.h"
#include "tables/privacy/site_limits.h"

/** Open the sent log of the site, which begins with this description. Errors of p2pi_sent_log_open. */
p2p_status p2pi_disclosure_open_log(p2pi_sent_log **out, const p2pi_site *site, const char *path);

#endif
