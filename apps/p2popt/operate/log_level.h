/* Names of the p2p_log_fn levels, in the same order as the values of --log-level. */
#ifndef LOG_LEVEL_H
#define LOG_LEVEL_H

#include <p2popt/node.h>

static inline const char *
log_level_name(p2p_log_level level)
{
    static const char *const names[] = { "error", "warning", "notice", "debug" };

    return names[level > P2P_LOG_DEBUG ? P2P_LOG_DEBUG : level];
}

#endif
