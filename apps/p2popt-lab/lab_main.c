/* Entry point of p2popt-lab, which provides the research commands. */
#include "common/program.h"
#include "lab_commands.h"

static const command *const commands[] = { &claim_command, &compare_command, &gof_command,
                                           &plan_command,  &sweep_command,   NULL };

static const command_group groups[] = { { "Commands", &claim_command }, { NULL, NULL } };

static const char *const tool_commands[] = {
#define P2P_COMMAND(name) #name,
#include "commands.def"
#undef P2P_COMMAND
    NULL
};

static const program lab = {
    .name = "p2popt-lab",
    .summary = "Experiments with compressed communication",
    .examples = { { "List the published claims that can be tested", "p2popt-lab claim" },
                  { "Test one claim quickly", "p2popt-lab claim --short cafe-s" } },
    .commands = commands,
    .groups = groups,
    .other = "p2popt",
    .other_commands = tool_commands,
};

int
main(int argc, char **argv)
{
    return program_main(&lab, argc, argv);
}
