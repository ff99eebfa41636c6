/* The option --into of p2popt invite and p2popt join: the next generation of the swarm in the folder of a site. */
#ifndef SITE_GENERATION_H
#define SITE_GENERATION_H

#include "meet/site_meeting.h"

/**
 * In place of site_meeting_begin: take the key, the description and the earlier options from the folder site->into.
 * The process moves to the directory of the first command, to which their paths refer. An error ends the process.
 */
void site_generation_begin(site_meeting *site);

/** Read the key and the description of the folder into site->meeting. It fails if one of them cannot be read. */
p2p_status site_generation_read(site_meeting *site);

/** The questions of an old member. They also show the changed settings and the new sites. */
p2p_status site_generation_agree(void *site, p2p_swarm *next, size_t rank, int again);
p2p_status site_generation_confirm(void *site, p2p_swarm *next, size_t rank, int again);
/** Returns a key that differs, or NULL. The key previous does not count. */
const char *site_generation_change(const p2p_swarm *previous, const p2p_swarm *next);

/** As site_meeting_run_node, but the node of a later generation starts from the last model. */
int site_generation_run(site_meeting *site);

#endif
