/* Parses the argument of --links, a comma-separated list of rates and times. */
#include "common/link_list.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Copy the word before the next comma. Returns the text after the comma, or NULL after the last word. */
static const char *
next_word(char word[LINK_WORD_SIZE], const char *text)
{
    const size_t length = strcspn(text, ",");

    snprintf(word, LINK_WORD_SIZE, "%.*s", length < LINK_WORD_SIZE ? (int)length : 0, text);
    return text[length] == ',' ? text + length + 1 : NULL;
}

/* Returns the text after this link, or NULL after the last link. */
static const char *
read_link(const command *cmd, node_link *link, const char *text, const char *argument)
{
    char rate[LINK_WORD_SIZE], latency[LINK_WORD_SIZE] = "";
    const char *rest = next_word(rate, text), *after = rest != NULL ? next_word(latency, rest) : NULL;

    if (p2p_quantity_parse(P2P_RATE, "--links", rate, &link->bandwidth) != P2P_OK)
        exit(command_usage_error(cmd, "%s", p2p_last_error()));
    if (link->bandwidth == 0)
        exit(command_usage_error(cmd, "--links %s: expected rates above 0", argument));
    if (p2p_quantity_parse(P2P_TIME, "--links", latency, &link->latency) == P2P_OK)
        rest = after;
    else
        p2p_quantity_parse(P2P_TIME, "--links", strcpy(latency, LINK_DEFAULT_LATENCY), &link->latency);
    snprintf(link->text, sizeof link->text, "%s,%s", rate, latency);
    return rest;
}

void
link_list_take(const command *cmd, link_list *self, const char *argument)
{
    for (const char *text = argument; text != NULL; self->count++) {
        if (self->count == LINKS_MAX)
            exit(command_usage_error(cmd, "--links %s: expected at most %d links", argument, LINKS_MAX));
        text = read_link(cmd, &self->link[self->count], text, argument);
    }
}
