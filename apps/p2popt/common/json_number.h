/* Helpers for JSON members that several commands read or write. */
#ifndef JSON_NUMBER_H
#define JSON_NUMBER_H

#include "json_values.h"

/** The member of an object, or NaN if it is no number. */
static inline double
json_number_at(const json_t *object, const char *key)
{
    const json_t *member = json_object_get(object, key);

    return json_is_number(member) ? json_number_value(member) : NAN;
}

static inline void
json_add_quality(json_t *object, double accuracy, double validation_loss, double validation_accuracy)
{
    json_object_set_new(object, "accuracy", json_number(accuracy));
    json_object_set_new(object, "validation_loss", json_number(validation_loss));
    json_object_set_new(object, "validation_accuracy", json_number(validation_accuracy));
}

#endif
