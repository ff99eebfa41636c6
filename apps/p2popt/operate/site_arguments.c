/* The options with which a site operator protects the local data. */
#include "operate/site_arguments.h"

#include "common/local_data.h"

#include <stdio.h>
#include <stdlib.h>

void
site_prepare(site_arguments *self, const char *output, bool is_trusted, p2p_node_config *config)
{
    config->data = &self->table;
    self->table.size = sizeof self->table;
    self->table.limits = self->limits;
    self->table.allow_disclosure = self->allow_disclosure;
    if (output != NULL && (has_local_data(config->swarm) || (shares_user_file(config->swarm) && !is_trusted))) {
        snprintf(self->sent_log, sizeof self->sent_log, "%s/sent.jsonl", output);
        self->table.audit_log = self->sent_log;
    }
}

p2p_status
site_dry_run(const p2p_node_config *config)
{
    p2p_disclosure found = { .size = sizeof found };

    P2P_TRY(p2p_node_disclose(config, &found));
    fputs(found.text, stdout);
    free(found.text);
    if (found.consent[0] != '\0')
        printf("The node requires --allow-disclosure: %s.\n", found.consent);
    puts("This was a dry run. Nothing has left the site.");
    fflush(stdout);
    return found.refusal.status == P2P_OK ? P2P_OK : p2p_fail(found.refusal.status, "%s", found.refusal.text);
}
