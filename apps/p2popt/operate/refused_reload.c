/* The record of a refused reload, which the threads of the status and the metrics read. See refused_reload.h. */
#include "operate/refused_reload.h"

#include <pthread.h>
#include <stdio.h>
#include <time.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static refused_reload latest;

static void
store(const refused_reload *record)
{
    pthread_mutex_lock(&lock);
    latest = *record;
    pthread_mutex_unlock(&lock);
}

void
refused_reload_set(const char *reason)
{
    const time_t now = time(NULL);
    refused_reload record = { .is_pending = true };
    struct tm utc;

    strftime(record.summary, sizeof record.summary,
             REFUSED_RELOAD_PREFIX " at %Y-%m-%dT%H:%M:%SZ, and still uses its earlier rows", gmtime_r(&now, &utc));
    snprintf(record.reason, sizeof record.reason, "%s", reason);
    store(&record);
}

void
refused_reload_clear(void)
{
    store(&(refused_reload){ .is_pending = false });
}

refused_reload
refused_reload_get(void)
{
    pthread_mutex_lock(&lock);
    const refused_reload record = latest;

    pthread_mutex_unlock(&lock);
    return record;
}
