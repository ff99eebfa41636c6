/* Entry point of p2popt, which provides the commands for users and site operators. */
#include "commands.h"
#include "common/program.h"

static const command *const commands[] = {
#define P2P_COMMAND(name) &name##_command,
#include "commands.def"
#undef P2P_COMMAND
    NULL
};

static const command_group groups[] = {
    { "Start a swarm", &demo_command },
    { "Connect sites by invitation", &invite_command },
    { "Monitor and manage a swarm", &status_command },
    { "Work on one machine", &run_command },
    { "Choose a method, a compressor and a topology", &list_command },
    { NULL, NULL },
};

static const char *const lab_commands[] = { "claim", "compare", "gof", "plan", "sweep", NULL };

static const program p2popt = {
    .name = "p2popt",
    .summary = "Decentralised optimisation by compressed gossip",
    .examples = { { "Watch a demonstration of compression, faults and an attack", "p2popt demo" },
                  { "Configure a swarm, that is, a group of cooperating nodes",
                    "p2popt init --nodes 2 --data sample:heart --output pair" },
                  { "Start node 0; node 1 is started in the same way",
                    "p2popt node --swarm pair/swarm.yaml --key pair/node-0.cert_secret" } },
    .commands = commands,
    .groups = groups,
    .other = "p2popt-lab",
    .other_commands = lab_commands,
};

int
main(int argc, char **argv)
{
    return program_main(&p2popt, argc, argv);
}
