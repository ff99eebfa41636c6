/* Names of the levels of p2p_log_fn. The words of --log-level have the same order. */
#ifndef LOG_LEVEL_H
#define LOG_LEVEL_H

static inline const char *
log_level_name(int level)
{
    static const char *const names[] = { "error", "warning", "notice", "debug" };

    return names[level < 0 || level > 3 ? 3 : level];
}

#endif
