/* The commands of p2popt-lab. */
#ifndef LAB_COMMANDS_H
#define LAB_COMMANDS_H

#include "common/command.h"

extern const command claim_command, compare_command, gof_command, plan_command, sweep_command;

#endif
