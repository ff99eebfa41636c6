/*
 * What a node in continuous mode has achieved: the verdict of its latest model, and the fits of a robust service that
 * have failed since. A resting node looks healthy in either case, so the status and the metrics show them. The record
 * outlasts a reload, and any thread may call these functions.
 */
#ifndef SERVICE_RESULT_H
#define SERVICE_RESULT_H

#include <jansson.h>

typedef struct {
    size_t count;      /* since the latest model, or the start of the process */
    char reason[1024]; /* of the last one; may quote a value of the data, so it stays at the site */
} failed_fits;

/** Take over the `verdict` of a new model, as in model.json, and forget the failed fits. NULL clears the record. */
void service_result_set_verdict(json_t *verdict);
/** Returns a copy of it, or NULL if there is no model. */
json_t *service_result_verdict(void);

void service_result_add_failed_fit(const char *reason);
failed_fits service_result_failed_fits(void);

#endif
