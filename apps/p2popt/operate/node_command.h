/* Runs a node on behalf of p2popt node, invite and join. */
#ifndef NODE_COMMAND_H
#define NODE_COMMAND_H

#include "operate/node_request.h"

/** Run the node, and write and print its results. Returns an exit status. A process runs one node. */
int node_command_run(node_request *request);

#endif
