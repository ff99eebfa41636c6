/*
 * Composes CHECK messages that fit the state of their receiver. Random bytes fail the first length check, whereas these
 * reach the code that trusts a validated message.
 */
#ifndef FORGED_CHECKS_H
#define FORGED_CHECKS_H

#include "core/node/protocol/components.h"

#include <p2popt/random.h>

/** The source of all random choices. Each test seeds it. */
extern p2p_random draws;

/** Returns a random integer from 0 to end - 1. */
uint32_t below(uint32_t end);
/** Returns the value itself in most cases, and otherwise one close to it. */
uint32_t near(uint32_t value);

/** Send a message of a random wave to neighbour i. Returns false if the receiver has no checks yet. */
bool forge_check(p2pi_machine *sender, size_t i, const p2pi_machine *receiver);

#endif
