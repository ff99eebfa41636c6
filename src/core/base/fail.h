/* Private additions to p2p_fail. */
#ifndef P2PI_FAIL_H
#define P2PI_FAIL_H

#include <p2popt/status.h>
#include <stddef.h>

/** Put "prefix: " before this thread's last message, and return status. */
p2p_status p2pi_fail_context(p2p_status status, const char *format, ...) P2P_PRINTF(2, 3);

/** P2P_ENOMEM with the message "WHAT: no memory for N bytes". */
p2p_status p2pi_fail_memory(const char *what, size_t bytes);

/**
 * Invoke an application callback that returns a status. If it fails without calling p2p_fail, the error message says
 * so.
 */
#define P2PI_CALLBACK(call) (p2pi_callback_begin(), p2pi_callback_end(call))
void p2pi_callback_begin(void);
p2p_status p2pi_callback_end(p2p_status status);

#endif
