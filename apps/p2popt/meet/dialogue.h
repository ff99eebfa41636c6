/* Non-blocking terminal prompts, so that a meeting can continue while the operator decides. */
#ifndef DIALOGUE_H
#define DIALOGUE_H

#include "common/command.h"

/**
 * Find the terminal. Returns false if there is none.
 *
 * @param stdin_is_used the standard input has another purpose, so the terminal of the process is opened.
 */
bool dialogue_open(bool stdin_is_used);

/**
 * Print a question unless `again` is true, and look for its answer.
 *
 * @return P2P_OK: yes; P2P_EAGAIN: no answer yet; P2P_EREFUSED: no, or there is no terminal. No error is recorded.
 */
p2p_status dialogue_ask(bool again, const char *format, ...) P2P_PRINTF(2, 3);

/** Call this before other output. It ends the line of an open question, which dialogue_ask then prints again. */
void dialogue_interrupt(void);

#endif
