/*
 * Remembers that the node of this process has refused to reload its data, until a later reload succeeds. Its models
 * keep converging on the old rows meanwhile, so nothing else would tell the operator. All functions are thread-safe.
 */
#ifndef REFUSED_RELOAD_H
#define REFUSED_RELOAD_H

#define REFUSED_RELOAD_PREFIX "this site refused to reload its data"

typedef struct {
    bool is_pending;
    char summary[128]; /* begins with the prefix, and may leave the site */
    char reason[1024]; /* may quote a value of the data, so it stays at the site */
} refused_reload;

void refused_reload_set(const char *reason);
void refused_reload_clear(void);
refused_reload refused_reload_get(void);

#endif
