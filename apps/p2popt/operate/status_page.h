/* p2popt status --web: serves the dashboard for a swarm whose nodes run elsewhere. */
#ifndef STATUS_PAGE_H
#define STATUS_PAGE_H

#include "web/web_page.h"

/**
 * Serve the page until a signal arrives. If `certificate` is NULL, use the first node-I.cert_secret next to the
 * configuration.
 */
p2p_status status_page_serve(web_page *page, const char *swarm_file, const char *certificate);

#endif
