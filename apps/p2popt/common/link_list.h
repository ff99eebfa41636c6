/*
 * Parses the argument of --links, a comma-separated list of rates and times. Each rate starts a new link, and may be
 * followed by that link's latency. For example, "1mbit,10ms,100mbit" describes two links.
 */
#ifndef LINK_LIST_H
#define LINK_LIST_H

#include "common/command.h"

#define LINK_DEFAULT_LATENCY "30ms"
#define LINK_DEFAULT "10mbit," LINK_DEFAULT_LATENCY

enum { LINKS_MAX = 32, LINK_WORD_SIZE = 32 };

/** The access of each node to the network. */
typedef struct {
    double bandwidth, latency;     /* bytes per second; seconds */
    char text[2 * LINK_WORD_SIZE]; /* "RATE,LATENCY" in the words of the user */
} node_link;

typedef struct {
    node_link link[LINKS_MAX];
    size_t count;
} link_list;

/** Append the links of one --links. A wrong argument is a usage error, and exits. */
void link_list_take(const command *cmd, link_list *self, const char *argument);

#endif
