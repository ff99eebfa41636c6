/*
 * Inserts the names of nodes into diagnostics, which identify them only by rank so that no other node can choose the
 * names.
 */
#include "core/swarm/node_names.h"

#include <ctype.h>
#include <p2popt/internal/swarm_details.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { WORD = sizeof "node " - 1 };

/* Returns the name of the node whose mention begins at text[at], or NULL. *end is the index after its rank. */
static const char *
mentioned(const p2p_swarm *swarm, const char *text, size_t at, size_t *end)
{
    if ((at > 0 && isalnum((unsigned char)text[at - 1])) ||
        (strncmp(text + at, "node ", WORD) != 0 && strncmp(text + at, "site ", WORD) != 0))
        return NULL;
    *end = at + WORD + strspn(text + at + WORD, "0123456789");
    if (*end == at + WORD || isalpha((unsigned char)text[*end]))
        return NULL;
    return p2p_swarm_node_name(swarm, strtoul(text + at + WORD, NULL, 10));
}

/* Insert " (name)" at the start of `rest` unless it is already there. Returns its length, or 0 if it does not fit. */
static size_t
insert(char *rest, size_t cap, const char *name)
{
    char added[P2P_NAME_MAX + 4];
    const size_t length = (size_t)snprintf(added, sizeof added, " (%s)", name);

    if (strncmp(rest, added, length) == 0)
        return length;
    if (strlen(rest) + length >= cap)
        return 0;
    memmove(rest + length, rest, strlen(rest) + 1);
    memcpy(rest, added, length);
    return length;
}

/* Turn each "node 2" outside quotes into "node 2 (bonn)", as far as `cap` bytes allow. */
void
p2pi_swarm_add_names(const p2p_swarm *swarm, char *text, size_t cap)
{
    bool quoted = false;

    for (size_t at = 0, end; text[at] != '\0';) {
        const char *name = quoted ? NULL : mentioned(swarm, text, at, &end);

        quoted ^= text[at] == '"';
        at = name != NULL ? end + insert(text + end, cap - end, name) : at + 1;
    }
}
