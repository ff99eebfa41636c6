#include "common/method_choice.h"

#include "common/swarm_arguments.h"
#include "study/plan_quantity.h"

#include <stdlib.h>
#include <string.h>

static int
read_links(p2p_sim_links *links, const char *text)
{
    const char *comma, *end;

    links->bandwidth = quantity_bandwidth(text, &comma);
    if (comma == text || *comma != ',')
        return 0;
    links->latency = quantity_seconds(comma + 1, &end);
    return end > comma + 1 && *end == '\0';
}

p2p_sim_links
links_argument(const command *cmd, const char *text)
{
    p2p_sim_links links = { 0 };

    if (!read_links(&links, text))
        exit(command_usage_error(cmd, "--links %s: expected a rate and a latency, such as 56kbit,100ms", text));
    return links;
}

int
method_choice_take(const command *cmd, method_choice *self, p2p_swarm *swarm, int opt, const char *argument)
{
    if (opt == OPTION_METHOD) {
        self->method = strcmp(argument, "auto") != 0 ? argument : NULL;
        if (self->method != NULL && p2p_swarm_set(swarm, "method", argument) != P2P_OK)
            exit(command_usage_error(cmd, "--method %s: %s", argument, p2p_last_error()));
    }
    if (opt == OPTION_LINKS) {
        const p2p_sim_links links = links_argument(cmd, argument);

        self->rules.latency = links.latency;
        self->rules.bandwidth = links.bandwidth;
        self->links_given = 1;
    }
    if (self->links_given && self->method != NULL)
        exit(
            command_usage_error(cmd, "--links has no effect with --method %s: expected --method auto", self->method));
    return opt == OPTION_METHOD || opt == OPTION_LINKS;
}

p2p_status
method_choice_apply(method_choice *self, p2p_swarm *swarm, size_t nodes, p2p_problem *problem)
{
    self->rules.size = sizeof self->rules;
    self->rules.nodes = nodes;
    self->rules.problem = problem;
    self->rules.given = swarm_arguments_all_given();
    return self->method == NULL ? p2p_swarm_choose(swarm, &self->rules) : P2P_OK;
}

void
method_choice_print(const command *cmd, const method_choice *self)
{
    if (self->method == NULL)
        fprintf(stderr, "p2popt %s: auto chooses %s\n", cmd->name, self->rules.reason);
}
