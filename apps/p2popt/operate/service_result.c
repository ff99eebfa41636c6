/* The record of a service's latest model and its failed fits, which several threads read. See service_result.h. */
#include "operate/service_result.h"

#include <pthread.h>
#include <stdio.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static json_t *latest_verdict;
static failed_fits failures;

void
service_result_set_verdict(json_t *verdict)
{
    pthread_mutex_lock(&lock);
    json_decref(latest_verdict);
    latest_verdict = verdict;
    failures = (failed_fits){};
    pthread_mutex_unlock(&lock);
}

json_t *
service_result_verdict(void)
{
    pthread_mutex_lock(&lock);
    json_t *copy = json_deep_copy(latest_verdict);

    pthread_mutex_unlock(&lock);
    return copy;
}

void
service_result_add_failed_fit(const char *reason)
{
    pthread_mutex_lock(&lock);
    failures.count++;
    snprintf(failures.reason, sizeof failures.reason, "%s", reason);
    pthread_mutex_unlock(&lock);
}

failed_fits
service_result_failed_fits(void)
{
    pthread_mutex_lock(&lock);
    const failed_fits copy = failures;

    pthread_mutex_unlock(&lock);
    return copy;
}
