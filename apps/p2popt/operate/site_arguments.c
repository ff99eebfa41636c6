#include "operate/site_arguments.h"

#include <stdio.h>
#include <string.h>

int
site_take(site_arguments *self, int opt, const char *argument)
{
    switch (opt) {
    case OPTION_LIMITS:
        self->limits = argument;
        return 1;
    case OPTION_ALLOW_RARE:
        self->allow_rare = argument;
        return 1;
    case OPTION_ALLOW_UNMASKED:
        self->allow_unmasked = 1;
        return 1;
    case OPTION_RECORD:
        self->record = argument;
        return 1;
    case OPTION_DRY_RUN:
        self->dry_run = 1;
        return 1;
    default:
        return 0;
    }
}

void
site_prepare(site_arguments *self, const char *output, p2p_node_config *config)
{
    config->limits = self->limits;
    config->allow_rare = self->allow_rare;
    config->allow_unmasked = self->allow_unmasked;
    config->record = self->record;
    if (self->record == NULL && output != NULL && strncmp(p2p_swarm_get(config->swarm, "shard"), "own", 3) == 0) {
        snprintf(self->default_record, sizeof self->default_record, "%s/sent.jsonl", output);
        config->record = self->default_record;
    }
}
