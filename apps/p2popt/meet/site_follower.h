/*
 * The option --follow of p2popt join. The node runs in a child process. Meanwhile the command waits for an invitation to
 * the next generation, and agrees to it. It ends with the last node.
 */
#ifndef SITE_FOLLOWER_H
#define SITE_FOLLOWER_H

#include "meet/site_meeting.h"

/** Call this after site_meeting_end. Returns the exit status of the last node. */
int site_follower_run(site_meeting *site);

#endif
