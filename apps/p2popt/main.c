/* p2popt: the commands for users and for the operators of sites. */
#include "commands.h"
#include "common/program.h"

static const command *const commands[] = {
#define P2P_COMMAND(name) &name##_command,
#include "commands.def"
#undef P2P_COMMAND
    NULL
};

static const char *const lab_commands[] = { "claim", "compare", "gof", "plan", "sweep", NULL };

static const program p2popt = {
    .name = "p2popt",
    .summary = "Decentralised optimisation by compressed gossip",
    .examples = { { "Learn to predict a column of your table", "p2popt run patients.csv --label outcome" },
                  { "Apply the model to rows", "p2popt predict --model patients-model patients.csv" } },
    .commands = commands,
    .other = "p2popt-lab",
    .other_commands = lab_commands,
};

int
main(int argc, char **argv)
{
    return program_main(&p2popt, argc, argv);
}
