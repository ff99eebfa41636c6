/* The commands of p2popt. */
#ifndef COMMANDS_H
#define COMMANDS_H

#include "common/command.h"

#define P2P_COMMAND(name) extern const command name##_command;
#include "commands.def"
#undef P2P_COMMAND

#endif
